/* SPDX-License-Identifier: MIT */
#include "redis/topology/nodes.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/failure.h"
#include "base/status.h"
#include "redis/session/session.h"

static bool
is_known(const struct nodes *nodes, const struct node *node)
{
	for (size_t i = 0; i < nodes->count; i++) {
		if (strcmp(nodes->at[i].host, node->host) == 0 &&
		    strcmp(nodes->at[i].port, node->port) == 0)
			return true;
	}
	return false;
}

static struct nodes *
nodes_new(size_t most, struct failure *f)
{
	struct nodes *nodes =
	    calloc(1, sizeof(*nodes) + most * sizeof(nodes->at[0]));

	if (nodes == NULL)
		failure_set(f, STATUS_OS, "out of memory");
	return nodes;
}

/* Each range of slots: its first, its last, its master, the master's replicas. */
static struct nodes *
read_slots(const struct session *s, const struct reply *slots,
    struct failure *f)
{
	size_t ranges = reply_count(slots);
	struct nodes *nodes = nodes_new(ranges + 1, f);

	for (size_t i = 0; i < ranges && nodes != NULL; i++) {
		const struct reply *master = reply_at(reply_at(slots, i), 2);
		struct node *node = &nodes->at[nodes->count];

		snprintf(node->host, sizeof(node->host), "%s",
		    session_host(s, reply_text(reply_at(master, 0))));
		snprintf(node->port, sizeof(node->port), "%d",
		    (unsigned short)reply_integer(reply_at(master, 1), 0));
		nodes->count += !is_known(nodes, node);
	}
	return nodes;
}

enum result
nodes_find(struct session *s, int64_t deadline, struct nodes **nodes,
    struct failure *f)
{
	static const char *const hello[] = { "HELLO", "2" };
	static const char *const slots[] = { "CLUSTER", "SLOTS" };
	struct session_request q = { .kind = SESSION_ASK, .argc = 2,
		.argv = hello, .deadline = deadline };
	struct reply *reply;
	enum result result = session_call(s, &q, &reply, f);
	bool cluster = strcmp(reply_hello(reply, "mode"), "cluster") == 0;

	reply_free(reply);
	if (result != RESULT_OK)
		return result;
	if (!cluster) {
		*nodes = nodes_new(1, f);
		if (*nodes != NULL)
			(*nodes)->count = 1;
		return *nodes != NULL ? RESULT_OK : RESULT_FAILED;
	}
	q.kind = SESSION_CALL;
	q.argv = slots;
	result = session_call(s, &q, &reply, f);
	if (result == RESULT_OK) {
		*nodes = read_slots(s, reply, f);
		result = *nodes != NULL ? RESULT_OK : RESULT_FAILED;
	}
	reply_free(reply);
	return result;
}

void
nodes_free(struct nodes *nodes)
{
	free(nodes);
}

enum result
nodes_go(struct session *s, const struct nodes *nodes, size_t n,
    struct failure *f)
{
	const struct node *node = &nodes->at[n];

	if (n >= nodes->count) {
		failure_set(f, STATUS_UNAVAILABLE, "no node of the cluster has "
						   "locks");
		return RESULT_FAILED;
	}
	if (node->port[0] == '\0' ||
	    session_redirect(s, node->host, node->port))
		return RESULT_OK;
	failure_set(f, STATUS_UNAVAILABLE, "a node of the cluster has an "
					   "invalid address: '%.60s:%s'",
	    node->host, node->port);
	return RESULT_FAILED;
}
