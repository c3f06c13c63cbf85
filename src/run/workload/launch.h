/* SPDX-License-Identifier: MIT */
/*
 * The command of flock(1), started as util-linux starts it: as a child of the
 * caller's process that inherits the descriptor, or by exec.  The keeper has no
 * part in that, and the environment is not changed.
 *
 * Steps of use: launch_prepare(); start the keeper, which must know the pid;
 * launch_run().  If the caller exits instead, the command is never started.
 */
#ifndef LAUNCH_H
#define LAUNCH_H

#include <stdbool.h>
#include <sys/types.h>

struct command;
struct failure;

struct launch {
	const struct command *command;
	bool no_fork;
	int close_fd; /* not for the command; or -1 */
	pid_t pid;    /* of the command; with no_fork, the caller's own */
	int start;    /* a byte on this socket starts the child */
};

/* The caller fills the first three.  Returns 0, or -1 with F set. */
int launch_prepare(struct launch *l, struct failure *f);
/*
 * Restore the caller's signals, start the command, and return its wait status.
 * With no_fork it does not return.
 */
int launch_run(const struct launch *l);

#endif
