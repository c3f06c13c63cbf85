/* SPDX-License-Identifier: MIT */
#include "run/workload/survey.h"

#include <time.h>

#include "base/deadline.h"
#include "run/workload/workload.h"

#define APART_LEAST (10 * DEADLINE_MS)
#define APART_MOST (1000 * DEADLINE_MS)
/* Orphans that do not become our children must have been seen in time. */
#define APART_MOST_UNADOPTED (200 * DEADLINE_MS)
/* Surveys take at most this fraction of a processor. */
#define SHARE 50
/* In the tree "known": its parent was seen to wait for it. */
#define ROLE_STEP 1

/* Unlike the time that passes, this does not grow on a busy host. */
static int64_t
processor_time(void)
{
	struct timespec t = { 0, 0 };

	clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
	return (int64_t)t.tv_sec * 1000 * DEADLINE_MS + t.tv_nsec;
}

/* Note what can no longer be learned once the main process has died. */
static void
walk(struct workload *w)
{
	struct tree_process *step;
	bool runs;

	workload_signal_all(w, 0);
	if (w->kind->adopted || w->stopping)
		return;
	/* An orphaned step in its own session looks like a daemon. */
	runs = observer_sample(&w->observer);
	for (size_t i = 0; i < OBSERVER_STEPS; i++)
		if ((step = tree_find(w->known, &w->observer.steps[i])) != NULL)
			step->role = ROLE_STEP;
	if (runs || w->holders != NULL)
		tree_forget_daemons(w->known);
	if (runs)
		lineage_walked(&w->lineage);
}

/* Surveys come more often while the job is young, and when TERM comes near. */
void
survey_run(struct survey *s, struct workload *w, struct deadline_cell *lease)
{
	int64_t woken = deadline_now(), used = processor_time();
	int64_t now, left, apart, soon;

	/* A search is costly: rehearse it only if a renewal is overdue. */
	w->search_until =
	    woken < deadline_cell_renew_at(lease) + lease->terms.io
		? 0
		: deadline_cell_term_at(lease);
	walk(w);
	now = deadline_now();
	used = SHARE * (processor_time() - used);
	deadline_cell_rehearsed(lease, woken - s->at, now - woken);
	left = deadline_cell_term_at(lease) - now;
	soon = left / 4 > now - s->at + APART_LEAST ? left / 2
	       : left > APART_LEAST		    ? left
						    : APART_LEAST;
	apart = deadline_min(now - s->began,
	    w->kind->adopted ? APART_MOST : APART_MOST_UNADOPTED);
	s->at = now + deadline_min(soon, apart > used ? apart : used);
}
