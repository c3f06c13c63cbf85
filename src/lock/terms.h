/* SPDX-License-Identifier: MIT */
/*
 * The terms of a lease: when it ends for its holder, at D, and what must have
 * happened by then.  Durations are nanoseconds.  src/rules.md says why:
 *
 *     D = sent + ttl - (ttl/100 + 2 ms)      "sent": before the first byte
 *     TERM at D - kill_after - slack, KILL at D - slack
 *
 * Steps of use: terms_init() once from the options; terms_lease_end() for every
 * reply; terms_may_start() before the command is started.  expiry.h goes on.
 */
#ifndef TERMS_H
#define TERMS_H

#include "base/time/deadline.h"

struct terms {
	int64_t ttl;
	int64_t drift;	    /* ttl/100 + 2 ms */
	int64_t slack;	    /* max(50 ms, ttl/100) */
	int64_t kill_after; /* between TERM and KILL */
	int64_t io;	    /* one request and its reply */
	int64_t renew;	    /* ttl/10 within 3 to 10 s; ttl/3 at most */
};

/*
 * Fill T from milliseconds; kill_after_ms and io_ms are -1 for their defaults
 * (min(5 s, ttl/6) and min(2 s, ttl/10)).
 */
void terms_init(
    struct terms *t, int64_t ttl_ms, int64_t kill_after_ms, int64_t io_ms);
/* Whether renew + io + kill_after + 2 slack + drift < ttl and ttl > 1 s. */
bool terms_fit(const struct terms *t);
/* What is left for stopping if a renewal fails only when its time is up. */
int64_t terms_spare(const struct terms *t);
/* The smallest ttl in ms that fits these kill_after and io (-1: defaults). */
int64_t terms_smallest_ttl_ms(int64_t kill_after_ms, int64_t io_ms);

/*
 * The longest outage of the server that a holder survives, even if it begins
 * just before a renewal.
 */
int64_t terms_outage(const struct terms *t);
/*
 * Lengthen the ttl, in whole seconds and to 5 minutes at most, until a holder
 * survives OUTAGE_MS.  Returns whether T has changed.
 */
bool terms_cover(struct terms *t, int64_t outage_ms);

/* D of a lease whose request was sent at SENT. */
int64_t terms_lease_end(const struct terms *t, int64_t sent);
/* When TERM is due, as far as the terms alone tell. */
int64_t terms_term_at(const struct terms *t, int64_t lease_end);
/* Whether a command may still be started under this lease. */
bool terms_may_start(const struct terms *t, int64_t lease_end, int64_t now);

#endif
