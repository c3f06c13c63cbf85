/* SPDX-License-Identifier: MIT */
/*
 * Everything in the simulation except the plans: the clock, the server, the job
 * and the host.  A world can be copied.
 */
#ifndef SIMULATED_WORLD_H
#define SIMULATED_WORLD_H

#include "processes.h"
#include "run/supervise/plan.h"
#include "server.h"

#define WORLD_SECOND (1000 * DEADLINE_MS)
#define WORLD_BEGIN (100 * WORLD_SECOND)

enum world_keeper {
	WORLD_KEEPER_RUNS,
	WORLD_KEEPER_STOPPED, /* by a signal, which the front can see */
	WORLD_KEEPER_FROZEN,  /* in its sleep, with its renewal thread */
	WORLD_KEEPER_SLOW,    /* it awaits a processor; that thread goes on */
	WORLD_KEEPER_HANGS,   /* for good; that thread goes on */
	WORLD_KEEPER_GONE     /* or it was killed, and cannot die */
};

struct world {
	const struct plan_policy *policy;
	const struct processes_traits *traits;
	int64_t now;
	int64_t began;		 /* the job; 0: not yet */
	struct plan_lease lease; /* as the client counts it */
	int64_t renew_at;
	struct server server;
	struct processes job;
	enum world_keeper keeper;
	int keeper_stops;
	int start_status; /* of a start that has failed; or 0 */
	/* Of the run, as the renewals carry it and as the server has it; or -1.
	 */
	int sent_status, recorded_status;
	bool front_alive;
	bool returns_early; /* the call of a command may return */
	bool in_exec;	    /* the keeper waits for the command's exec */
	bool offered;	    /* a script can still be told its token */
	bool relies; /* the job was started under the lock, or told its token */
	bool returned;		/* the script has released the lock itself */
	bool group_term;	/* the process group has got TERM */
	bool fork_failed;	/* the last attempt to replace the keeper */
	bool keeper_cannot_die; /* once it is blocked */
	/* Faults: */
	bool start_fails, exec_hangs, fork_fails, renewal_hangs, output_lost;
};

/* The lock has just been acquired.  POLICY and TRAITS must outlive the world.
 */
struct world world_new(
    const struct plan_policy *policy, const struct processes_traits *traits);
/* Send one renewal: see server_renew(). */
enum server_lock world_renew(struct world *w, bool stopping);
/* Whether the keeper can react to events. */
bool world_keeper_works(const struct world *w);
/* Whether it is alive, but neither has nor awaits a processor. */
bool world_keeper_is_blocked(const struct world *w);

#endif
