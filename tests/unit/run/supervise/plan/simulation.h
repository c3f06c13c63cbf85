/* SPDX-License-Identifier: MIT */
/*
 * The front and the keeper in a simulated world, after loop.c, front.c,
 * backstop.c and keeper.c.  They feed events to the real plan_step(), and carry
 * out its actions while the oracle checks them.  They read a plan only where
 * those files do.
 */
#ifndef SIMULATION_H
#define SIMULATION_H

#include "oracle.h"
#include "renewer.h"

struct simulation_loop {
	struct plan plan;
	int64_t wake_at;
	enum plan_renewal renew;
	struct renewer renewer;
};

/* It can be copied. */
struct simulation {
	struct world world;
	struct oracle oracle;
	struct simulation_loop keeper, front;
	unsigned
	    pending; /* a bit for each kind of event that is yet to be fed */
	int actions_left;   /* the keeper hangs in the last of them; or 0 */
	int64_t keeper_due; /* it is late from then on */
	int64_t blocked_at; /* as the front has seen it */
	struct renewer_news unread; /* by a slow keeper */
	struct plan_event loss;	    /* of the keeper's thread, for the front */
	bool sync_wanted, synced;
	bool received; /* the front has read the process group's TERM */
	bool busy; /* a turn has done something that may need another turn */
};

struct simulation simulation_new(
    const struct plan_policy *policy, const struct processes_traits *traits);
/* Have an event of KIND fed once, in the next turn of the process it is for. */
void simulation_post(struct simulation *s, enum plan_event_kind kind);
/* The front passes on a shutdown or the reset of a file lock. */
void simulation_request(struct simulation *s, enum plan_event_kind kind);
void simulation_hang_keeper(struct simulation *s);
void simulation_kill_keeper(struct simulation *s);
/* One iteration of that process's loop. */
void simulation_keeper_turn(struct simulation *s);
void simulation_front_turn(struct simulation *s);
/* Both do all that they can, and sleep until one must wake, or until LIMIT. */
void simulation_sleep(struct simulation *s, int64_t limit);
bool simulation_is_over(const struct simulation *s);
/* Whether any simulation has fed an event of KIND. */
bool simulation_has_fed(enum plan_event_kind kind);

#endif
