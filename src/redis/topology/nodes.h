/* SPDX-License-Identifier: MIT */
/*
 * All servers that have locks: of a cluster its masters, which have some of them
 * each; else the one that we talk to.
 */
#ifndef NODES_H
#define NODES_H

#include <stddef.h>
#include <stdint.h>

#include "base/error/result.h"

struct failure;
struct session;

struct node {
	char host[256], port[6]; /* "": wherever the session goes anyway */
};

struct nodes {
	bool cluster;
	uint64_t slots; /* a digest of which master has which */
	size_t count;
	struct node *at;
};

/*
 * Ask S, once, until DEADLINE; after a failure close S.  nodes_free(*NODES) if it
 * was OK.
 */
enum result nodes_find(struct session *s, int64_t deadline,
    struct nodes **nodes, struct failure *f);
/* Add NODE unless it is known. */
void nodes_add(struct nodes *nodes, const struct node *node);
void nodes_free(struct nodes *nodes);
/* S asks the Nth of them from now on. */
enum result nodes_go(struct session *s, const struct nodes *nodes, size_t n,
    struct failure *f);

#endif
