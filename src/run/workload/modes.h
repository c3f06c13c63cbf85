/* SPDX-License-Identifier: MIT */
/*
 * The modes of the caller's terminal.  A command that is stopped may leave them
 * raw, and a shell keeps them unless its own child has died of a signal
 * (design.md: terminal modes).  For a background job, the caller's shell takes
 * the terminal back first, and dash and zsh then restore nothing.
 *
 * Steps of use: modes_save() before the command starts; modes_restore() when it
 * has ended, but not by itself.  No call blocks, or raises SIGTTOU.
 */
#ifndef MODES_H
#define MODES_H

#include <termios.h>

struct modes {
	int fd;	    /* the terminal; -1: none, or other programs may use it */
	bool known; /* "saved" is what the caller's shell had set */
	struct termios saved;
};

void modes_save(struct modes *m);
/* Whether the job reads single keys now, as a full-screen program does. */
bool modes_are_raw(const struct modes *m);
/* This does nothing while another job has the terminal. */
void modes_restore(const struct modes *m);

#endif
