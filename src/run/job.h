/* SPDX-License-Identifier: MIT */
/*
 * One job, from its preparation to its end; job_spec.h has what the user wants
 * of it.  Most jobs have a command.  That of cmd_acquire has none: the lock is
 * for a script that runs already, and is kept as long as that lives, if its
 * process is known.  That of the descriptor form is kept as long as the
 * descriptor is open.
 *
 * Steps of use: job_open(), one of job_find_*() and job_make_lock(), before
 * anything is locked; the lock is acquired (getting.h); job_run().  A process
 * has one job, whose memory is never freed.
 */
#ifndef JOB_H
#define JOB_H

#include <stdint.h>

#include "base/message.h"
#include "base/os/signals.h"
#include "base/owner.h"
#include "lock/aliases.h"
#include "lock/lock.h"
#include "run/fdlock.h"
#include "run/job_spec.h"
#include "run/supervise/plan.h"
#include "run/workload/command.h"
#include "run/workload/scheduling.h"
#include "run/workload/workload.h"

struct front_result;
struct page;

/* The time that a job has left for acquiring its lock. */
struct job_budget {
	bool nonblock;
	int64_t wait_ms;    /* -1: for ever */
	int64_t connect_ms; /* until the server first answers */
};

struct job {
	const struct job_spec *spec;
	const struct connection *server; /* the spec's server or fallback */
	struct job_budget budget;
	struct aliases aliases;	/* of its names; a count of 0 omits them */
	struct lock *lock;	/* the front's, then the keeper's */
	struct workload work;	/* what runs under it */
	struct owner owner;	/* who we are, for those who wait */
	struct signals signals;
	struct scheduling scheduling;

	/* The start of a command: */
	struct command command;
	bool keeps_definition;	/* see struct lock_request */
	char *waiting_chain;	/* the ancestors that wait for us; NULL: all */
	const char *notify;	/* who is told that it started, or NULL ... */
	pid_t stand_in;		/* ... by that process of ours; 0: this one */
	int relay;		/* of its output (relay.h), or -1 */
	/* A script: */
	int link;		/* to whoever waits for the keeper (script.h), or -1 */
	int script_stderr;	/* see struct loop_job */
	/* A descriptor: */
	struct fdlock fdlock;
	bool attended;		/* flock waits for the command (background.h) */
	bool detached;		/* flock execs it: it must not inherit the front */

	struct plan_policy policy; /* completed by job_share() */
	struct page *page;	/* ditto */

	/* Set by getting_acquire(), for the report, too: */
	struct lock_outcome outcome; /* of the last lock_acquire() */
	int64_t waited_ms;
	bool retried;		/* the first attempt did not get the lock */
	int ended_by;		/* the signal that ended the wait; 0: none */
	int64_t began;		/* an instant; 0: never */
	int64_t acquired;	/* ditto; 0: it may run, but without the lock */
	bool fallback;		/* the lock is that of --fallback */
};

/* Each of these returns 0, or -1 with F set. */

/* Fill JOB from SPEC, which must outlive its use, and take the signals. */
int job_open(struct job *job, const struct job_spec *spec, struct failure *f);
/* Find what runs under the lock: a command, a script, or who has fdlock.fd. */
int job_find_command(struct job *job, struct failure *f);
int job_find_script(struct job *job, struct failure *f);
int job_find_holders(struct job *job, struct failure *f);
/*
 * Make the lock on JOB->server without asking for it, in place of one that is
 * not held.  After a failure the lock is the old one.
 */
int job_make_lock(struct job *job, struct failure *f);

/* From now on JOB uses SERVER, one of its spec's, with a whole budget. */
void job_use(struct job *job, const struct connection *server);
/* The part of WAIT_MS for JOB->server: half, if --fallback may need the rest. */
int64_t job_wait_share_ms(const struct job *job, int64_t wait_ms);
/* The settings of a session with JOB->server, for the locks of JOB. */
struct session_settings job_settings(const struct job *job);
/* How long a contact with the server that is not an acquisition may take. */
int64_t job_contact_ms(const struct job_budget *budget);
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
/* Have this host's keepers of JOB's lock release it if their job has ended. */
void job_ping(const struct job *job);
/* Tell JOB->notify that the command runs.  Returns 0, or -1 with F set. */
int job_ready(const struct job *job, struct failure *f);
/* When the command has ended: warn if that message has not been delivered. */
void job_warn_if_not_ready(const struct job *job);
/* What messages tell of JOB now; it ends with STATUS, or -1: not known yet. */
struct message_facts job_facts(const struct job *job, int status);

#endif
