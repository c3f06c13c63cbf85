/* SPDX-License-Identifier: MIT */
/*
 * What the files of portalocker's kind of lock share, and nobody else sees:
 *
 *     portalocker.c           operations, one after another
 *     portalocker_getting.c   getting it, step by step
 *     portalocker_failover.c  following a new master
 *     portalocker_seats.c     our subscriptions, and what comes on them
 *     portalocker_operator.c  looking at locks, and taking them away
 *     portalocker_clients.c   their connections in CLIENT LIST
 *     portalocker_decide.c    what the answers of others mean for us
 *     portalocker_text.c      pings and answers as text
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

struct portalocker {
	struct lock lock;
	struct session *requests;
	/* The lock; both if it is exclusive (rules.md: two subscriptions). */
	struct session *seats[2];
	int taken; /* of the seats */
	unsigned server_id; /* where they are: session_server_id() */
	/* Only the seats subscribe to it (rules.md: a private channel). */
	char private_channel[PORTALOCKER_CHANNEL];
	bool absent; /* the server of the last ping did not have the seats */
	/* The subscriptions on the previous master, until they end. */
	struct session *former[2];
	int64_t renewed_at; /* when the last ping that came back was sent */
	bool moving; /* held, but not yet verified on the new master */
	struct session *answers;
	bool freed;			/* PORTALOCKER_FREE has come there */
	char told[PORTALOCKER_CHANNEL]; /* who gets an answer just now */
	/* Who shall be told that it is free, if nobody waits who cannot be. */
	char waiter[PORTALOCKER_CHANNEL];
	int waiter_number; /* its last ping's: the highest has waited longest */
	bool unfair;
	bool revoked, returned; /* by an operator; by its script */
	char by[256]; /* whose reset it was */
	enum portalocker_mode mode;
	bool held;
	bool copied;   /* the seats are another process's as well */
	int64_t since; /* when the mode began */
	/* The operation under way: */
	struct lock_call call;
	struct session *asked; /* a request is under way there */
	bool answering;	       /* and it is an answer of ours, or "free" */
	bool entering, leaving;
	bool proven;	   /* RELEASE: it was ours to the end */
	int64_t ask_again; /* of who waits */
	int64_t wake_at;   /* when to go on if nothing comes */
	int64_t decide_by; /* of TRY and QUEUE */
	/* The last ping: */
	bool looking;
	int64_t sent, counted; /* when it was, and answered by the server */
	struct portalocker_ping ping;
	int heard; /* a bit for each of our seats that got it */
	struct portalocker_round round;
	struct text ping_text, answer_text;
	const char *words[6];
};

/* portalocker_seats.c: these begin a request, or take what has come. ---- */

/* Subscribe to the lock's channel once more.  False: the mode needs no more. */
bool portalocker_sit_down(struct portalocker *p);
/* Subscribe to a channel for answers; the ping must then be repeated. */
enum result portalocker_await_answers(struct portalocker *p, struct failure *f);
/* Count the subscribers, and send them a ping.  Returns PENDING. */
enum result portalocker_look(struct portalocker *p);
/*
 * Whether another process has perhaps read from our seats over TLS: then we
 * cannot.  But we see whether their connections go on.
 */
bool portalocker_is_deaf(const struct portalocker *p);
/* Whether that ping has got to all our seats. */
bool portalocker_is_alive(const struct portalocker *p);
/*
 * Take what has come.  PENDING: an answer is being sent.  OK: there is no more.
 * BROKEN: a seat is lost.
 */
enum result portalocker_hear(struct portalocker *p, struct failure *f);
/* Tell one of those who wait that the lock is free. */
void portalocker_tell(struct portalocker *p);
/* Give up the seats: PENDING until the server has let go of them, then OK. */
enum result portalocker_leave(struct portalocker *p);

/* portalocker_failover.c (rules.md: subscriptions follow the master) --- */

/* How often a holder behind Sentinels renews, at least. */
#define PORTALOCKER_RENEW (1000 * DEADLINE_MS)

/* Whether our subscriptions are on a server that is not the master any more. */
bool portalocker_is_stranded(const struct portalocker *p);
/* A count of subscribers from before this instant may have missed a holder. */
int64_t portalocker_settled_at(const struct portalocker *p);
/* Begin to move a stranded holder's subscriptions to the new master. */
void portalocker_begin_move(struct portalocker *p);
/* The next step of that: PENDING, OK when it is done, LOST, or a failure. */
enum result portalocker_move(struct portalocker *p, struct lock_outcome *out);
/* End these subscriptions, for all of our processes. */
void portalocker_drop(struct session *subscriptions[2]);
/* End all subscriptions likewise, without waiting for the server. */
void portalocker_drop_all(struct portalocker *p);

/* portalocker_getting.c ----------------------------------------------- */

/* The next step of TRY and QUEUE. */
enum result portalocker_get(struct portalocker *p, struct lock_outcome *out);

/* ------------------------------------------------------------------ */

extern const struct lock_operator portalocker_operator;
extern const struct script script_portalocker_look;

#endif
