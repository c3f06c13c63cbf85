/* SPDX-License-Identifier: MIT */
/*
 * A connection on which the server notifies us: by CLIENT TRACKING, when a key
 * that was read has changed; or by BLPOP, when a list has an element.  A server
 * may refuse either, and then the lock must be polled.
 *
 * Steps of use: key_subscription_track(), and read the key; or
 * key_subscription_unblock(), read the key, and key_subscription_block().  Then
 * key_subscription_receive() whenever session_watch() says so.
 *
 * The functions that wait return false after a signal on INTERRUPT_FD.  Whether
 * they have succeeded shows in key_subscription_is_active().
 */
#ifndef KEY_SUBSCRIPTION_H
#define KEY_SUBSCRIPTION_H

#include "redis/session/session.h"

enum key_subscription_state {
	SUBSCRIPTION_CLOSED,
	SUBSCRIPTION_IDENTIFYING, /* CLIENT ID is under way */
	SUBSCRIPTION_SUBSCRIBING, /* SUBSCRIBE to invalidations is */
	SUBSCRIPTION_ENABLING,	  /* CLIENT TRACKING is */
	SUBSCRIPTION_TRACKING,	  /* the server tracks the keys that are read */
	SUBSCRIPTION_READY,	  /* for BLPOP */
	SUBSCRIPTION_BLOCKED	  /* in BLPOP */
};

struct key_subscription {
	struct session *requests; /* the lock's, which reads the key */
	struct session *session;  /* for the notifications */
	enum key_subscription_state state;
	bool denied;	 /* the server refuses it */
	int unknown_ids; /* consecutive errors about an unknown client id */
	/* The latest request: */
	struct session *asked; /* one of the two */
	int64_t deadline;
	char id[24], seconds[24];
	const char *words[7]; /* nullptr ends them */
};

/* Have the keys tracked that are read from now on, unless they are. */
bool key_subscription_track(
    struct key_subscription *s, int64_t deadline, int interrupt_fd);
/* Cancel a BLPOP that is under way, and prepare for another. */
bool key_subscription_unblock(
    struct key_subscription *s, int64_t deadline, int interrupt_fd);
/* Begin BLPOP on LIST, with a timeout of MS. */
void key_subscription_block(
    struct key_subscription *s, const char *list, int64_t ms);
/* OK: no notification.  GRANTED: one has arrived.  BROKEN: disconnected. */
enum result key_subscription_receive(struct key_subscription *s);
bool key_subscription_is_active(const struct key_subscription *s);
void key_subscription_close(struct key_subscription *s);

/*
 * key_subscription_track() for a quorum, which must not wait for one server:
 * begin; then step, and poll as after session_watch(), until that returns true.
 */
void key_subscription_begin(struct key_subscription *s, int64_t deadline);
bool key_subscription_step(struct key_subscription *s);
int64_t key_subscription_watch(
    const struct key_subscription *s, struct pollfd *fd);

#endif
