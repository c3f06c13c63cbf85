/* SPDX-License-Identifier: MIT */
/*
 * What /proc shows of a script and its steps, for inference.h.
 *
 * Steps of use: sample_take() on a zeroed struct, and again from time to time;
 * sample_shows_interruption() after the script's end.
 */
#ifndef SAMPLE_H
#define SAMPLE_H

#include "run/verdict/inference.h"
#include "run/verdict/lineage.h"
#include "run/verdict/tree.h"

#define SAMPLE_CHILDREN 128

struct sample_script {
	const struct tree_process *process;
	const struct lineage *lineage;
	int input; /* from traits_keep_input() */
};

struct sample {
	struct moment taken;
	struct traits main;
	size_t count;
	struct inference_child children[SAMPLE_CHILDREN];
	struct tree_process processes[SAMPLE_CHILDREN]; /* in the same order */
};

void sample_take(struct sample *s, struct sample_script script);
/* GROUP_SIGNALS are SIGNAL_BITs.  This may examine all of /proc. */
bool sample_shows_interruption(
    struct sample *s, struct sample_script script, uint64_t group_signals);

#endif
