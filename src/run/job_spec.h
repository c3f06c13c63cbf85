/* SPDX-License-Identifier: MIT */
/*
 * What the user wants of one job: which lock, where, how long to wait for it,
 * what runs under it, and how that is stopped.  It has been checked, and never
 * changes.  Whatever does change is in struct job (job.h).
 */
#ifndef JOB_SPEC_H
#define JOB_SPEC_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/caller.h"
#include "lock/connection.h"
#include "lock/lock.h"
#include "run/supervise/plan.h"

/* In the order of the choices of --if-unreachable. */
enum job_unreachable { UNREACHABLE_FAIL, UNREACHABLE_WAIT, UNREACHABLE_RUN };

/* What to do while the lock cannot be acquired. */
struct job_waiting {
	bool nonblock;
	bool expects_busy; /* "nonblock" is not just a default */
	int64_t late_ms;   /* see late_until() in run/getting.c */
	int64_t wait_ms;   /* -1: for ever */
	int64_t jitter_ms; /* the longest delay of the first attempt */
	bool alone;	   /* skip the job if the lock has waiters */
	bool replace;	   /* stop the holders */
	enum job_unreachable if_unreachable;
	int64_t retry_ms;    /* no server is unreachable before this is over */
	int conflict_status; /* the exit status if busy or skipped */
	bool skip_succeeds;  /* except that a scheduled skip has status 0 */
	/* As with flock(2), even the shortest wait acquires a free lock. */
	bool full_attempt;
	bool silent; /* as flock(1), which reports neither wait nor conflict */
};

/* What runs under the lock. */
struct job_program {
	char **argv; /* the command; NULL: the program is running already */
	pid_t pid;   /* of that program; 0: not known */
	/* NAME=VALUE for the command alone, NULL-terminated; or NULL. */
	char *const *variables;
	const char *directory; /* of the command; NULL: the caller's */
	bool scrub;	    /* hide the URL and the password from the command */
	bool ready;	    /* notify the service manager of its start */
	bool retries_fork;  /* see command_retries_fork() */
	bool own_session;   /* see workload/command.h */
	size_t keep_output; /* bytes; 0: none */
	/* Its stdout and stderr, which the run closes; 0: the caller's. */
	int output;
	/* Called in the front once the command runs; or NULL. */
	void (*started)(void *arg);
	void *arg;
};

/* How a descriptor is locked (fdlock.h). */
struct job_descriptor {
	bool unlock;
	bool named; /* the name of the lock is not the path of the file */
	/* The rest is for the flock link. */
	bool local_first; /* design.md: lock order */
	bool local_only;  /* no server is used */
	int failed;	  /* if that is due to a printed error: its status */
	bool owned;	  /* this call has opened the file */
	bool close, no_fork, verbose; /* the options of flock(1) */
};

struct job_spec {
	struct connection server;
	struct connection fallback; /* its url is NULL if there is none */
	/* job_make_lock() adds what depends on the server or the process. */
	struct lock_request lock;
	struct job_waiting waiting;
	struct plan_policy policy; /* job_share() completes it */
	struct job_program program;
	struct job_descriptor descriptor;
	struct caller caller;
	const char *reason; /* which waiters and status show; or NULL */
	const char *report; /* the path of --report, or NULL */
	bool outlives_call; /* a keeper renews it after netflock has returned */
};

#endif
