/* SPDX-License-Identifier: MIT */
/*
 * What the front and the keeper do before they exit for lack of heap
 * (base/error/memory.h).  The first of them exits at once, and leaves the job
 * to the other.  One that has no successor kills the job first, because its
 * lease will expire.  So the code that finds and kills processes must never
 * allocate: that is run/members, run/workload/workload.c, and what they call.
 *
 * Steps of use, in the main thread: shortage_begin(); shortage_check() before
 * each wait; in a process that goes on after its loop, shortage_end().
 */
#ifndef SHORTAGE_H
#define SHORTAGE_H

struct loop;

void shortage_begin(struct loop *l);
/* Exit if another thread has found no memory.  It sends SIGCHLD, and waits. */
void shortage_check(void);
/* The job needs no supervisor any more, so any thread may exit by itself. */
void shortage_end(void);

#endif
