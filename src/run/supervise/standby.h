/* SPDX-License-Identifier: MIT */
/*
 * A keeper that the front has preempted stands by (design.md: a hung keeper).
 * Wherever its main thread is, a signal handler makes it wait.  It continues
 * its own plan if the front dies, or is overdue in its turn.  SIGSTOP has no
 * such end, so a keeper that was only slow would be lost to the job.
 */
#ifndef STANDBY_H
#define STANDBY_H

#include <sys/types.h>

struct loop;
struct page;

/*
 * In the keeper with the loop L, after the command has started, because that
 * must inherit the caller's dispositions.  An earlier request takes effect now.
 */
void standby_prepare(const struct loop *l);
/* In the front. */
void standby_request(struct page *page, pid_t keeper);

#endif
