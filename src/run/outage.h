/* SPDX-License-Identifier: MIT */
/*
 * How long a scheduled job waits for an unreachable server.
 *
 * A call or a pass outlasts a short outage, because the next one may be for
 * another due time, and an error would be mailed from each host.  But cron
 * keeps starting calls during a long outage, and one on each host is enough to
 * run the job afterwards.  So a call gives up when the next due time has come,
 * or if another call on its host waits for the same due time.
 *
 * Steps of use: outage_retry_ms() gives the limit.  To end the wait earlier,
 * begin with OUTAGE_INIT; outage_keep_waiting() after each failed request;
 * outage_end() before the command starts.
 */
#ifndef RUN_OUTAGE_H
#define RUN_OUTAGE_H

#include <stdint.h>

struct failure;
struct job;

struct outage_facts {
	int64_t left_ms; /* until it is too late for the job; may be negative */
	bool loop;
	bool on_terminal;
	bool sets_timeout; /* the user has chosen the connect timeout */
};

/* For how long attempts go on, or 0.  Pure. */
int64_t outage_retry_ms(const struct outage_facts *f);

struct outage {
	int socket; /* marks this call as the one that waits; or -1 */
};

#define OUTAGE_INIT { -1 }

/*
 * Whether JOB goes on, after the server has failed with F for LASTED ns.
 * If not, adds the reason to F.
 */
bool outage_keep_waiting(struct outage *state, const struct job *job,
    int64_t lasted, struct failure *f);
void outage_end(struct outage *state);

#endif
