/* SPDX-License-Identifier: MIT */
/*
 * A connection on which the server notifies us: by CLIENT TRACKING, when a key
 * that was read has changed; or by BLPOP, when a list has an element.  A server
 * may refuse either, and then the lock must be polled.
 *
 * Steps of use: key_ear_track(), or key_ear_settle() for BLPOP; key_ear_step()
 * until it is not RESULT_PENDING; read the key; key_ear_block() for BLPOP;
 * key_ear_heard().
 */
#ifndef KEY_EAR_H
#define KEY_EAR_H

#include "redis/session/session.h"

enum ear_state {
	EAR_CLOSED,
	EAR_NUMBERING,	 /* CLIENT ID is under way */
	EAR_SUBSCRIBING, /* SUBSCRIBE to invalidations is */
	EAR_TRACKING,	 /* CLIENT TRACKING is */
	EAR_TRACKED,	 /* the server tracks the keys that are read */
	EAR_READY,	 /* for BLPOP */
	EAR_BLOCKED,	 /* in BLPOP */
	EAR_UNBLOCKING,	 /* CLIENT UNBLOCK is under way */
	EAR_DRAINING	 /* the reply to BLPOP is still to come */
};

struct key_ear {
	struct session *requests; /* the lock's, which reads the key */
	struct session *session;  /* for the notifications */
	enum ear_state state;
	bool tracks; /* else it is for BLPOP */
	bool denied; /* the server refuses it */
	int unknown; /* consecutive errors about an unknown client id */
	int64_t deadline;
	char number[24], seconds[24];
	const char *words[6];
};

void key_ear_track(struct key_ear *ear, int64_t deadline);
/* Cancel a BLPOP that is under way, and prepare for another. */
void key_ear_settle(struct key_ear *ear, int64_t deadline);
/* PENDING, or OK; then key_ear_hears() says whether notifications work. */
enum result key_ear_step(struct key_ear *ear);
/* Begin BLPOP on LIST, with a timeout of MS. */
void key_ear_block(struct key_ear *ear, const char *list, int64_t ms);
/* OK: no notification.  GRANTED: one has arrived.  BROKEN: disconnected. */
enum result key_ear_heard(struct key_ear *ear);
bool key_ear_hears(const struct key_ear *ear);
/* What key_ear_step() waits for: as session_watch(). */
int64_t key_ear_watch(const struct key_ear *ear, struct pollfd *fd);

#endif
