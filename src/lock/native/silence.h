/* SPDX-License-Identifier: MIT */
/*
 * Tell a dead connection from a slow server, while a request still has time for
 * a retry (rules.md: a lost claim).
 *
 * Steps of use: fill the first members; silence_begin() with the request; while
 * that is pending, poll for silence_watch() too, and call silence_step(); then
 * silence_end().  Without silence_begin(), the others do nothing.
 */
#ifndef SILENCE_H
#define SILENCE_H

#include <stdint.h>

struct pollfd;
struct session;

struct silence {
	struct session *watched; /* it has the request */
	struct session *spare;	 /* a closed one for the same server */

	enum { SILENCE_OFF, SILENCE_ARMED, SILENCE_PROBING } state;
	int64_t probe_at, deadline;
};

void silence_begin(struct silence *s, int64_t deadline);
/* Returns 1 if it has filled FD, else 0.  May lower *WAKE_AT. */
int silence_watch(const struct silence *s, struct pollfd *fd, int64_t *wake_at);
/* Makes the request time out if a new connection answers before it does. */
void silence_step(struct silence *s);
void silence_end(struct silence *s);

#endif
