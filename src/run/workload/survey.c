/* SPDX-License-Identifier: MIT */
#include "run/workload/survey.h"

#include <time.h>

#include "lock/expiry.h"
#include "run/workload/workload.h"

#define APART_LEAST (10 * DEADLINE_MS)
#define APART_MOST (1000 * DEADLINE_MS)
/* Surveys take at most this fraction of a processor. */
#define SHARE 50
/* A young job is surveyed this often in the time that it has run so far. */
#define PER_AGE 8

/* Unlike the time that passes, this does not grow on a busy host. */
static int64_t
processor_time(void)
{
	struct timespec t = { 0, 0 };

	clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
	return (int64_t)t.tv_sec * 1000 * DEADLINE_MS + t.tv_nsec;
}

static struct expiry_cost
time_now(void)
{
	return (struct expiry_cost){ deadline_now(), processor_time() };
}

static void
add_time_since(struct expiry_cost *sum, struct expiry_cost began)
{
	struct expiry_cost now = time_now();

	sum->elapsed += now.elapsed - began.elapsed;
	sum->used += now.used - began.used;
}

struct timed_judge {
	workload_judge *judge;
	void *arg;
	struct expiry_cost time;
};

/* A workload_judge. */
static void
judge_and_time(void *arg, struct tree *t, size_t first)
{
	struct timed_judge *timed = arg;
	struct expiry_cost began = time_now();

	timed->judge(timed->arg, t, first);
	add_time_since(&timed->time, began);
}

static bool
was_judged(const struct tree *t)
{
	return t != NULL && t->count > 1 && t->judged > 0;
}

/* Note what can no longer be learned once the main process has died. */
static void
observe(struct workload *w)
{
	int64_t began = deadline_now();
	bool runs;

	workload_signal_all(w, 0);
	if (w->kind->adopted)
		return;
	/* Even with no process to judge, it has to note interruptions. */
	if (!was_judged(w->known) && !was_judged(w->likely))
		w->judge(w->judge_arg, w->known, w->known->count);
	if (w->ending != ENDING_NONE)
		return;
	runs = tree_runs(&w->observer.process);
	/* flock may yet report an interruption, and the spared be named. */
	if (runs || (w->holders != NULL &&
			workload_report(w) != WORKLOAD_REPORT_PENDING))
		tree_forget_daemons(w->known);
	if (runs)
		lineage_walked(&w->lineage, began, !w->incomplete);
}

/* Returns the cost of the walk alone, since nothing is judged after a loss. */
static struct expiry_cost
observe_and_time(struct workload *w)
{
	struct timed_judge timed = { .judge = w->judge, .arg = w->judge_arg };
	struct expiry_cost began = time_now(), whole = { 0, 0 };

	w->judge = judge_and_time;
	w->judge_arg = &timed;
	observe(w);
	w->judge = timed.judge;
	w->judge_arg = timed.arg;
	add_time_since(&whole, began);
	return (struct expiry_cost){ whole.elapsed - timed.time.elapsed,
		whole.used - timed.time.used };
}

/* Returns the longest pause before the next rehearsal: TERM may be near. */
static int64_t
rehearse(struct workload *w, int64_t due, struct expiry *lease)
{
	int64_t late = deadline_now() - due, now, left;

	expiry_rehearsed(lease, late, observe_and_time(w));
	now = deadline_now();
	left = expiry_term_at(lease) - now;
	return left / 4 > now - due + APART_LEAST ? left / 2
	       : left > APART_LEAST		  ? left
						  : APART_LEAST;
}

/* Surveys come more often while the job is young. */
void
survey_run(struct workload *w, struct survey *s, struct expiry *lease)
{
	int64_t used = processor_time(), soon = DEADLINE_NEVER, now, apart;

	if (lease != NULL)
		soon = rehearse(w, s->at, lease);
	else
		observe(w);
	now = deadline_now();
	used = SHARE * (processor_time() - used);
	apart =
	    deadline_min(APART_LEAST + (now - s->began) / PER_AGE, APART_MOST);
	s->at = now + deadline_min(soon, apart > used ? apart : used);
}
