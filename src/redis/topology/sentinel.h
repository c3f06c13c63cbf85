/* SPDX-License-Identifier: MIT */
/*
 * What one Sentinel reports about a master.
 *
 * SENTINEL MASTER is the only command that shows a failover before it ends.
 * But its address stays the old one until all replicas follow the new master,
 * which can take minutes.  SENTINEL GET-MASTER-ADDR-BY-NAME has the new address
 * from the promotion on, and may be all that a restricted user can call.
 */
#ifndef SENTINEL_H
#define SENTINEL_H

#include <stdint.h>

struct reply;

enum sentinel_failover {
	SENTINEL_STABLE,
	SENTINEL_PROMOTING, /* a replica may be the master already */
	SENTINEL_PROMOTED   /* the address is outdated: ask for the new one */
};

struct sentinel_view {
	enum sentinel_failover failover;
	int64_t epoch;	       /* rises with each failover; -1: unknown */
	int64_t down_after_ms; /* -1: unknown */
	int64_t age_ms;	  /* the master has been one for at least this long */
	int64_t replicas; /* that it could promote; -1: unknown */
};

#define SENTINEL_UNKNOWN         \
	((struct sentinel_view){ \
	    .epoch = -1, .down_after_ms = -1, .replicas = -1 })

/* Read the reply to SENTINEL MASTER.  An error gives SENTINEL_UNKNOWN. */
struct sentinel_view sentinel_read(const struct reply *reply);
/*
 * The address in the reply to either command; the strings are REPLY's.  False
 * if it has none.
 */
bool sentinel_address(
    const struct reply *reply, const char **host, const char **port);

#endif
