/* SPDX-License-Identifier: MIT */
/*
 * What the files of portalocker's kind of lock share, and nobody else sees:
 *
 *     portalocker.c               the operations
 *     portalocker_acquire.c       acquiring the lock
 *     portalocker_failover.c      following a new master
 *     portalocker_peers.c         pinging other subscribers, and answering them
 *     portalocker_subscription.c  the state of our subscriptions, and their end
 *     portalocker_operator.c      looking at locks, and taking them away
 *     portalocker_clients.c       their connections in CLIENT LIST
 *     portalocker_decide.c        what the answers of others mean for us
 *     portalocker_text.c          pings and answers as text
 *
 * Each calls those below it only.
 *
 * The lock is a subscription to the channel that is named as the lock; nothing
 * is stored.  Who wants it counts the subscribers and sends them a ping with
 * the name of a channel for the answers, NAME-...: each says who he is, and
 * whether he has the lock ("exclusive", "shared") or waits for it ("pending").
 * Versions 2.1 to 3.2 know exclusive locks only, and answer with the time.
 * Checked against 2.2.1, 3.2.0 and 4.1.0.
 */
#ifndef PORTALOCKER_H
#define PORTALOCKER_H

#include "base/error/limits.h"
#include "base/text/text.h"
#include "lock/backend.h"
#include "redis/session/session.h"
#include "redis/session/subscription.h"

#define PORTALOCKER_CHANNEL (LIMIT_NAME + sizeof("-") + TOKEN_SIZE)
/* Anybody may publish a message this long without costing us the lock. */
#define PORTALOCKER_LONGEST ((size_t)4 * 1024 * 1024)

/*
 * Behind the id of who answers by his second subscription; no token that can be
 * chosen has it.
 */
#define PORTALOCKER_GUARD "/guard"

enum portalocker_mode {
	PORTALOCKER_SHARED,
	PORTALOCKER_PENDING, /* no new readers, please */
	PORTALOCKER_EXCLUSIVE
};

/* ------------------------------------------------------------------ */
/* Texts */

/* What is asked; netflock's own ones can be orders. */
struct portalocker_ping {
	char message[16];		    /* "ping", "reset", "release" */
	char response[PORTALOCKER_CHANNEL]; /* the channel for the answer */
	int number; /* so many has this netflock sent; 0: it is none */
	char id[TOKEN_MAX + 1]; /* whom the order is for ... */
	char by[256];		/* ... and whose it is: " by ann@web1" */
};

/* What a subscriber answers. */
struct portalocker_answer {
	char id[TOKEN_MAX + sizeof(PORTALOCKER_GUARD)];
	enum portalocker_mode mode;
	bool legacy;  /* it does not say, as before 4.0: it has the lock */
	bool elected; /* of those who wait it comes first */
	bool claims;  /* "exclusive", but it is not sure yet: netflock's */
	bool known;   /* it says who it is: netflock's, too */
	struct owner owner;
	int64_t held_ms; /* -1: not told */
	/* For operators: */
	bool guard; /* from the second subscription of a netflock */
	bool revoked, script;
	int64_t lease_ms, ttl_ms;
	int64_t replace_ms; /* the age of its call with --replace, or -1 */
};

/* Choose an unused CHANNEL that belongs to the lock NAME.  0, or -1 (errno). */
int portalocker_name_channel(
    char channel[static PORTALOCKER_CHANNEL], const char *name);
void portalocker_put_ping(
    struct text *out, const struct portalocker_ping *ping);
void portalocker_put_answer(
    struct text *out, const struct portalocker_answer *answer);

/* False if TEXT is nothing to be answered by who has the lock NAME. */
bool portalocker_read_ping(
    const char *text, const char *name, struct portalocker_ping *ping);
/* Who waits is told so when the lock is free, on the same channel. */
#define PORTALOCKER_FREE "free"
/* Whatever TEXT is, it is an answer. */
void portalocker_read_answer(const char *text, struct portalocker_answer *a);

/* ------------------------------------------------------------------ */
/* Decisions */

/* Where we stand. */
struct portalocker_stand {
	const char *id;
	const struct owner *owner;
	bool shared; /* that is what we want */
	bool inside; /* we are subscribed, and have said so before we asked */
	bool proven; /* ... "exclusive", so long ago that all act on it */
	bool held;   /* so an answer in our name is from our own processes */
};

/* One ping, and what came of it. */
struct portalocker_round {
	int64_t others; /* subscribers besides us, who got it */
	int64_t answers, holders, readers;
	int64_t ahead;	/* they want it, and come first */
	int64_t claims; /* they want it, and will give way to us */
	struct portalocker_answer holder; /* one of those who have it */
};

void portalocker_count(struct portalocker_round *round,
    const struct portalocker_stand *stand, const struct portalocker_answer *a);

enum portalocker_advice {
	PORTALOCKER_TAKE,   /* nobody is in the way: subscribe; or it is ours */
	PORTALOCKER_UNSURE, /* ask again soon */
	PORTALOCKER_QUEUE,  /* readers have it: wait inside, as "pending" */
	PORTALOCKER_WAIT    /* wait outside */
};
enum portalocker_advice portalocker_decide(
    const struct portalocker_round *round,
    const struct portalocker_stand *stand);

/* ------------------------------------------------------------------ */
/* The lock */

/* An operation that fails leaves the state for the next one to go on from. */
enum portalocker_state {
	PORTALOCKER_CONTENDING,	 /* with all subscriptions, or with none */
	PORTALOCKER_SUBSCRIBING, /* some are still missing */
	/* From here on, the lock is held. */
	PORTALOCKER_HOLDING,
	PORTALOCKER_MOVING,   /* it subscribes on a new master */
	PORTALOCKER_VERIFYING /* it has yet to rule out a rival there */
};

