/* SPDX-License-Identifier: MIT */
/*
 * One job: what to run, under which lock, and how to stop it.  Made by
 * cmd_run from the options; then job_run() has it supervised.  That of
 * cmd_acquire has no command: the lock is for a script that runs already, and
 * is kept as long as that lives, if its process is known.  That of the
 * descriptor form is kept as long as the descriptor is open.
 *
 * Steps of use: job_prepare(), before anything is locked; the lock is
 * acquired (getting.h); job_run().  Its memory is the process's.
 */
#ifndef JOB_H
#define JOB_H

#include <stdbool.h>
#include <stdint.h>

#include "base/message.h"
#include "base/owner.h"
#include "lock/lock.h"
#include "run/fdlock.h"
#include "run/supervise/plan.h"
#include "run/workload/command.h"
#include "run/workload/scheduling.h"
#include "run/workload/signals.h"
#include "run/workload/workload.h"

struct front_result;
struct options;
struct page;

struct job {
	struct lock *lock;	/* the front's, then the keeper's */
	struct workload work;	/* what runs under it */
	struct owner owner;	/* who we are, for those who wait */
	struct signals signals;
	struct scheduling scheduling;

	/* The start of a command: */
	struct command command;
	bool keeps_definition;	/* see struct lock_request */
	char *const *variables;	/* see struct options */
	bool scrub;		/* the server's address from the environment */
	const char *chain;	/* tokens of our ancestors */
	char *waiting_chain;	/* without those we are detached from; or NULL */
	const char *notify;	/* who is told that it started, or NULL ... */
	pid_t stand_in;		/* ... by that process of ours; 0: this one */
	size_t keep_output;	/* bytes; 0: none */
	int relay;		/* of that output (relay.h), or -1 */
	/* A script: */
	int link;		/* to whoever waits for the keeper (script.h), or -1 */
	/* A descriptor: */
	struct fdlock fdlock;
	bool attended;		/* flock waits for the command (background.h) */
	bool detached;		/* flock execs it: it must not inherit the front */

	struct plan_policy policy; /* completed by job_share() */
	struct page *page;	/* ditto */

	/* Set by getting_acquire(), for the report, too: */
	struct lock_outcome outcome; /* of the last lock_acquire() */
	int64_t waited_ms;
	int ended_by;		/* the signal that ended the wait; 0: none */
	int64_t began;		/* an instant; 0: never */
	int64_t acquired;	/* ditto; 0: it may run, but without the lock */
	bool fallback;		/* the lock is that of --fallback */
};

/*
 * Fill JOB from O, which must outlive it: the command is found, or the script's
 * process; signals are taken, the lock is made (if a server is used) but not
 * asked for.  Returns 0, or -1 with F set.
 */
int job_prepare(struct job *job, const struct options *o, struct failure *f);
/*
 * Make the lock that O describes, in place of one that is not held.  Returns 0,
 * or -1 with F set, and the lock is the old one.
 */
int job_make_lock(struct job *job, const struct options *o, struct failure *f);
/*
 * The lock is held: make JOB->page, unless it exists.  A process that does so
 * before it forks the front can follow the keeper.  Returns 0, or -1 (errno).
 */
int job_share(struct job *job);
/* Supervise JOB until it is over.  Its lock is released, or left to expire. */
void job_run(struct job *job, struct front_result *result);
/*
 * --once-per: a run that is wanted less than this after one that succeeded is
 * the same one again, where there is to be one per PERIOD (both in ms).  It is
 * shorter than the period: what a calendar starts once a day, a week, an hour
 * comes sooner by the clocks of the hosts, by its own delay the time before,
 * and where clocks are put forward by up to three hours.
 */
int64_t job_once_window(int64_t period_ms);
/* Have this host's keepers of O's lock release it if their job has ended. */
void job_ping(const struct job *job, const struct options *o);
/* Tell JOB->notify that the command runs, or the user why that cannot be. */
void job_ready(const struct job *job);
/* What messages tell of JOB now; it ends with STATUS, or -1: not known yet. */
struct message_facts job_facts(const struct job *job, int status);

#endif
