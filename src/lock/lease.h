/* SPDX-License-Identifier: MIT */
/*
 * How long a request's lease is: for its holder, who counts terms.ttl, and on
 * the server, which keeps it longer (rules.md: a margin).
 */
#ifndef LEASE_H
#define LEASE_H

#include <stdint.h>

struct failover;
struct lock_request;

/* How much a server's clock may advance while MS pass. */
int64_t lease_with_slew_ms(int64_t ms);
/* The time to live that the server gets. */
int64_t lease_server_ms(const struct lock_request *want);

/* rules.md: a scheduled job outlasts a reboot.  WANT has no aliases yet. */
void lease_cover_schedule(struct lock_request *want);
/*
 * rules.md: a default lease covers a failover.  Returns whether the server must
 * be told, because lease_server_ms() has changed.
 */
bool lease_cover_failover(
    struct lock_request *want, const struct failover *failover);

#endif
