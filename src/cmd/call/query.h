/* SPDX-License-Identifier: MIT */
/*
 * What a form that acquires no lock is asked: about which locks, on which
 * server, and for whom.  Each subcommand reads its own options itself.
 */
#ifndef QUERY_H
#define QUERY_H

#include <stddef.h>
#include <stdint.h>

struct caller;
struct connection;
struct operator;
struct options;

struct query {
	const struct connection *server;
	const char *prefix; /* of the default protocol, even with another one */
	const char *const *names;
	size_t name_count;
	bool globs;	   /* a name that no lock has may be a pattern */
	const char *match; /* only locks that match this pattern; or NULL */
	const char *token; /* only clients with this token; or NULL */
	int64_t signal_ms; /* as in struct operator */
	const struct caller *caller;
	bool quiet, json;
};

/* The result points into O. */
struct query query_of(const struct options *o);
/* Make SERVER the one of Q; nobody is asked yet.  Call operator_close(). */
void query_open(struct operator* server, const struct query *q);

#endif
