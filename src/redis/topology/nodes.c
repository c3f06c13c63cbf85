/* SPDX-License-Identifier: MIT */
#include "redis/topology/nodes.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error/memory.h"
#include "base/text/text.h"
#include "redis/session/session_inner.h"
#include "redis/url/url.h"

void
nodes_add(struct nodes *nodes, const struct node *node)
{
	for (size_t i = 0; i < nodes->count; i++)
		if (strcmp(nodes->at[i].host, node->host) == 0 &&
		    strcmp(nodes->at[i].port, node->port) == 0)
			return;
	nodes->at = memory_grow(nodes->at, nodes->count, sizeof(*node));
	nodes->at[nodes->count++] = *node;
}

/* Of a RANGE of slots and its master's id, which all nodes spell alike. */
static uint64_t
digest(const struct reply *range)
{
	const struct reply *id = reply_at(reply_at(range, 2), 2);
	const int64_t bounds[] = { reply_integer(reply_at(range, 0), 0),
		reply_integer(reply_at(range, 1), 0) };

	return text_hash(text_hash(TEXT_HASH, (const char *)bounds, sizeof(bounds)),
	    reply_text(id), reply_length(id));
}

/* Each range of slots: its first, its last, its master, the master's replicas. */
static void
read_slots(
    const struct session *s, const struct reply *slots, struct nodes *nodes)
{
	for (size_t i = 0; i < reply_count(slots); i++) {
		const struct reply *master = reply_at(reply_at(slots, i), 2);
		struct node node;

		snprintf(node.host, sizeof(node.host), "%s",
		    locator_host(s->locator, reply_text(reply_at(master, 0))));
		snprintf(node.port, sizeof(node.port), "%d",
		    (unsigned short)reply_integer(reply_at(master, 1), 0));
		nodes_add(nodes, &node);
		nodes->slots += digest(reply_at(slots, i));
	}
	nodes->cluster = true;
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
	reply = NULL;
	q.kind = SESSION_CALL;
	q.argv = slots;
	if (result == RESULT_OK && cluster)
		result = session_call(s, &q, &reply, f);
	if (result == RESULT_OK) {
		*nodes = memory_zeroed(1, sizeof(**nodes));
		if (cluster)
			read_slots(s, reply, *nodes);
		else
			nodes_add(*nodes, &(struct node){});
	}
	reply_free(reply);
	return result;
}

void
nodes_free(struct nodes *nodes)
{
	if (nodes != nullptr)
		free(nodes->at);
	free(nodes);
}

enum result
nodes_go(struct session *s, const struct nodes *nodes, size_t n,
    struct failure *f)
{
	if (n >= nodes->count)
		return failure_as(RESULT_FAILED, f, STATUS_UNAVAILABLE,
		    "no node of the cluster has locks");

	const struct node *node = &nodes->at[n];
	const struct url *server = s->locator->server;

	if (node->port[0] == '\0' ||
	    (session_is_open(s) && strcmp(server->host, node->host) == 0 &&
		strcmp(server->port, node->port) == 0))
		return RESULT_OK;
	session_close(s);
	if (locator_redirect(s->locator, node->host, node->port, LOCATOR_MOVED))
		return RESULT_OK;
	return failure_as(RESULT_FAILED, f, STATUS_UNAVAILABLE,
	    "a node of the cluster has an invalid address: '%.60s:%s'",
	    node->host, node->port);
}
