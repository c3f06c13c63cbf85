/* SPDX-License-Identifier: MIT */
/*
 * Which replicas must have a grant or a renewal before it counts: as many as
 * --wait-replicas says, and all if the Sentinels do not confirm the master
 * (rules.md: a minority of Sentinels).
 *
 * Steps of use: if replicas_are_awaited(), send replicas_request() on the same
 * connection, and pass its reply to replicas_judge().
 */
#ifndef REPLICAS_H
#define REPLICAS_H

#include "redis/session/session.h"

struct replicas_words {
	const char *argv[3];
	char count[24], timeout_ms[24];
};

/*
 * Whether REPLY, to the request of S, counts only after a WAIT.  If no WAIT can
 * make it count, this sets the verdict of S and returns false.
 */
bool replicas_are_awaited(struct session *s, const struct reply *reply);
/* That WAIT.  It points into WORDS. */
struct session_request replicas_request(
    const struct session *s, struct replicas_words *words);
/* Set the verdict of S, unless REPLY shows enough replicas. */
void replicas_judge(struct session *s, const struct reply *reply);

#endif
