/* SPDX-License-Identifier: MIT */
/*
 * The relay of --keep-output: a process that copies the command's output from
 * pipes to the caller's stdout and stderr, and remembers its tail
 * (design.md: the relay).  It has its own session and is not netflock's child,
 * and lives for as long as a daemon has those pipes.
 *
 * Steps of use: relay_start(), before this process becomes a subreaper;
 * relay_close_streams() in each process that has passed them on to a child;
 * relay_tail() in whichever process releases the lock; relay_finish().
 */
#ifndef RELAY_H
#define RELAY_H

#include <stddef.h>
#include <stdint.h>

#include "base/error/limits.h"

struct lock;
struct lock_run;
struct signals;

/*
 * Keep SIZE bytes for the job of LOCK.  STREAMS become the command's stdout and
 * stderr.  If they hold a descriptor, the relay takes it over, and writes there
 * instead.  Returns a socket for the functions below, or -1 (errno).
 */
int relay_start(struct lock *lock, size_t size, int streams[static 2]);
/* Close our copies, so that the relay sees the job's last close.  -1: none. */
void relay_close_streams(const int streams[static 2]);
/*
 * Put the last bytes that the command has written into DST and RUN, even if the
 * caller reads none.  RUN stays as it is if RELAY is -1, or has not answered by
 * UNTIL.  Returns whether output was lost, as on a full disk.
 */
bool relay_tail(int relay, char dst[static LIMIT_OUTPUT], struct lock_run *run,
    int64_t until);
/* Wait until the output so far is passed on, a fatal signal comes, or UNTIL. */
void relay_finish(int relay, struct signals *signals, int64_t until);

#endif
