/* SPDX-License-Identifier: MIT */
#include "run/members/moment.h"

#include <unistd.h>

#include "base/time/deadline.h"
#include "run/members/tree.h"

/* A pid that is further below one of the same tick has wrapped around. */
#define PIDS_PER_TICK 1024

struct moment
moment_at(int64_t instant, pid_t newest)
{
	int64_t tick = 1000 * DEADLINE_MS / sysconf(_SC_CLK_TCK);

	return (struct moment){ (uint64_t)(instant / tick), newest };
}

bool
moment_precedes(struct moment m, const struct tree_process *p)
{
	bool later = p->pid > m.newest || p->pid < m.newest - PIDS_PER_TICK;

	return p->started == 0 || p->started > m.ticks ||
	       (p->started == m.ticks && later);
}
