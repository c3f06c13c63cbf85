/* SPDX-License-Identifier: MIT */
#include "lock/key/key_peek.h"

#include <string.h>

#include "lock/walk.h"
#include "redis/url/url.h"

/* Those of the default user, or of the protocol's users in security.md. */
static const char *
presumed_commands(const struct operator *server)
{
	if (session_effective_login(server->session).user == NULL)
		return "GETRANGE PUBSUB";
	return server->backend->kind != NULL ? "GETRANGE" : "PUBSUB";
}

/* The caller frees the reply, which is NULL after a failure. */
static struct reply *
call(struct operator *server, const char *name, size_t nkeys, const char **argv,
    size_t argc)
{
	struct session_request request = { .script = &script_key_peek,
		.nkeys = nkeys,
		.argc = argc,
		.argv = argv };
	struct failure ignored;
	struct reply *reply;

	server->deadline = deadline_now() + server->io_ns;
	(void)pipeline_call(server, name, &request, &reply, &ignored);
	return reply;
}

static struct reply *
ask_all(struct operator *server, const char *name,
    const char *const keys[static KEY_PEEK_KEYS])
{
	const char *argv[] = { presumed_commands(server), name, keys[0],
		keys[1], keys[2] };

	return call(server, name, 0, argv, sizeof(argv) / sizeof(*argv));
}

/* A declared key reaches the node that has it. */
static struct reply *
ask_node(struct operator *server, const char *name, const char *key)
{
	const char *argv[] = { key, presumed_commands(server), "", key };

	return call(server, name, 1, argv, sizeof(argv) / sizeof(*argv));
}

static void
read_value(const struct reply *value, struct key_peek_value *out)
{
	out->len = reply_length(value) < KEY_VALUE_MAX ? reply_length(value)
						       : KEY_VALUE_MAX;
	memcpy(out->data, reply_text(value), out->len);
}

void
key_peek_queue(struct operator *server, const char *channel,
    const char *const keys[static KEY_PEEK_KEYS])
{
	server->pipeline.is_queueing = true;
	(void)ask_all(server, channel, keys);
	for (size_t i = 0; i < KEY_PEEK_KEYS; i++)
		(void)ask_node(server, channel, keys[i]);
	server->pipeline.is_queueing = false;
}

struct key_peek
key_peek(struct operator *server, const char *channel,
    const char *const keys[static KEY_PEEK_KEYS])
{
	struct reply *reply = ask_all(server, channel, keys);
	struct key_peek peek = { 0 };

	for (size_t i = 0; i < KEY_PEEK_KEYS && reply != NULL; i++) {
		const struct reply *value = reply_at(reply, 1 + i);
		struct reply *again = NULL;

		/* The key is on another node. */
		if (reply_kind(value) == REPLY_NIL) {
			again = ask_node(server, channel, keys[i]);
			value = reply_at(again, 1);
		}
		read_value(value, &peek.values[i]);
		reply_free(again);
	}
	peek.has_subscribers = reply_integer(reply_at(reply, 0), 0) > 0 &&
			       !session_in_cluster(server->session);
	peek.lacks_scan =
	    reply_integer(reply_at(reply, 1 + KEY_PEEK_KEYS), 0) == 1;
	reply_free(reply);
	return peek;
}
