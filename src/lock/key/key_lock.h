/* SPDX-License-Identifier: MIT */
/* The backend for one server (key.c), for the tables of the dialects. */
#ifndef KEY_LOCK_H
#define KEY_LOCK_H

#include "lock/key/key_ear.h"
#include "lock/key/key_wait.h"

struct key_lock {
	struct lock lock;
	struct key_client client;
	struct key_ear ear;
	struct key_wait wait;
	/* A keeper subscribes to "KEY:TOKEN" for the release by its script. */
	struct session *releases;
	char channel[KEY_SIZE + TOKEN_ROOM];
	const char *channels[1];
	bool released;	 /* the script has announced its release */
	bool subscribed; /* after the last operation */
	bool granted;	 /* acquired, and still to be confirmed */
	bool held;
	bool blocked; /* BLPOP may have taken a signal that others need */
	/* The operation under way: */
	struct lock_call call;
	enum { KEY_IDLE, KEY_SUBSCRIBING, KEY_PREPARING, KEY_REQUESTING } stage;
	int64_t sent;
};

int key_open(struct lock *, const struct session_settings *);
void key_close(struct lock *);
int key_start(struct lock *);
void key_begin(struct lock *, const struct lock_call *);
enum result key_step(struct lock *, struct lock_outcome *);
int key_watch(const struct lock *, struct pollfd *, int64_t *wake_at);
void key_abandon(struct lock *);
const char *key_warning(const struct lock *);

#define KEY_CAN                                                   \
	(LOCK_HAS_HANDBACK | LOCK_HAS_ANY_TOKEN | LOCK_HAS_REST | \
	    LOCK_HAS_REPLICAS | LOCK_HAS_NODES | LOCK_HAS_KEEPER)
#define KEY_LOCK                                                               \
	.size = sizeof(struct key_lock), .open = key_open, .close = key_close, \
	.start = key_start, .begin = key_begin, .step = key_step,              \
	.watch = key_watch, .abandon = key_abandon, .warning = key_warning,    \
	.operator= & key_operator

#endif
