/* SPDX-License-Identifier: MIT */
/*
 * Locks on several servers that know nothing of each other (Redlock): who has
 * the key on most of them has the lock.  On each it is the key of redis-py's
 * class Lock (redis_py.c), so that other programs with Redlock agree with us.
 *
 *     quorum.c           getting such a lock, renewing it, giving it back
 *     quorum_node.c      one of the servers, and what it says; counting
 *     quorum_ear.c       hearing from one of them that the lock may be free
 *     quorum_operator.c  looking at such locks, taking them away
 */
#ifndef QUORUM_H
#define QUORUM_H

#include <stdbool.h>
#include <stdint.h>

#include "base/failure.h"
#include "base/limits.h"
#include "base/result.h"
#include "base/token.h"
#include "lock/key/key.h"
#include "redis/session.h"

struct pollfd;
struct url;

/* What a server says to the last question that was put to all. */
enum quorum_vote {
	QUORUM_SILENT, /* nothing yet */
	QUORUM_FAILED, /* nothing of use: "why" */
	QUORUM_YES,    /* taken, renewed, given back */
	QUORUM_YOUNG,  /* taken, but it has forgotten who had it, or may have */
	QUORUM_OTHER,  /* somebody else has it */
	QUORUM_GONE,   /* nobody has it */
	QUORUM_VOTES
};

#define QUORUM_WORDS 5 /* the key, and the arguments of the scripts key_*.lua */

struct quorum_node {
	const struct url *url;
	struct session *session;
	enum quorum_vote vote;
	struct reply *reply; /* that the vote is from, or NULL */
	struct failure why;  /* FAILED ... */
	bool lasting;	     /* ... and to ask again would not help */
	bool ours;	     /* our key is there, or may be */
	bool cut;	     /* the connection ended instead of a reply */
	bool due;	     /* it is to be asked what the others were asked */
	/* The request under way: */
	const struct script *asked; /* NULL: there is none */
	bool aside;		    /* its reply is no vote */
	bool late;		    /* a goodbye: nobody waits for that */
	const char *words[QUORUM_WORDS];
	char token[TOKEN_ROOM];	    /* the second of them */
};

struct quorum_nodes {
	struct quorum_node all[LIMIT_SERVERS];
	int count;
};

/* One for each URL from SETTINGS' on.  Returns 0, or -1 (out of memory). */
int quorum_open(
    struct quorum_nodes *nodes, const struct session_settings *settings);
void quorum_close(struct quorum_nodes *nodes);

/*
 * Begin a request, instead of one that is under way.  WORDS are copied, and so is
 * the token among them; what the others point to is not.  ASIDE: whatever comes of
 * it, the vote stays.
 */
void quorum_ask(struct quorum_node *n, enum session_kind kind,
    const struct script *script, const char *const words[QUORUM_WORDS],
    int64_t deadline, bool aside);
/* Go on with it.  Returns whether nothing is under way (any more). */
bool quorum_hear(struct quorum_node *n);
/* What to poll(2) for: as a backend's watch(). */
int quorum_watch(
    const struct quorum_nodes *nodes, struct pollfd *fds, int64_t *wake_at);

/* How many servers are most of them. */
int quorum_most(const struct quorum_nodes *nodes);
int quorum_count(const struct quorum_nodes *nodes, enum quorum_vote vote);
/* Whether a request is under way that is worth waiting for. */
bool quorum_is_busy(const struct quorum_nodes *nodes);
/* The token of who has the lock there, or "". */
const char *quorum_holder(const struct quorum_node *n);
/* Whether both say that somebody else has it, and the same one. */
bool quorum_agree(const struct quorum_node *a, const struct quorum_node *b);
/*
 * Of those who have the lock somewhere: a server of the one who has it on most of
 * them, *COUNT; or NULL.
 */
const struct quorum_node *quorum_rival(
    const struct quorum_nodes *nodes, int *count);
/* Too many have failed, or are silent: says so; returns RETRY or FAILED. */
enum result quorum_complain(struct quorum_nodes *nodes, struct failure *f);

/*
 * An ear (key.h) on one server, for who waits: it names the holder as most do, and
 * not all who wait have the same one (rules.md: one tells, all are asked).
 *
 * Steps of use: quorum_ear_place() each time before all are asked;
 * quorum_ear_borrows() before each request; quorum_ear_hear() while nothing is
 * asked; quorum_ear_drop() when it is of no use any more, or we do not wait.
 */
struct quorum_ear {
	struct key_ear ear;
	struct quorum_node *at; /* whose ear it is, or NULL: there is none */
};

void quorum_ear_place(
    struct quorum_ear *e, struct quorum_nodes *nodes, int64_t deadline);
/* Whether it needs the connection of N first, for one request. */
bool quorum_ear_borrows(struct quorum_ear *e, const struct quorum_node *n);
/* Has the key been touched?  Then LOCK is soon asked for again. */
void quorum_ear_hear(struct quorum_ear *e, struct lock *lock,
    const struct key_patience *patience);
/* What to poll(2) for: as a backend's watch().  IDLE: nothing is asked. */
int quorum_ear_watch(const struct quorum_ear *e, bool idle, struct pollfd *fds,
    int64_t *wake_at);
bool quorum_ear_is_of_use(const struct quorum_ear *e);
void quorum_ear_drop(struct quorum_ear *e);

extern const struct lock_operator quorum_operator;

#endif
