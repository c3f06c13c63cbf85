/* SPDX-License-Identifier: MIT */
/*
 * After "daemon & exec netflock" in a shell, or "netflock ... > >(logger)" in
 * bash, netflock has children that have nothing to do with the command.  They
 * must not be killed with it, and none of its processes be taken for one of
 * them.  So the front is then another process, without children, and the one
 * that the caller knows stands in for it.
 */
#ifndef STAND_IN_H
#define STAND_IN_H

#include <signal.h>

/* From the front: the command runs; only we can tell the service manager. */
#define STAND_IN_READY SIGURG

struct job;

/*
 * JOB's lock is held.  Returns 0 in the process that is to be the front: this
 * one if it has no children, else a new one.  Then this one passes signals on
 * to it, ends as it does, and never returns.  -1 (errno): it cannot be made.
 */
int stand_in(struct job *job);

#endif
