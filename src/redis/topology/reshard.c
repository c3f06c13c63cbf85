/* SPDX-License-Identifier: MIT */
#include "redis/topology/reshard.h"

#include <stdio.h>
#include <string.h>

#include "base/error/limits.h"
#include "base/text/number.h"
#include "base/text/span.h"
#include "redis/session/session_inner.h"
#include "redis/topology/nodes.h"

/* The words in a line of CLUSTER NODES. */
enum { ID, ADDRESS, EPOCH = 6, FIRST_SLOTS = 8, WORDS };

/* Whether TEXT has WORD, with BEFORE in front of it. */
static bool
mentions(const char *text, const char *before, struct span word)
{
	char wanted[300];

	snprintf(wanted, sizeof(wanted), "%s%.*s", before, SPAN_ARGS(word));
	return strstr(text, wanted) != NULL;
}

/* ADDRESS is "IP:PORT@BUS[,HOSTNAME[,...]]". */
static struct node
parse_address(struct span address, bool by_name)
{
	struct span rest, port, name;
	struct span ip =
	    span_before_last(span_until(address, "@", &rest), ':', &port);
	struct node node;

	(void)span_until(rest, ",", &rest);
	name = span_until(span_from(rest, 1), ",", &rest);
	if (!by_name || name.len == 0)
		name = ip;
	snprintf(node.host, sizeof(node.host), "%.*s", SPAN_ARGS(name));
	snprintf(node.port, sizeof(node.port), "%.*s", SPAN_ARGS(port));
	return node;
}

/* Read the reply TEXT, in which a migration is "[SLOT->-ID]". */
static void
read_nodes(struct reshard *r, const char *text, struct nodes *nodes)
{
	/* Reach a new master as CLUSTER SLOTS names the others. */
	bool by_name = mentions(
	    text, ",", span_of(nodes->count > 0 ? nodes->at[0].host : ""));
	bool migrating = strstr(text, "->-") != NULL;

	r->migrating |= migrating;
	for (struct span left = span_of(text); left.len > 0;
	    left = span_from(left, 1)) {
		struct span line = span_until(left, "\n", &left), words[WORDS];
		struct node node;
		int64_t epoch;

		for (size_t i = 0; i < WORDS; i++)
			words[i] = span_take_word(&line);
		epoch = number_parse(
		    words[EPOCH].at, words[EPOCH].len, LIMIT_NUMBER);
		r->epoch = epoch > r->epoch ? epoch : r->epoch;
		/* CLUSTER SLOTS omits a master until it has a whole slot. */
		if (!migrating || epoch < 0 || words[FIRST_SLOTS].len > 0 ||
		    !mentions(text, "->-", words[ID]))
			continue;
		node = parse_address(words[ADDRESS], by_name);
		nodes_add(nodes, &node);
	}
}

/* Take over FOUND, and add it to *NODES. */
static void
merge(struct reshard *r, struct nodes *found, struct nodes **nodes)
{
	r->slot_changes += *nodes != NULL && found->slots != r->slots;
	r->slots = found->slots;
	if (*nodes == NULL) {
		*nodes = found;
		return;
	}
	for (size_t i = 0; i < found->count; i++)
		nodes_add(*nodes, &found->at[i]);
	nodes_free(found);
}

static enum result
ask_nodes(struct session *s, int64_t deadline, struct reply **reply,
    struct failure *f)
{
	static const char *const argv[] = { "CLUSTER", "NODES" };
	const struct session_request q = { .kind = SESSION_ASK,
		.argc = 2,
		.argv = argv,
		.deadline = deadline };

	return session_call(s, &q, reply, f);
}

enum result
reshard_observe(struct reshard *r, struct session *s, int64_t deadline,
    struct nodes **nodes, struct failure *f)
{
	bool first = *nodes == NULL;
	struct reply *reply = NULL;
	struct nodes *found = NULL;
	enum result result = RESULT_OK;

	/* In this order, a migration that ends in between is in both replies.
	 */
	if (!first && !r->blind)
		result = ask_nodes(s, deadline, &reply, f);
	if (result == RESULT_OK)
		result = nodes_find(s, deadline, &found, f);
	if (result == RESULT_OK && first && found->cluster)
		result = ask_nodes(s, deadline, &reply, f);
	if (result == RESULT_OK) {
		merge(r, found, nodes);
		read_nodes(r, reply_text(reply), *nodes);
		r->blind |= reply_kind(reply) == REPLY_ERROR;
	} else {
		nodes_free(found);
	}
	if (first)
		r->first_epoch = r->epoch;
	reply_free(reply);
	return result;
}

int64_t
reshard_passes(const struct reshard *r)
{
	if (r->blind)
		return 2 + r->slot_changes;
	return 1 + r->migrating + (r->slot_changes > 0) + r->epoch -
	       r->first_epoch;
}
