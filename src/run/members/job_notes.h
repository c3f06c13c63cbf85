/* SPDX-License-Identifier: MIT */
/*
 * What surveys have noted about a job as a whole (verdict.h).  These are pure.
 *
 * Steps of a survey: job_notes_begin(); verdict_judge() for each snapshot;
 * job_notes_confirm().  A walk that stops the job only calls verdict_judge().
 */
#ifndef JOB_NOTES_H
#define JOB_NOTES_H

#include "run/members/moment.h"
#include "run/members/proctab.h"

#define JOB_NOTES_RING 256

/* The values that were added last. */
struct job_notes_ring {
	int64_t values[JOB_NOTES_RING];
	size_t count;
};

struct job_notes {
	struct triage_job job;
	/* Set by the caller: */
	pid_t keeper;
	struct moment locked; /* zeros if no process can be older */
	/* The main process: */
	pid_t main, session;
	pid_t group;	 /* that gets the caller's signals; 0: not known */
	uint64_t output; /* the id of that stream */
	bool main_is_nohup, main_is_timeout;
	bool knows_handled;  /* job.handled was read */
	uint64_t survivable; /* those signals, and the blocked ones */
	int64_t signalled;   /* when a stop signal came; 0: not known */
	int64_t stopped; /* when netflock sent one to the running job; or 0 */
	struct moment ending, end; /* see enum triage_birth */
	/* The other processes: */
	bool has_timeout; /* one has run under timeout(1) */
	bool has_workers; /* a fork of a step has had a session of its own */
	bool has_traps;	  /* some of the work has handled stop signals */
	bool cleaning;	  /* see triage_is_cleanup(); the caller resets it */
	bool step_traps;  /* as in "job", but found by this survey */
	/* When this survey began, and the last one without a signal. */
	int64_t began, surveyed;
	int64_t complete; /* the last of those that found every process */
	/* What the children of steps inherit, which proves nothing: */
	struct job_notes_ring sessions;
	struct moment nohup; /* when the last nohup step began; or zeros */
	struct job_notes_ring stacks; /* to recognize their forks */
	bool lacks_stack; /* of a step that the last survey could not read */
};

/* Note what S has about the main process, the signals and the phase. */
void job_notes_update(struct job_notes *n, const struct proctab *s);
/* These include that, and return whether the job runs undisturbed. */
bool job_notes_begin(struct job_notes *n, const struct proctab *s);
bool job_notes_confirm(
    struct job_notes *n, const struct proctab *s, bool complete);

enum triage_birth job_notes_birth(
    const struct job_notes *n, const struct tree_process *p);
bool job_notes_is_own_session(const struct job_notes *n, pid_t session);
/* Whether P is neither in the job's session, nor in that of another step. */
bool job_notes_has_left_session(
    const struct job_notes *n, const struct tree_process *p);

bool job_notes_ring_has(const struct job_notes_ring *ring, int64_t value);
/* 0 stands for a value that /proc hides, and is not added. */
void job_notes_ring_add(struct job_notes_ring *ring, int64_t value);

#endif
