/* SPDX-License-Identifier: MIT */
#include "run/supervise/forward.h"

#include <string.h>
#include <unistd.h>

#include "base/deadline.h"
#include "base/proc.h"
#include "base/title.h"
#include "run/supervise/interrupt.h"
#include "run/workload/signals.h"

/* timeout(1) and systemd signal netflock first, and the others after it. */
#define DELAY (50 * DEADLINE_MS)
/* On a busy host, our processes can read one signal this far apart. */
#define SKEW (1000 * DEADLINE_MS)

/* Whether SENDER signals a keeper only together with all of that one's job. */
static bool
signals_whole_job(pid_t sender)
{
	char name[32];

	proc_read(PROC_PATH("%d/comm", sender), name, sizeof(name));
	return strcmp(name, "systemd\n") == 0 || title_of_keeper(sender) != -1;
}

/*
 * The keeper is outside the group.  So its signals come from senders such as
 * "pkill -P" or "kill $(pidof netflock)", which reach the sentry but not the
 * job.
 */
void
forward_note_own(struct forward *f, const struct signals_event *event)
{
	if (interrupt_is_stop_signal(event->number) &&
	    !signals_whole_job(event->sender))
		f->targeted_at[event->number] = deadline_now();
}

bool
forward_defer(struct forward *f, int number)
{
	if (!interrupt_is_stop_signal(number) || f->count == FORWARD_MAX ||
	    atomic_load(&f->sentry->pid) <= 0)
		return false;
	f->queue[f->count++] =
	    (struct forward_entry){ number, deadline_now() + DELAY };
	return true;
}

int64_t
forward_due(const struct forward *f)
{
	return f->count > 0 ? f->queue[0].due : DEADLINE_NEVER;
}

/* This consumes the sentry's record, so that a later signal is forwarded. */
static bool
has_reached(struct forward *f, struct forward_entry entry, pid_t command)
{
	int64_t at = atomic_exchange(&f->sentry->received_at[entry.number], 0);
	pid_t group = getpgid(command);

	return at > entry.due - SKEW &&
	       at > f->targeted_at[entry.number] + SKEW && group != -1 &&
	       group == getpgid(atomic_load(&f->sentry->pid));
}

int
forward_next(struct forward *f, pid_t command)
{
	while (f->count > 0 && deadline_now() >= forward_due(f)) {
		struct forward_entry entry = f->queue[0];

		memmove(f->queue, f->queue + 1, --f->count * sizeof(entry));
		if (entry.number == 0)
			continue;
		if (!has_reached(f, entry, command))
			return entry.number;
		for (size_t i = 0; i < f->count; i++)
			if (f->queue[i].number == entry.number)
				f->queue[i].number = 0;
	}
	return 0;
}
