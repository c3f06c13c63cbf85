/* SPDX-License-Identifier: MIT */
/*
 * The nodes of a cluster that a session has failed to reach.  Redirects show
 * which keys they have, so this needs no permission for CLUSTER SLOTS.
 *
 * NODES begins empty, and gets "HOST:PORT" for each.
 */
#ifndef UNREACHABLE_H
#define UNREACHABLE_H

struct reply;
struct session;
struct strings;

/* Add the node of the latest request.  False if it is known. */
bool unreachable_add(struct strings *nodes, const struct session *s);
/* Whether REPLY, which S has just received, redirects to one of NODES. */
bool unreachable_is_target(const struct strings *nodes, const struct session *s,
    const struct reply *reply);

#endif
