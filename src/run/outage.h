/* SPDX-License-Identifier: MIT */
/*
 * How long a scheduled call waits for an unreachable server if no --wait limits
 * it (rules.md: no pile of calls).
 *
 * Steps of use: begin with OUTAGE_INIT; outage_keep_waiting() after each failed
 * request; outage_end() before the command starts.
 */
#ifndef RUN_OUTAGE_H
#define RUN_OUTAGE_H

#include <stdbool.h>
#include <stdint.h>

struct failure;
struct job;

struct outage {
	int socket; /* marks this call as the one that waits; or -1 */
};

#define OUTAGE_INIT \
	{           \
		-1  \
	}

/*
 * Whether JOB goes on, after the server has failed with F for LASTED ns.
 * If not, adds the reason to F.
 */
bool outage_keep_waiting(struct outage *state, const struct job *job,
    int64_t lasted, struct failure *f);
void outage_end(struct outage *state);

#endif
