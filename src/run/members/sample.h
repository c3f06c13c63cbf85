/* SPDX-License-Identifier: MIT */
/*
 * The last known steps of a script, and the other facts for inference.h.
 *
 * Steps of use: set the first members of a zeroed struct; sample_take() from
 * time to time; sample_shows_interruption() after the script's end.
 */
#ifndef SAMPLE_H
#define SAMPLE_H

#include "run/members/inference.h"
#include "run/members/lineage.h"
#include "run/members/reader.h"

#define SAMPLE_CHILDREN 128

struct sample {
	const struct tree_process *script;
	const struct lineage *lineage;
	struct reader reader;
	struct sample_steps {
		struct moment taken;
		struct traits main;
		size_t count;
		struct inference_child children[SAMPLE_CHILDREN];
		struct tree_process processes[SAMPLE_CHILDREN]; /* the same */
	} last;
};

void sample_take(struct sample *s);
/* GROUP_SIGNALS are SIGNAL_BITs.  This may examine all of /proc. */
bool sample_shows_interruption(struct sample *s, uint64_t group_signals);

#endif
