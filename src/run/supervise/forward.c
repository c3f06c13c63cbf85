/* SPDX-License-Identifier: MIT */
#include "run/supervise/forward.h"

#include <string.h>
#include <unistd.h>

#include "base/os/proc.h"
#include "base/os/signal_names.h"
#include "base/os/signals.h"
#include "base/os/title.h"
#include "base/time/deadline.h"
#include "run/members/moment.h"
#include "run/members/traits.h"
#include "run/members/tree.h"

/* timeout(1) and systemd signal netflock first, and the others after it. */
#define DELAY (50 * DEADLINE_MS)
/* On a busy host, our processes can read one signal this far apart. */
#define SKEW (1000 * DEADLINE_MS)
/* A signal that the command only seems to have got is forwarded this late. */
#define TRAP_TIME (5000 * DEADLINE_MS)
#define STAGES_MAX 16

enum reach { MISSED, UNSURE, REACHED };

/* Whether SENDER signals a keeper only together with all of that one's job. */
static bool
signals_whole_job(pid_t sender)
{
	char name[PROC_NAME_SIZE];

	proc_name(sender, name);
	return strcmp(name, "systemd") == 0 || title_of_keeper(sender) != -1;
}

/*
 * The keeper is outside the group.  Its signals come from a sender such as
 * "pkill -u", which reaches the job, or "pkill -P", which does not.
 */
void
forward_note_own(struct forward *f, const struct signals_event *event)
{
	if (signal_is_stop(event->number) && !signals_whole_job(event->sender))
		f->targeted_at[event->number] = deadline_now();
}

bool
forward_claim(struct forward *f, int number)
{
	int count = atomic_load(&f->unclaimed[number]);

	while (count > 0 && !atomic_compare_exchange_weak(
				&f->unclaimed[number], &count, count - 1))
		;
	return count > 0;
}

void
forward_add(struct forward *f, int number, bool running)
{
	int64_t now = deadline_now(), due = now + f->delay;

	if (f->count == FORWARD_MAX) /* the front's, while no command runs */
		return;
	if (running && signal_is_stop(number) &&
	    atomic_load(&f->sentry->pid) > 0 && f->count < FORWARD_MAX - 1)
		due += DELAY;
	/* The signals keep their order, and none waits for an earlier one. */
	for (size_t i = 0; i < f->count; i++)
		f->queue[i].due = deadline_min(f->queue[i].due, due);
	f->queue[f->count++] =
	    (struct forward_entry){ number, now, due, false };
}

int64_t
forward_due(const struct forward *f)
{
	return f->count > 0 ? f->queue[0].due : DEADLINE_NEVER;
}

/* This consumes the sentry's record, so that a later signal is forwarded. */
static enum reach
reach_of(struct forward *f, struct forward_entry entry, pid_t command)
{
	struct sentry *s = f->sentry;
	int64_t at;

	if (entry.postponed || !signal_is_stop(entry.number))
		return MISSED;
	at = atomic_exchange(&s->received_at[entry.number], 0);
	if (at <= entry.added - SKEW) {
		/* The job has survived what else its group has received. */
		s->received &= SIGNAL_BIT(entry.number);
		return MISSED;
	}
	if (getpgid(command) != getpgid(f->front))
		return MISSED;
	return at > f->targeted_at[entry.number] + SKEW ? REACHED : UNSURE;
}

/* Whether COMMAND traps the signal, and waits for a child that is as new. */
static bool
seems_to_run_trap(pid_t command, struct forward_entry entry)
{
	pid_t stages[STAGES_MAX];
	struct tree_process child;
	struct traits t;

	return traits_read(command, &t) &&
	       (traits_traps(&t) & SIGNAL_BIT(entry.number)) != 0 &&
	       proc_awaited_children(command, stages, STAGES_MAX) > 0 &&
	       tree_identify(stages[0], &child) &&
	       moment_precedes(moment_at(entry.added - DELAY, 0), &child);
}

/* The command has got that signal, and a sender often repeats it. */
static void
drop_repeats(struct forward *f, int number)
{
	size_t kept = 0;

	for (size_t i = 0; i < f->count; i++)
		if (f->queue[i].number != number)
			f->queue[kept++] = f->queue[i];
		else
			forward_claim(f, number);
	f->count = kept;
}

int
forward_next(struct forward *f, pid_t command)
{
	struct forward_entry entry = f->queue[0];
	enum reach reach;

	memmove(f->queue, f->queue + 1, --f->count * sizeof(*f->queue));
	if (!entry.postponed && !forward_claim(f, entry.number))
		return 0;
	reach = reach_of(f, entry, command);
	if (reach != MISSED)
		drop_repeats(f, entry.number);
	if (reach == UNSURE && f->count == 0 &&
	    seems_to_run_trap(command, entry)) {
		entry.due += TRAP_TIME;
		entry.postponed = true;
		f->queue[f->count++] = entry;
		return 0;
	}
	return reach != REACHED ? entry.number : 0;
}
