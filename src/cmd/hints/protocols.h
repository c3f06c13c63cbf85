/* SPDX-License-Identifier: MIT */
/*
 * The lock that a name has under another --protocol, or whose key was typed for
 * its name.
 */
#ifndef PROTOCOLS_H
#define PROTOCOLS_H

struct operator;
struct query;

struct protocols_found {
	bool has_lock;
	bool cannot_list; /* the server would deny operator_list() */
};

/*
 * Print the call that shows each such lock of NAME.  What the user may not read
 * is left out, and a failure is not reported.
 */
struct protocols_found protocols_suggest(
    struct operator* server, const struct query *q, const char *name);
/* Queue its requests, as operator_queue_inspect() does. */
void protocols_queue(
    struct operator* server, const struct query *q, const char *name);

#endif
