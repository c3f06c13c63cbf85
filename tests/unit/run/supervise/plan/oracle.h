/* SPDX-License-Identifier: MIT */
/*
 * The rules by which a simulated run is judged.  The oracle has no access to a
 * plan.  From what happens in the world, it derives when TERM and KILL are due,
 * how long the lock must be held, and the exit status.  A signal that comes
 * early breaks a rule just as one that comes late.
 *
 * Steps of use: oracle_new(); oracle_note_*() after something has happened;
 * oracle_check_*() before netflock's action takes effect; then read "broken".
 */
#ifndef SIMULATED_ORACLE_H
#define SIMULATED_ORACLE_H

#include "world.h"

/* The reasons to stop a job. */
enum oracle_reason {
	ORACLE_INTERRUPT = 1 << 0,
	ORACLE_TIMEOUT = 1 << 1,
	ORACLE_LOSS = 1 << 2,
	ORACLE_FRONT = 1 << 3,
	ORACLE_KEEPER = 1 << 4,
	ORACLE_SHUTDOWN = 1 << 5
};

/* What has become of the processes that keep the lock in the background. */
enum oracle_fate {
	ORACLE_UNDECIDED, /* a loss or a time limit stops it with the job */
	ORACLE_SPARED,
	ORACLE_STOPPED /* it was spared at first */
};

struct oracle {
	const char *broken;	  /* the first rule that was broken; or NULL */
	int64_t term_at, kill_at; /* when these signals are due */
	int64_t interrupted_at;
	int64_t shutdown_at; /* the job may run until then */
	int64_t idle_since;  /* nothing needs the lock any more */
	int64_t over_since;  /* the same, while the keeper hangs */
	int64_t term_delay;  /* a late TERM still has its whole grace */
	int64_t blocked_at;  /* since when the keeper is blocked */
	int64_t return_at; /* the call waits no longer for a detached process */
	enum oracle_fate detached;
	unsigned reasons;
	unsigned reports;      /* the actions by which the user was informed */
	int takeover_status;   /* for the keeper's failure; or 0 */
	bool takeover_certain; /* the job was running then */
	bool undisturbed;      /* the main process has exited by itself */
	bool overtaken;	 /* ... but a stop has begun before netflock saw that */
	bool lost;	 /* netflock must report a loss ... */
	bool maybe_lost; /* ... or may do so */
	bool gone;	 /* it knows that others may have the lock */
	bool delayed;	 /* time has passed without a working keeper */
	bool keeper_hangs;     /* ... which excuses only a short delay */
	bool frozen, was_slow; /* then only the lease sets a deadline */
	bool overdue;	/* the front has killed a keeper for being late */
	bool cut_short; /* ... and a job that nothing else had ended */
	bool outage;	/* time has passed while no renewal could succeed */
	bool waited; /* ... or while the call waited for its result's record */
	bool hung;   /* the renewal, throughout the last sleep */
	bool reset;  /* netflock knows of one that excludes others */
	bool freed;  /* ... or of one that does not */
	bool release_sent;
};

struct oracle oracle_new(void);
void oracle_require(struct oracle *o, bool holds, const char *rule);

/* When a stop becomes due of which the keeper can take no notice. */
int64_t oracle_next_at(const struct oracle *o, const struct world *w);
/* The clock has advanced, or the job has begun to rely on the lock. */
void oracle_note_time(struct oracle *o, const struct world *w);
/* The main process has ended, and netflock has not caused that. */
void oracle_note_main_end(struct oracle *o, const struct world *w);
/* Netflock gets news of KIND about its LOCK. */
void oracle_note_news(struct oracle *o, const struct world *w,
    enum plan_event_kind kind, enum plan_lock lock);
/* The keeper receives a shutdown. */
void oracle_note_shutdown(struct oracle *o, const struct world *w);
void oracle_note_front_death(struct oracle *o, const struct world *w);
/* STATUS is netflock's if that ends the job. */
void oracle_note_keeper_death(
    struct oracle *o, const struct world *w, int status);

/* The actions of a step, before which the renewal was in mode RENEW. */
void oracle_check_actions(struct oracle *o, const struct world *w,
    const struct plan_actions *a, enum plan_renewal renew);
/* NUMBER is SIGTERM or SIGKILL, for the processes in SET. */
void oracle_check_signal(
    struct oracle *o, const struct world *w, int number, unsigned set);
/* A signal for netflock is forwarded to SET, which may be empty. */
void oracle_check_forwarding(
    struct oracle *o, const struct world *w, unsigned set);
/* The front kills the keeper. */
void oracle_check_keeper_kill(struct oracle *o, const struct world *w);
/* The renewals begin to carry STATUS. */
void oracle_check_result(struct oracle *o, const struct world *w, int status);
/* The release has the server record V. */
void oracle_check_release(
    struct oracle *o, const struct world *w, struct plan_verdict v);
/* Netflock does nothing before UNTIL. */
void oracle_check_sleep(struct oracle *o, const struct world *w, int64_t until);
/* The front exits with V. */
void oracle_check_exit(
    struct oracle *o, const struct world *w, struct plan_verdict v);
/* Both of netflock's processes have ended. */
void oracle_check_end(struct oracle *o, const struct world *w);

#endif
