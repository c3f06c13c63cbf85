/* SPDX-License-Identifier: MIT */
/*
 * Locks that are one key each: its value is the token of whoever has the lock,
 * and it runs out by itself.  Several libraries do it like this.  Each has a
 * file of its own, with what is special about it: a struct key_kind.
 *
 *     key.c            getting such a lock, renewing it, giving it back
 *     key_answer.c     what the server says to that
 *     key_ear.c        hearing that somebody has touched it
 *     key_operator.c   looking at such locks, taking them away
 *     lua/key_*.lua    what the server does for all that
 */
#ifndef KEY_H
#define KEY_H

#include "base/limits.h"
#include "lock/backend.h"
#include "lock/operator.h"
#include "redis/session.h"

struct snapshot_text;

struct key_kind {
	const char *key;    /* what stands before the name in the key */
	const char *signal; /* the same of a list, out of which who waits takes
			       an element (BLPOP); NULL: there is none */
	const char *token;  /* what stands before the name and random digits in
			       a token; NULL: it is the digits alone */
	/*
	 * Whether the key of the lock NAME, among all keys, is one, going by its
	 * token.  NULL: whatever begins like one is one.
	 */
	bool (*is_lock)(const char *name, const struct snapshot_text *token);
	/* Its locks cannot be told from other keys: a pattern must say which. */
	bool needs_match;
	int64_t poll_ms; /* how often to ask where nobody tells us */
	/* What Python programs cannot do with the lock NAME, or NULL. */
	const char *(*warning)(const char *name);
};

/* ------------------------------------------------------------------ */
/*
 * An ear is a connection on which the server speaks up by itself: CLIENT
 * TRACKING, when somebody has touched a key that was read; or BLPOP, when there
 * is an element in a list.  A server may not allow it: then the lock has to be
 * asked for again and again.
 *
 * Steps of use: key_ear_track(), or key_ear_settle() for BLPOP; key_ear_step() until it is
 * not RESULT_PENDING; read the key; key_ear_block() for BLPOP; key_ear_heard().
 */
enum ear_state {
	EAR_CLOSED,
	EAR_NUMBERING,	 /* which number has this connection? */
	EAR_SUBSCRIBING, /* to what TRACKING sends */
	EAR_TRACKING,	 /* have the server remember what is read */
	EAR_TRACKED,	 /* it does */
	EAR_READY,	 /* for BLPOP */
	EAR_BLOCKED,	 /* in BLPOP */
	EAR_UNBLOCKING,	 /* end it from the other connection ... */
	EAR_DRAINING	 /* ... and wait for what it has brought */
};

struct key_ear {
	struct session *requests; /* the lock's: it reads the key */
	struct session *session;  /* our own */
	enum ear_state state;
	bool tracks; /* else it is for BLPOP */
	bool denied; /* the server does not allow it */
	int unknown; /* so often in a row it did not know the number */
	int64_t deadline;
	char number[24], seconds[24];
	const char *words[6];
};

/* Hear when a key is touched. */
void key_ear_track(struct key_ear *ear, int64_t deadline);
/* Leave BLPOP, if need be, and be ready for another one. */
void key_ear_settle(struct key_ear *ear, int64_t deadline);
/* PENDING, or OK: it hears, or cannot (key_ear_hears()). */
enum result key_ear_step(struct key_ear *ear);
/* Wait in BLPOP for an element of LIST, for so long at most. */
void key_ear_block(struct key_ear *ear, const char *list, int64_t ms);
/* OK: nothing has come.  GRANTED: something.  BROKEN: the connection ended. */
enum result key_ear_heard(struct key_ear *ear);
bool key_ear_hears(const struct key_ear *ear);
/* What key_ear_step() waits for: as session_watch(). */
int64_t key_ear_watch(const struct key_ear *ear, struct pollfd *fd);

/* ------------------------------------------------------------------ */

/* Of who waits, beside others who ask now and then. */
struct key_patience {
	int64_t poll_ms; /* how often those do; 0: there are none */
	int64_t since;	 /* 0: he does not wait yet */
	int64_t until;	 /* as far as we know */
};

struct key_lock {
	struct lock lock;
	const struct key_kind *kind;
	struct session *requests;
	struct session *news; /* a script's: that it has given the lock back */
	struct key_ear ear;
	char key[LIMIT_NAME + 32], signal[LIMIT_NAME + 32];
	char channel[LIMIT_NAME + 32 + TOKEN_ROOM]; /* of the news */
	/* The operation under way: */
	enum lock_operation operation;
	enum { KEY_IDLE, KEY_NEWS, KEY_EAR, KEY_ASKING, KEY_UNDOING } stage;
	int64_t deadline, sent;
	enum result result; /* while undoing: how it will have ended */
	/* What we know: */
	bool held;	/* it was ours */
	bool uncertain; /* a request that would take it has had no reply */
	bool queued;	/* we may have taken an element that was for others */
	struct key_patience patience;
	char number[24];
	const char *words[5];
};

/* key_answer.c: what REPLY says about the operation. */
enum result key_answer(
    struct key_lock *p, const struct reply *reply, struct failure *f);
/* It is not ours any more, for the reason WORD. */
enum result key_lost(struct key_lock *p, const char *word, struct failure *f);
/* Somebody has touched the lock that we wait for: set ask_again. */
void key_ask_soon(struct lock *lock, const struct key_patience *patience);
/* Whether the script itself has given it back. */
bool key_is_returned(struct key_lock *p);

/* For the tables of those files. */
int key_open(struct lock *, const struct session_settings *);
void key_close(struct lock *);
int key_start(struct lock *);
void key_begin(struct lock *, enum lock_operation, int64_t deadline);
enum result key_step(struct lock *, struct failure *);
int key_watch(const struct lock *, struct pollfd *, int64_t *wake_at);
void key_abandon(struct lock *);
const char *key_warning(const struct lock *);
extern const struct lock_operator key_operator;

#define KEY_CAN                                                           \
	(LOCK_HAS_HANDBACK | LOCK_HAS_ANY_TOKEN | LOCK_HAS_REST |         \
	    LOCK_HAS_REPLICAS | LOCK_HAS_NODES | LOCK_HAS_KEEPER)
#define KEY_LOCK                                                          \
	.size = sizeof(struct key_lock), .open = key_open,                \
	.close = key_close, .start = key_start, .begin = key_begin,       \
	.step = key_step, .watch = key_watch, .abandon = key_abandon,     \
	.warning = key_warning, .operator = &key_operator

extern const struct script script_key_acquire, script_key_renew,
    script_key_release, script_key_inspect;

#endif