struct portalocker {
	struct lock lock;
	enum portalocker_state state;
	enum portalocker_mode mode;
	int64_t since;	    /* when the mode began */
	int64_t renewed_at; /* when the last ping that came back was sent */
	int64_t ask_again;  /* of a waiter */
	struct session *requests;
	struct session *answers; /* subscribed to ping.response */
	/*
	 * The lock.  An exclusive holder uses both, because a program that
	 * counts before its own subscription is active would take a single one
	 * for its own.
	 */
	struct session *subscriptions[2];
	int subscribed;	    /* how many of them are in use */
	unsigned server_id; /* where they are: session_server_id() */
	bool absent; /* the server of the last ping did not have them */
	bool copied; /* they are another process's as well */
	/*
	 * Only they subscribe to it, which shows whether the server of a ping
	 * has them.  A name can move to a new master while "requests" is
	 * closed.  The ping then still comes back through the old master, which
	 * is a replica, and a rival can make up the count.
	 */
	char private_channel[PORTALOCKER_CHANNEL];
	/* The subscriptions on the previous master, until they end. */
	struct session *former[2];
	/* From the pings of peers: */
	struct portalocker_ping next; /* the highest number has waited longest */
	bool peer_polls; /* it would always lose to a notified waiter */
	bool revoked, released; /* by an operator; by its script */
	char by[256];		/* whose reset it was */
	/* The operation under way: */
	struct lock_call call;
	struct lock_outcome *out;
	int64_t decide_by; /* of TRY and QUEUE */
	/* Our last ping: */
	struct portalocker_ping ping;
	struct text ping_text;
	int64_t sent, counted; /* when it was, and answered by the server */
	int echoes; /* a bit for each of our subscriptions that received it */
	struct portalocker_round round;
	bool freed; /* PORTALOCKER_FREE has arrived since */
};

/*
 * The functions below that return a result block, until call.deadline or a
 * signal (INTERRUPTED).  They report a failure in OUT.
 */

/* portalocker_subscription.c ------------------------------------------ */

/* Whether there are as many subscriptions as the mode needs. */
bool portalocker_subscription_is_complete(const struct portalocker *p);
/* Whether they are on a server that is not the master any more. */
bool portalocker_subscription_is_stranded(const struct portalocker *p);
/*
 * Whether another process has perhaps read from them over TLS: then we cannot.
 * But we see whether their connections go on.
 */
bool portalocker_subscription_is_unreadable(const struct portalocker *p);
/* Fill FDS with them, at most 2, and return how many.  Lowers *WAKE_AT. */
int portalocker_subscription_watch(
    const struct portalocker *p, struct pollfd *fds, int64_t *wake_at);
/* Close them in this process only. */
void portalocker_subscription_close(struct portalocker *p);
/* End them for all our processes, and wait until the server has noticed. */
enum result portalocker_subscription_end(struct portalocker *p);
/* End those on the previous master, or all, without waiting. */
void portalocker_subscription_drop_former(struct portalocker *p);
void portalocker_subscription_drop(struct portalocker *p);

/* portalocker_peers.c ------------------------------------------------- */

/*
 * Answer the pings that have arrived, and count the answers.  RENEW and LISTEN
 * also obey orders.  LOST, or BROKEN if it was not held: a subscription has
 * ended.  PENDING: they are stranded, so the caller must begin again.
 *
 * The next four functions call it after each request and each sleep, and pass
 * its result on.  During a request, pings wait in their connections.
 */
enum result portalocker_peers_serve(struct portalocker *p);
/* Add one subscription to the lock's channel. */
enum result portalocker_peers_join(struct portalocker *p);
/* Count the subscribers, and send them a ping.  This begins a new round. */
enum result portalocker_peers_ping(struct portalocker *p);
/* Until when to wait, given what has arrived so far; 0: no longer. */
typedef int64_t portalocker_until(const struct portalocker *p);
/* Wait for what the last ping brings. */
enum result portalocker_peers_await(
    struct portalocker *p, portalocker_until *until);
/* Ping and wait.  If there are peers, first subscribe to their answers. */
enum result portalocker_peers_survey(
    struct portalocker *p, portalocker_until *until);
/* Whether the last ping has come back through all our subscriptions. */
bool portalocker_peers_has_echo(const struct portalocker *p);
/* End all subscriptions, and notify the next waiter unless a peer polls. */
enum result portalocker_peers_hand_over(struct portalocker *p);
/* Report that the subscriptions have ended.  Returns LOST. */
enum result portalocker_peers_lost(struct portalocker *p);

/* portalocker_failover.c ---------------------------------------------- */

/* How often a holder behind Sentinels renews, at least. */
#define PORTALOCKER_RENEW (1000 * DEADLINE_MS)

/* A count of subscribers from before this instant may have missed a holder. */
int64_t portalocker_failover_settled_at(const struct portalocker *p);
/*
 * Move a stranded holder's subscriptions to the new master, or finish that, and
 * ping there.  Returns as portalocker_peers_serve(); LOST also if it is too late,
 * or finds a rival.
 */
enum result portalocker_failover_follow(struct portalocker *p);

/* portalocker_acquire.c ----------------------------------------------- */

/* TRY or QUEUE, with their results (backend.h). */
enum result portalocker_acquire(struct portalocker *p);

/* ------------------------------------------------------------------ */

extern const struct lock_operator portalocker_operator;
extern const struct script script_portalocker_look;

#endif
