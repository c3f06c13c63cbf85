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

/*
 * Lengthen the default lease of a scheduled job, so that it survives a reboot
 * of the server.  Nobody needs its lock before the next due time, except for a
 * retry or under another name.  WANT has no aliases yet.
 */
void lease_cover_schedule(struct lock_request *want);
/*
 * Lengthen a default lease before the command starts, because the default
 * failover of Sentinels or a cluster outlasts 30 s.  Returns whether the server
 * must be told, because lease_server_ms() has changed.
 */
bool lease_cover_failover(
    struct lock_request *want, const struct failover *failover);

#endif
