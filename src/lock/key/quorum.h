/* SPDX-License-Identifier: MIT */
/*
 * Locks on several independent servers (Redlock): the holder is whoever has the
 * key on a majority.  Each key is that of redis-py's Lock, so other Redlock
 * clients agree with us.
 *
 *     quorum_node.c      the fan-out: one request to all servers; their votes
 *     quorum_tracking.c  notifications from one of them, for a waiter
 *     quorum_repair.c    which of them lack a holder's key, and when to probe
 *     quorum.c           the backend
 *     quorum_operator.c  one answer out of all replies, for key_operator.c
 *
 * Steps of use: quorum_open(); quorum_broadcast(); quorum_advance() for each
 * node, and poll for quorum_watch(), while quorum_must_wait(); count the votes;
 * quorum_close().
 */
#ifndef QUORUM_H
#define QUORUM_H

#include "lock/key/key_subscription.h"
#include "lock/key/key_wait.h"

/* A server's answer to the last broadcast. */
enum quorum_vote {
	QUORUM_SILENT, /* none yet */
	QUORUM_FAILED, /* none of use: see "why" */
	QUORUM_YES,    /* acquired, renewed or released */
	QUORUM_YOUNG,  /* free, but it may have forgotten a holder */
	QUORUM_OTHER,  /* another client holds it */
	QUORUM_GONE    /* nobody holds it */
};

/* What a holder knows about its key on one server. */
struct quorum_repair {
	enum {
		REPAIR_UNKNOWN,	  /* left to the next renewal */
		REPAIR_HEALTHY,	  /* confirmed, on a connection that is open */
		REPAIR_SCHEDULED, /* missing: see probe_at */
		REPAIR_PROBING
	} state;
	int64_t since;	/* when it went missing; 0: never */
	int64_t healed; /* when it last became healthy */
	int64_t probe_at;
};

struct quorum_node {
	struct key_client client;
	enum quorum_vote vote;
	struct key_reply reply; /* that the vote is from */
	struct failure why;	/* QUORUM_FAILED: the reason ... */
	bool permanent;		/* ... and a retry would not help */
	bool clustered;		/* ... because it is a node of a cluster */
	bool cut;		/* the connection ended instead of a reply */
	bool due;		/* the broadcast is still to be sent to it */
	bool votes;		/* the reply under way counts as its vote */
	/* Of the last request, whether it was a vote or not: */
	enum key_verdict last;
	bool refused; /* it failed, and a retry would not help */

	bool had_key; /* some request has succeeded */
	/* It has yet to grant the lock: until then, a renewal acquires here. */
	int64_t acquire_until;
	struct quorum_repair repair;
};

struct quorum {
	struct quorum_node all[LIMIT_SERVERS];
	int count, majority;
	struct key_request request; /* the last broadcast */
	int64_t sent;		    /* before its first byte */
	int64_t patience;	    /* when to stop waiting for stragglers */
};

/* A node for each URL of SETTINGS. */
void quorum_open(struct quorum *q, const struct session_settings *settings);
void quorum_close(struct quorum *q);

/*
 * Make REQUEST due on all nodes; its strings must stay valid while it is.  A
 * node sends it once its previous request has ended.
 */
void quorum_broadcast(struct quorum *q, const struct key_request *request);
/*
 * Send REQUEST to N alone, at once.  Its reply is no vote.  Here and in a
 * broadcast, KEY_RENEW becomes KEY_ACQUIRE before N->acquire_until.
 */
void quorum_send(struct quorum_node *n, const struct key_request *request);
/* Go on without blocking.  Returns whether N is idle. */
bool quorum_advance(struct quorum *q, struct quorum_node *n);
/*
 * Whether votes are missing, and worth waiting for.  Once a majority has
 * answered, the others get twice as long as that took, plus GRACE.  A server
 * that hangs must not delay the rest.
 */
bool quorum_must_wait(struct quorum *q, int64_t grace);
/* What to poll(2) for: as a backend's watch().  REPAIRS: on idle nodes, too. */
int quorum_watch(
    const struct quorum *q, bool repairs, struct pollfd *fds, int64_t *wake_at);

int quorum_count(const struct quorum *q, enum quorum_vote vote);
/* Whether COUNT nodes leave no majority for the rest. */
bool quorum_blocks(const struct quorum *q, int count);
/* Whether so many have failed or are silent that nothing can be decided. */
bool quorum_is_down(const struct quorum *q);
/* Whether both nodes name the same other holder. */
bool quorum_agree(const struct quorum_node *a, const struct quorum_node *b);
/* A node that names the holder with most votes (*VOTES), or NULL. */
const struct quorum_node *quorum_rival(const struct quorum *q, int *votes);
/* Record RESULT, whose reason is in N->why, as a failed vote. */
void quorum_fail(struct quorum_node *n, enum result result);
/*
 * Whether the votes so far show a node of a cluster, or one server twice.  Then
 * F, which may be NULL, is set.  No server may have several votes, so
 * redirections are not followed either.
 */
bool quorum_is_misconfigured(const struct quorum *q, struct failure *f);
/* Describe the failed and silent nodes in F.  Returns RETRY or FAILED. */
enum result quorum_complain(struct quorum *q, struct failure *f);

/*
 * A waiter has the key tracked by one server, chosen at random among those that
 * name the majority's holder.  Any one server may be wrong or down, so a
 * notification only makes the waiter ask all of them, and it also polls.
 *
 * Steps of use: quorum_tracking_start() before each broadcast;
 * quorum_tracking_occupies() before each request; quorum_tracking_receive()
 * between broadcasts; quorum_tracking_stop() once it is unusable, or the wait
 * is over.
 */
struct quorum_tracking {
	struct key_subscription subscription;
	struct quorum_node *node; /* that tracks the key, or nullptr */
};

/* Choose a server, unless the present one still names that holder. */
void quorum_tracking_start(
    struct quorum_tracking *t, struct quorum *nodes, int64_t deadline);
/* Whether CLIENT TRACKING is still under way on the connection of N. */
bool quorum_tracking_occupies(
    struct quorum_tracking *t, const struct quorum_node *n);
/* Advance the next request of WAIT if the key has been touched. */
void quorum_tracking_receive(struct quorum_tracking *t, struct key_wait *wait);
/* What to poll(2) for: as a backend's watch().  IDLE: between operations. */
int quorum_tracking_watch(const struct quorum_tracking *t, bool idle,
    struct pollfd *fds, int64_t *wake_at);
bool quorum_tracking_is_usable(const struct quorum_tracking *t);
void quorum_tracking_stop(struct quorum_tracking *t);

/*
 * A holder watches its connections between renewals, and probes a server that
 * may lack the key, because a rolling restart may reach the next server before
 * the next renewal.  A probe never restores the key: a missing one triggers a
 * renewal.
 *
 * Steps of use: quorum_repair_step() for each node after quorum_advance(), and
 * again after each probe that was sent; poll for quorum_watch() with REPAIRS.
 */
enum quorum_need {
	QUORUM_NEEDS_NOTHING,
	QUORUM_NEEDS_PROBE, /* send KEY_RENEW to this node alone */
	QUORUM_NEEDS_KEY    /* it answered the probe, and has no key */
};

enum quorum_need quorum_repair_step(struct quorum_node *n);
/* Whether N refuses, never had the key, or has lacked it for QUIET ns. */
bool quorum_repair_is_overdue(const struct quorum_node *n, int64_t quiet);

#endif
