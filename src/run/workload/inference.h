/* SPDX-License-Identifier: MIT */
/*
 * Whether a script was interrupted, if its status is unknown (observer.h).  It
 * was if its process group has got a stop signal.  And a script that ends by
 * itself leaves only background processes, so it was also interrupted if one of
 * these survives it:
 *
 *   - A step of the last sample: a child that it waited for, or whose output it
 *     read, as in $(step) or <(step).  The steps of a step count too.
 *   - A process that is younger than that sample, and has no sign of "&".
 *
 * "a & b & wait $a" looks like waiting for b.  So a background step proves
 * nothing once another child of its parent has ended.
 *
 * Steps of use: inference_sample() on a zeroed struct, and again from time to
 * time; inference_is_interrupted() after the end.
 */
#ifndef INFERENCE_H
#define INFERENCE_H

#include <stdbool.h>
#include <stdint.h>

#include "run/workload/moment.h"
#include "run/workload/traits.h"
#include "run/workload/tree.h"

#define INFERENCE_CHILDREN 128

struct workload;

struct inference {
	struct moment sampled;
	struct traits main;
	size_t count;
	/* The children of the main process and of its steps. */
	struct inference_child {
		struct tree_process process;
		bool step;
		/* Who started it, or a step above it, with "&"; or 0. */
		pid_t waiter;
	} children[INFERENCE_CHILDREN];
};

void inference_sample(struct inference *in, const struct workload *w);
/* GROUP_SIGNALS are SIGNAL_BITs.  This may examine all of /proc. */
bool inference_is_interrupted(const struct inference *in,
    const struct workload *w, uint64_t group_signals);

#endif
