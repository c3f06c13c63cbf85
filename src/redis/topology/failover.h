/* SPDX-License-Identifier: MIT */
/* What an automatic failover, and a partition before it, mean for a lease. */
#ifndef FAILOVER_H
#define FAILOVER_H

#include <stdint.h>

struct session;

struct failover {
	int64_t outage_ms;   /* at most; 0: no automatic failover is known */
	int64_t cut_off_ms;  /* for which an isolated master still renews */
	const char *setting; /* of the servers, that it follows from ... */
	int64_t setting_ms;  /* ... and its value */
	bool assumed;	     /* the value is not readable: it is the default */
};

/*
 * What the requests of S so far reveal.  In a cluster this takes one request,
 * which is waited for until DEADLINE.
 */
struct failover failover_estimate(struct session *s, int64_t deadline);
/* The same, if the caller knows that the server is a node of a cluster. */
struct failover failover_of_cluster(struct session *s, int64_t deadline);

#endif
