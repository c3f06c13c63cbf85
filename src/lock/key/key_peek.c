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
call(struct operator *server, size_t nkeys, const char **argv, size_t argc)
{
	struct session_request request = { .script = &script_key_peek,
		.nkeys = nkeys,
		.argc = argc,
		.argv = argv };
	struct failure ignored;
	struct reply *reply;

	server->deadline = deadline_now() + server->io_ns;
	(void)walk_call(server, &request, &reply, &ignored);
	return reply;
}

/* VALUE is nil if KEY is on another node, which a declared key reaches. */
static void
read_value(struct operator *server, const char *key, const struct reply *value,
    struct key_peek_value *out)
{
	const char *argv[] = { key, presumed_commands(server), "", key };
	struct reply *again = NULL;

	if (reply_kind(value) == REPLY_NIL) {
		again = call(server, 1, argv, sizeof(argv) / sizeof(*argv));
		value = reply_at(again, 1);
	}
	out->len = reply_length(value) < KEY_VALUE_MAX ? reply_length(value)
						       : KEY_VALUE_MAX;
	memcpy(out->data, reply_text(value), out->len);
	reply_free(again);
}

struct key_peek
key_peek(struct operator *server, const char *channel,
    const char *const keys[static KEY_PEEK_KEYS])
{
	const char *argv[] = { presumed_commands(server), channel, keys[0],
		keys[1], keys[2] };
	struct reply *reply =
	    call(server, 0, argv, sizeof(argv) / sizeof(*argv));
	struct key_peek peek = { 0 };

	for (size_t i = 0; i < KEY_PEEK_KEYS && reply != NULL; i++)
		read_value(
		    server, keys[i], reply_at(reply, 1 + i), &peek.values[i]);
	peek.has_subscribers = reply_integer(reply_at(reply, 0), 0) > 0 &&
			       !session_in_cluster(server->session);
	peek.lacks_scan =
	    reply_integer(reply_at(reply, 1 + KEY_PEEK_KEYS), 0) == 1;
	reply_free(reply);
	return peek;
}
