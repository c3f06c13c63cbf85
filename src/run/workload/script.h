/* SPDX-License-Identifier: MIT */
/*
 * A script that runs already, and for which "acquire --pid" keeps a lock.
 *
 * It has nothing to do with our processes.  What it has started does not become
 * our child when its parent ends.  So whoever was found below it once is
 * remembered, in memory that all of ours share, and the others are found by
 * their lineage (lineage.h).
 *
 * The script counts on the lock once it has been told its token.  Whoever does
 * that (background.c) has one end of a LINK, the keeper and the front have the
 * other: the keeper sends a struct failure when the lock is kept (status 0) or
 * cannot be; then one byte comes back when the script has its token.
 */
#ifndef SCRIPT_H
#define SCRIPT_H

#include <sys/types.h>

struct failure;
struct workload;
struct workload_kind;

extern const struct workload_kind script_kind;

/*
 * Make W the script whose process is PID.  Its exit status stays unknown.
 * Returns 0, or -1 with F set (64: there is no such process, or it is to be
 * SIGNALLED and may not).
 */
int script_find(struct workload *w, pid_t pid, bool signalled,
    struct failure *f);

/* The lock is held: what the script starts from now on can always be found. */
void script_tag(struct workload *w);

/*
 * 1: the script has its token.  0: it never will, since whoever was to tell it
 * is gone.  -1: not known yet.  The answer can be asked for again, by another
 * keeper if this one is killed.
 */
int script_told(int link);

#endif
