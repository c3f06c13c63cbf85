/* SPDX-License-Identifier: MIT */
/*
 * The command of flock(1), started as util-linux starts it: as a child of the
 * caller's process that inherits the descriptor, or by exec.  The keeper has no
 * part in that, and the environment is not changed.
 *
 * Steps of use: start the keeper; launch_start(); launch_wait().
 */
#ifndef LAUNCH_H
#define LAUNCH_H

#include <sys/types.h>

struct command;

struct launch {
	const struct command *command;
	bool no_fork;
	int close_fd; /* not for the command; or -1 */
	/*
	 * Called in the command's process just before exec, so it must be
	 * async-signal-safe.  It returns 0, or an errno that cancels the start.
	 */
	int (*ready)(void *arg);
	void *arg;
	pid_t pid; /* set by launch_start() */
};

/*
 * Restore the caller's signals, and start the command.  Returns the errno of
 * fork or of ready(), or 0.  A failure of exec is printed, and ends the child
 * or, with no_fork, the caller.
 */
int launch_start(struct launch *l);
/* Returns the wait status of the child. */
int launch_wait(const struct launch *l);

#endif
