/* SPDX-License-Identifier: MIT */
#include "run/supervise/last_signal.h"

#include "run/supervise/loop.h"

/* systemd and pkill(1) signal one process after another. */
#define SIGNAL_TIME (50 * DEADLINE_MS)

/* Until the main process has been seen, it has our dispositions. */
void
last_signal_begin(struct last_signal *last)
{
	struct sigaction hangup = { .sa_handler = SIG_DFL };

	sigaction(SIGHUP, NULL, &hangup);
	*last =
	    (struct last_signal){ .traits.ignored = hangup.sa_handler == SIG_IGN
							? SIGNAL_BIT(SIGHUP)
							: 0 };
}

static void
read_main(struct last_signal *last, const struct workload *w)
{
	bool reaped = w->kind->adopted && w->ended;
	struct traits traits;
	bool seen;

	if (!w->kind->adopted)
		last->main = w->observer.process;
	else if (!reaped && last->main.pid == 0)
		tree_identify(w->pid, &last->main);
	if (last->ended || (last->main.pid == 0 && !reaped))
		return;
	seen = !reaped && traits_read(last->main.pid, &traits);
	last->ended = reaped || !tree_runs(&last->main);
	if (last->ended) {
		last->ended_at = moment_now();
		last->settled_at = deadline_now() + SIGNAL_TIME;
	} else if (seen) {
		last->traits = traits;
		last->traps |= traits_traps(&traits);
	}
}

/* The signals to the job's group that can have ended one of its processes. */
static uint64_t
relevant_signals(const struct last_signal *last, const struct workload *w)
{
	uint64_t signals = SIGNAL_STOPS | SIGNAL_BIT(SIGKILL);

	/* Under "ssh -t", this group also gets a HUP after a normal end. */
	if (!w->kind->adopted && last->main.session == last->main.pid)
		signals &= ~SIGNAL_BIT(SIGHUP);
	return signals;
}

/* The signals that the main process may have got, to judge by its state. */
static uint64_t
possible_signals(const struct last_signal *last)
{
	const struct traits *t = &last->traits;

	if (last->ended || t->pid == 0 || t->opaque)
		return SIGNAL_STOPS;
	return t->caught | t->ignored | t->blocked;
}

/* The signals to the job's group that the page does not show yet. */
static uint64_t
pending_signals(const struct last_signal *last, const struct loop *l)
{
	const struct page *page = l->job.page;

	/* flock has no handlers, so only a signal keeps it from reporting. */
	if (workload_report(l->job.work) == WORKLOAD_REPORT_LOST)
		return SIGNAL_STOPS;
	if (l->plan.policy->foreground && atomic_load(&page->sentry.pid) <= 0)
		return proc_pending(page->front) & possible_signals(last);
	return sentry_pending(&page->sentry);
}

/* Whether a signal that the front has received can have reached the job. */
static bool
may_have_arrived(const struct last_signal *last, const struct page *page)
{
	uint64_t queued = atomic_load(&page->forwarded) & SIGNAL_STOPS;

	if (last->to_group != 0 || atomic_load(&page->delivered))
		return true;
	if (atomic_load(&page->sentry.pid) > 0 && !last->ended)
		return false; /* a signal to the group would be in "to_group" */
	return (queued & possible_signals(last)) != 0;
}

/* Whether the main process may have died of a signal that is news. */
static bool
is_end_an_interruption(const struct last_signal *last, const struct loop *l)
{
	struct workload *w = l->job.work;
	uint64_t seen = last->to_group | atomic_load(&l->job.page->forwarded);
	bool status_is_due = w->kind->adopted ? !w->ended
					      : tree_lives(&last->main) ||
						    workload_report(w) ==
							WORKLOAD_REPORT_PENDING;
	int wstatus;

	if (status_is_due)
		return true;
	wstatus = workload_main_status(w);
	return ending_is_news(wstatus, seen) ||
	       (wstatus == -1 && deadline_now() < last->settled_at);
}

void
last_signal_update(struct last_signal *last, const struct loop *l)
{
	struct workload *w = l->job.work;
	const struct page *page = l->job.page;
	/*
	 * Under nohup, HUP ends no step.  Other signals do even if the main
	 * process ignores them, as it does in system(3).  This is read first
	 * because a trap often begins by ignoring its signal.
	 */
	uint64_t ignored = last->traits.ignored & SIGNAL_BIT(SIGHUP);
	uint64_t relevant, pending, unforwarded;

	read_main(last, w);
	relevant = relevant_signals(last, w) & ~ignored;
	pending = pending_signals(last, l);
	if ((pending & relevant & ~last->pending) != 0)
		w->interrupted = moment_later(w->interrupted, moment_now());
	last->pending = pending;
	unforwarded = atomic_load(&page->received) & ~page->forwarded;
	last->to_group |=
	    (pending | unforwarded | page->sentry.received) & relevant;
	if (may_have_arrived(last, page))
		w->interrupted =
		    moment_later(w->interrupted, moment_load(&page->signalled));
	lineage_interrupted(&w->lineage, w->interrupted);
	last->at = ending_lingers(w->ending) ? MOMENT_NEVER : w->interrupted;
	if (last->ended && w->ending != ENDING_FAILED &&
	    is_end_an_interruption(last, l))
		last->at = moment_later(last->at, last->ended_at);
}

struct ending_facts
last_signal_end_facts(const struct loop *l, int wstatus, uint64_t to_group)
{
	const struct workload *w = l->job.work;

	return (struct ending_facts){ .wstatus = wstatus,
		.running = wstatus == OBSERVER_RUNNING,
		.abandoned = w->abandoned,
		.descriptor = w->holders != NULL,
		.waiter_died = workload_report(w) == WORKLOAD_REPORT_LOST,
		.received = atomic_load(&l->job.page->received),
		.forwarded = atomic_load(&l->job.page->forwarded),
		.to_group = to_group };
}
