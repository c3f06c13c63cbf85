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
 * These are pure decisions.  sample.h has their facts, and asks starter.h which
 * children are steps.
 */
#ifndef INFERENCE_H
#define INFERENCE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "run/members/traits.h"

/* netflock was a foreground command of the script, so it is the reference. */
struct inference_process {
	struct traits traits;
	uint64_t newly_ignored; /* SIGNAL_BITs that netflock does not ignore */
	enum traits_input input;
	int nicer;
	bool bash_or_zsh;
	bool waits;	 /* for a child */
	bool reads_pipe; /* as its standard input */
	bool null_input; /* the script's own input is /dev/null */
};

/* A child of the script, or of one of its steps. */
struct inference_child {
	pid_t parent;
	pid_t waiter; /* who started it, or a step above it, with "&"; or 0 */
	bool step;
	bool alive; /* after the script's end */
};

/* Whether one of SIGNALS to its process group can have stopped SCRIPT. */
bool inference_can_stop(const struct traits *script, uint64_t signals);
bool inference_has_background_sign(const struct inference_process *p);
bool inference_has_live_step(
    const struct inference_child *children, size_t count);
/* Whether P, an orphan, looks like a foreground command of SCRIPT. */
bool inference_is_foreground(
    const struct traits *script, const struct inference_process *p);

#endif
