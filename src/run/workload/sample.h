/* SPDX-License-Identifier: MIT */
/*
 * What /proc shows of a script and its steps, for inference.h.
 *
 * Steps of use: sample_take() on a zeroed struct, and again from time to time;
 * sample_shows_interruption() after the script's end.
 */
#ifndef SAMPLE_H
#define SAMPLE_H

#include "run/workload/inference.h"
#include "run/workload/moment.h"
#include "run/workload/tree.h"

#define SAMPLE_CHILDREN 128

struct workload;

struct sample {
	struct moment taken;
	struct traits main;
	size_t count;
	struct inference_child children[SAMPLE_CHILDREN];
	struct tree_process processes[SAMPLE_CHILDREN]; /* in the same order */
};

void sample_take(struct sample *s, const struct workload *w);
/* GROUP_SIGNALS are SIGNAL_BITs.  This may examine all of /proc. */
bool sample_shows_interruption(
    struct sample *s, const struct workload *w, uint64_t group_signals);

#endif
