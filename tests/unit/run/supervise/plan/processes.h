/* SPDX-License-Identifier: MIT */
/*
 * The simulated processes of a job: its main process, a worker, a daemon, and
 * in some jobs one that has detached.  A set of them is a bit mask.
 */
#ifndef SIMULATED_PROCESSES_H
#define SIMULATED_PROCESSES_H

enum {
	PROCESSES_MAIN = 1,
	PROCESSES_WORKER = 2,
	PROCESSES_DAEMON = 4,
	PROCESSES_DETACHED = 8,
	PROCESSES_WORK = PROCESSES_MAIN | PROCESSES_WORKER,
	PROCESSES_ALL = PROCESSES_WORK | PROCESSES_DAEMON | PROCESSES_DETACHED
};

/* A process that is in none of these sets dies of TERM. */
struct processes_traits {
	unsigned handle_term; /* they exit with 0 */
	unsigned need_kill;
	unsigned denied; /* unkillable: they belong to another user */
	unsigned stuck;	 /* unkillable: they hang in the kernel */
	bool detached;	 /* the job has a detached process ... */
	bool timed;	 /* ... which outlives a timeout(1) if the job fails */
};

struct processes {
	unsigned alive;
	unsigned got_term, got_kill; /* from netflock, with or without effect */
	int wstatus; /* of the main process; -1: it has not ended */
};

int processes_count(unsigned set);
void processes_start(struct processes *p, const struct processes_traits *t);
/* Those of SET that are alive end with WSTATUS. */
void processes_end(struct processes *p, unsigned set, int wstatus);
void processes_terminate(
    struct processes *p, const struct processes_traits *t, unsigned set);
void processes_kill(
    struct processes *p, const struct processes_traits *t, unsigned set);

#endif
