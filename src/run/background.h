/* SPDX-License-Identifier: MIT */
/*
 * A lock that is kept while a script lives.  The process that the script has
 * started, and waits for, ends at once.  It leaves a front and a keeper in the
 * background, with a session of their own, none of the script's descriptors,
 * and "/" as their directory.  They end with the lock.
 *
 * Steps of use: the lock of a job whose workload is a script is held;
 * background_start(); tell the script its token; background_confirm(), or
 * background_cancel() if it could not be told.  If we die before that, the lock
 * is given back, too.
 *
 * The holders of a descriptor take the place of the script in the same way.  If
 * the job is attended, the front prints to the caller's stderr until the caller
 * has ended, and the caller ends with background_finish().
 */
#ifndef BACKGROUND_H
#define BACKGROUND_H

struct failure;
struct job;

/*
 * Returns 0 once the lock is kept; JOB's connections are not ours any more.
 * -1 with F set, or JOB->ended_by by a signal: nobody keeps it, and it has
 * been given back.
 */
int background_start(struct job *job, struct failure *f);
/* Returns 0, or -1: it was lost meanwhile, and nobody keeps it. */
int background_confirm(struct job *job);
/*
 * The caller has closed the descriptor.  Wait for the release if that was the
 * last copy, or if the job is being stopped.  Returns -1 if the lock was lost.
 */
int background_finish(struct job *job);
/* The lock is given back. */
void background_cancel(struct job *job);

#endif
