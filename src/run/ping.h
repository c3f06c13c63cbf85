/* SPDX-License-Identifier: MIT */
/*
 * A background keeper releases its lock shortly after the workload has ended.
 * A client on the same host that will not wait pings these keepers first, so
 * that it does not find the lock busy in between (rules.md: ping before -n).
 *
 * A ping is a connection to an abstract Unix socket, and carries no data.  The
 * keeper closes it at once if the workload still runs, otherwise after the
 * release.  The address consists of a hash of the lock's name and the lowest
 * free index, because several keepers can share a lock.
 */
#ifndef PING_H
#define PING_H

#include <stdbool.h>
#include <stdint.h>

/*
 * Returns a socket that is readable while a ping is pending, or -1.  Closing it
 * answers all pings.
 */
int ping_listen(const char *name);
/* Answer the oldest ping.  Returns false if LISTENER must be closed instead. */
bool ping_answer(int listener);

/*
 * Ping the keepers of NAME, and wait for their answers until the instant UNTIL,
 * or until INTERRUPT_FD (-1: none) is readable.
 */
void ping_keepers(const char *name, int64_t until, int interrupt_fd);

#endif
