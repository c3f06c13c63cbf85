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

static void
flush(struct forward *f)
{
	for (size_t i = 0; i < f->count; i++)
		f->queue[i].due = deadline_now();
}

/*
 * The keeper is outside the group.  Its signals may come from "pkill -P", which
 * reaches the sentry but not the job.  They are forwarded at once, so that they
 * can still merge with a pending one if the job has got them after all.
 */
void
forward_note_own(struct forward *f, const struct signals_event *event)
{
	if (!interrupt_is_stop_signal(event->number) ||
	    signals_whole_job(event->sender))
		return;
	f->targeted_at[event->number] = deadline_now();
	flush(f);
}

static bool
may_be_duplicate(const struct forward *f, int number, int64_t when)
{
	return interrupt_is_stop_signal(number) &&
	       atomic_load(&f->sentry->pid) > 0 &&
	       when > f->targeted_at[number] + SKEW;
}

void
forward_add(struct forward *f, int number, bool running)
{
	int64_t now = deadline_now();

	f->queue[f->count++] = (struct forward_entry){ number, now + DELAY };
	if (!running || f->count == FORWARD_MAX ||
	    !may_be_duplicate(f, number, now))
		flush(f);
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
	struct sentry *s = f->sentry;
	int64_t at;

	if (!interrupt_is_stop_signal(entry.number))
		return false;
	at = atomic_exchange(&s->received_at[entry.number], 0);
	if (at <= entry.due - SKEW) {
		/* The job has survived what else its group has received. */
		s->received &= SIGNAL_BIT(entry.number);
		return false;
	}
	return may_be_duplicate(f, entry.number, at) &&
	       getpgid(command) == getpgid(getppid());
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
