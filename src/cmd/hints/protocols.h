/* SPDX-License-Identifier: MIT */
/*
 * The lock that a name has under another --protocol, or whose key was typed for
 * its name.  portalocker has no keys, so its locks are not found.
 */
#ifndef PROTOCOLS_H
#define PROTOCOLS_H

struct operator;
struct query;

/*
 * Print the call that shows each such lock of NAME, and return how many there
 * are.  One MGET reads the keys, unless a cluster or an ACL refuses that.  A
 * failure is not reported.
 */
int protocols_suggest(
    struct operator* server, const struct query *q, const char *name);

#endif
