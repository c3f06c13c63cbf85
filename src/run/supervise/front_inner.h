/* SPDX-License-Identifier: MIT */
/*
 * What the files of the front share.  front.c watches the keeper and stands for
 * the command before the caller; front_lock.c does the keeper's work with the
 * lock where that cannot.
 */
#ifndef FRONT_INNER_H
#define FRONT_INNER_H

#include <signal.h>

#include "run/supervise/front.h"
#include "run/supervise/keeper.h"

struct front {
	struct job *job;
	struct keeper_page *page;
	sigset_t early;	/* what the terminal sent before there was a keeper */
	pid_t keeper;
	int64_t born;	/* when it was forked */
	int replaced;	/* how many keepers have died */
	int stops;	/* how often it was found stopped */
	bool overdue;	/* we killed it: stopped, or past the deadline */
	int64_t ending; /* since when it was killed, or closed its end; or 0 */
	bool gone;	/* it has been reaped */
	int channel;
	bool closed;	/* its end of the channel */
	bool blocked;	/* stderr takes nothing, and the keeper has a message */
	pid_t deputy;	/* renews while exec hangs; 0: none, -1: impossible */
	bool idle;	/* it found the lock lost, and nothing had started */
};

/*
 * exec can hang in a file system that does not answer, and the keeper, which
 * waits for it in the kernel, hangs with it.  Then another process renews the
 * lock until the command runs.  It ends then, with its parent, or when the lock
 * is lost: the page says so, and why.  Returns its pid, or -1.
 */
pid_t front_fork_deputy(const struct front *front);

/*
 * The keeper is dead.  Unless it did so itself, kill what runs under the lock
 * and give the lock back.  What is left to be said goes to UNSAID, else its
 * status is 0.
 */
void front_settle(struct front *front, struct front_result *result,
    struct failure *unsaid);

#endif
