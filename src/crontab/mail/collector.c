/* SPDX-License-Identifier: MIT */
#include "crontab/mail/collector.h"

#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/message.h"
#include "base/os/descriptors.h"
#include "base/os/signals.h"
#include "base/os/task.h"
#include "base/time/deadline.h"
#include "crontab/mail/spool.h"

/* The output has ended, and the job's status may still belong in the mail. */
#define STATUS_WAIT_MS 3000
/* A mail waits this long for a background process that has the pipe. */
#define FAILURE_WAIT_MS 5000
#define SUCCESS_WAIT_MS 60000
/* The pass waits this long for a log filter, as in "exec > >(ts)". */
#define FILTER_WAIT_MS 250
/* One for the end of the run, and one for the end of its output. */
#define RESERVED_MAILS 2

struct collector {
	struct collector_links links; /* a descriptor is -1 after its end */
	struct spool spool;
	bool failed;
	int64_t ended_at, detach_at;
	int64_t log_at, mail_at; /* when to flush each */
};

static void
mail_within(struct collector *c, int64_t ms)
{
	c->mail_at = deadline_min(c->mail_at, deadline_after_ms(ms));
}

/* Read no more than is there now, so that a flood starves no other event. */
static void
drain(struct collector *c)
{
	static char data[65536];
	struct pollfd end = { c->links.pipe, POLLIN, 0 };
	int left = 0;
	ssize_t n;

	if (end.fd == -1)
		return;
	ioctl(end.fd, FIONREAD, &left);
	for (; left > 0 && (n = read(end.fd, data, sizeof(data))) > 0;
	    left -= (int)n)
		spool_add(&c->spool, data, (size_t)n);
	if (poll(&end, 1, 0) != 1 || (end.revents & POLLIN) != 0)
		return;
	descriptors_close(&c->links.pipe);
	c->spool.reserved--;
	spool_flush_log(&c->spool);
	if (spool_has_mail(&c->spool))
		mail_within(c, STATUS_WAIT_MS);
}

static void
end_run(struct collector *c)
{
	descriptors_close(&c->links.front);
	c->spool.reserved--;
	c->ended_at = deadline_now();
	c->log_at = deadline_after_ms(FILTER_WAIT_MS);
	mail_within(c, c->failed ? FAILURE_WAIT_MS : SUCCESS_WAIT_MS);
}

/* In a shutdown, TERM can end a front that has not begun its run. */
static void
end_killed_run(struct collector *c)
{
	c->failed = true;
	c->spool.withheld = false;
	if (c->links.shared->stopped_at == 0 && spool_route(&c->spool).mails)
		spool_add_message(
		    &c->spool, "netflock: this job's netflock was killed");
	end_run(c);
}

static void
receive(struct collector *c)
{
	static char packet[1 + MESSAGE_LINE];
	ssize_t n = task_receive(c->links.front, packet, sizeof(packet) - 1);

	packet[n > 0 ? n : 0] = '\0';
	drain(c);
	switch (packet[0]) {
	case COLLECTOR_MESSAGE:
		spool_add_message(&c->spool, packet + 1);
		mail_within(c, SUCCESS_WAIT_MS);
		break;
	case COLLECTOR_SYNC:
		send(c->links.front, "", 1, MSG_NOSIGNAL);
		break;
	case COLLECTOR_FAILED:
		c->failed = true;
		c->spool.withheld = false;
		break;
	case COLLECTOR_END:
		end_run(c);
		break;
	default:
		end_killed_run(c);
	}
}

/* Let the pass exit, while a background process still has the pipe. */
static void
detach(struct collector *c)
{
	static const _Atomic int64_t never = DEADLINE_NEVER;
	const struct collector_shared *shared = c->links.shared;

	drain(c);
	spool_flush_log(&c->spool);
	if (shared->is_init || shared->stopped_at != 0 || c->links.pipe == -1)
		spool_finish(&c->spool);
	c->spool.until = &never;
	c->spool.to_syslog = shared->logs_to_cron &&
			     !spool_route(&c->spool).logs && !c->spool.diverted;
	if (c->spool.to_syslog)
		message_form(message_is_json(), true);
	descriptors_null(c->spool.to_syslog ? 3 : 1);
	descriptors_close_inherited();
	descriptors_close(&c->links.pass);
	c->detach_at = DEADLINE_NEVER;
}

/* After the pass, a service manager sends TERM and then KILL to the rest. */
static void
await_event(struct collector *c)
{
	struct collector_links *l = &c->links;
	struct pollfd fds[4] = { { l->pipe, POLLIN, 0 },
		{ c->detach_at == DEADLINE_NEVER ? l->pass : -1, POLLIN, 0 },
		{ l->front, POLLIN, 0 } };
	int64_t flush_at = deadline_min(c->log_at, c->mail_at);
	bool stopped = deadline_poll(fds, 3, l->pass == -1 ? l->stops->fd : -1,
			   deadline_min(flush_at, c->detach_at)) == -1 &&
		       signals_ending(l->stops) != 0;

	if (fds[0].revents != 0)
		drain(c);
	if (stopped)
		spool_finish(&c->spool);
	if (l->front != -1 && (fds[1].revents | fds[2].revents) != 0)
		receive(c);
	else if (fds[1].revents != 0)
		c->detach_at = c->ended_at + FILTER_WAIT_MS * DEADLINE_MS;
}

void
collector_run(const struct mail_source *source, struct collector_links links)
{
	struct collector c = { .links = links,
		.spool = { .source = source,
		    .until = &links.shared->until,
		    .withheld = source->only_failure,
		    .reserved = RESERVED_MAILS },
		.log_at = DEADLINE_NEVER,
		.mail_at = DEADLINE_NEVER,
		.detach_at = DEADLINE_NEVER };

	while (c.links.pipe != -1 || c.links.front != -1) {
		if (deadline_now() >= c.log_at) {
			c.log_at = DEADLINE_NEVER;
			spool_flush_log(&c.spool);
		} else if (deadline_now() >= c.mail_at) {
			c.mail_at = DEADLINE_NEVER;
			spool_flush_mail(&c.spool);
		} else if (deadline_now() >= c.detach_at) {
			detach(&c);
		} else {
			await_event(&c);
		}
	}
	spool_finish(&c.spool);
	_exit(0);
}
