/* SPDX-License-Identifier: MIT */
/*
 * The search for a sequence of moves that breaks a rule.  After each sequence,
 * the job runs on for longer than a lease, and is then played to its end.
 *
 * Both functions are deterministic, and return the number of sequences played.
 * If one breaks a rule, they print it and return -1.
 */
#ifndef SIMULATED_SEARCH_H
#define SIMULATED_SEARCH_H

#include "move.h"

/*
 * Play every order of up to DEPTH of the first MOVES moves, from START and
 * again with a running job.  If it has a detached process, also just after the
 * end of its main process, and a second later.
 */
long search_all(const struct simulation *start, int moves, int depth);
/* Play COUNT longer sequences, chosen by a generator with a fixed seed. */
long search_sample(const struct simulation *start, int count);

#endif
