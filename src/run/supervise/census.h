/* SPDX-License-Identifier: MIT */
/*
 * The keeper's record of which processes are the job's work.  It collects the
 * facts for the rule in triage.h.  Whether a parent waited for a process can
 * no longer be seen once that parent is dead, so surveys note it in advance.
 *
 * Steps of use: census_begin(), after which the workload has each process
 * judged; census_sample() before each survey, and at the main process's end;
 * census_confirm() after each survey.
 */
#ifndef CENSUS_H
#define CENSUS_H

#include "run/verdict/triage.h"
#include "run/verdict/family.h"
#include "run/verdict/moment.h"
#include "run/verdict/tree.h"

#define CENSUS_RING 256

struct loop;

/* The values that were added last. */
struct census_ring {
	int64_t values[CENSUS_RING];
	size_t count;
};

struct census {
	const struct loop *loop;
	struct triage_job job;
	struct tree_process main;
	pid_t main_group;     /* 0: not known */
	uint64_t main_output; /* as from traits_output() */
	bool main_is_nohup, main_is_timeout;
	bool has_timeout; /* some process has run under timeout(1) */
	bool has_workers; /* a fork of a step has had a session of its own */
	bool has_traps;	  /* some of the work has handled stop signals */
	bool cleaning;	  /* see triage_is_cleanup(); the caller resets it */
	/* When this survey began, and the last one without a signal. */
	int64_t sampled, surveyed;
	int64_t complete;  /* the last of those that found every process */
	bool step_traps;   /* as in "job", but found by this survey */
	unsigned clients;  /* as in the page, but found by this survey */
	int64_t signalled; /* when a stop signal came; 0: not known */
	int64_t stopped;   /* when netflock sent one to the running job; or 0 */
	struct moment ending, end; /* see enum triage_birth */
	struct family_cache families;
	/* What the children of steps inherit, which proves nothing: */
	struct census_ring sessions;
	struct moment nohup; /* when the first nohup step began; or zeros */
	struct census_ring stacks; /* to recognize their forks */
};

/* C must last as long as L's workload. */
void census_begin(struct census *c, const struct loop *l);
void census_sample(struct census *c);
void census_confirm(struct census *c);
/*
 * Whether a step can have outlived the timeout(1) or the worker that ran it, in
 * a job that has ended with WSTATUS (design.md: an inner timeout).
 */
bool census_may_have_cut_off_step(const struct census *c, int wstatus);

#endif
