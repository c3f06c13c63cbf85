/* SPDX-License-Identifier: MIT */
#include "cmd/hints/lookup.h"

#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

#include "base/time/deadline.h"
#include "lock/operator.h"

bool
lookup_begin(struct lookup *l, struct operator *server)
{
	*l = (struct lookup){ .server = server,
		.timer = timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC),
		.previous_interrupt_fd = server->interrupt_fd,
		.until = deadline_now() + server->io_ns };
	if (l->timer == -1)
		return false;
	deadline_arm(l->timer, l->until);
	operator_interrupt(server, l->timer);
	server->summaries = server->no_runs = true;
	server->token = NULL;
	return true;
}

bool
lookup_has_time(const struct lookup *l)
{
	return deadline_now() < l->until;
}

void
lookup_end(struct lookup *l)
{
	operator_interrupt(l->server, l->previous_interrupt_fd);
	close(l->timer);
}
