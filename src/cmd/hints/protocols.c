/* SPDX-License-Identifier: MIT */
#include "cmd/hints/protocols.h"

#include <stdio.h>
#include <string.h>

#include "base/message.h"
#include "cmd/call/query.h"
#include "lock/advice.h"
#include "lock/connection.h"
#include "lock/key/key.h"
#include "lock/native/netflock.h"
#include "lock/native/record.h"
#include "lock/walk.h"
#include "options/table.h"

#define KEYS 3

struct stored_lock {
	const struct lock_backend *backend; /* NULL: the key has no lock */
	char name[NETFLOCK_KEY];
};

static struct stored_lock
read_key_lock(const char *key, struct snapshot_text value)
{
	const struct key_kind *kind = &key_kind_python_redis_lock;
	struct stored_lock lock = { 0 };

	if (key_kind_redilock.is_token(key, &value))
		kind = &key_kind_redilock;
	else if (strncmp(key, kind->key, strlen(kind->key)) != 0)
		kind = &key_kind_redis_py;
	snprintf(lock.name, sizeof(lock.name), "%s", key + strlen(kind->key));
	if (key_is_native(key) ||
	    key_kind_is_data(kind, lock.name, &value, false))
		return lock;
	for (size_t i = 0; lock_backends[i] != NULL; i++)
		if (lock_backends[i]->kind == kind)
			lock.backend = lock_backends[i];
	return lock;
}

static struct stored_lock
read_lock(const char *prefix, const char *key, struct snapshot_text value)
{
	size_t start = strlen(prefix), end = strlen(key) - 1;
	struct stored_lock lock = { 0 };
	struct record record;

	if (strncmp(key, prefix, start) != 0 ||
	    strncmp(key + start, ":{", 2) != 0 || key[end] != '}')
		return read_key_lock(key, value);
	start += 2;
	snprintf(lock.name, sizeof(lock.name), "%.*s", (int)(end - start),
	    key + start);
	if (record_parse(&record, value) &&
	    (!record_is_released(&record) || record.shared.len > 0))
		lock.backend = &lock_netflock;
	return lock;
}

static void
suggest(const struct query *q, const char *typed, const struct stored_lock *l)
{
	const char *usual_prefix = options_table_default(OPTION_PREFIX);
	struct connection server = *q->server;
	struct text options = { 0 };
	char call[ADVICE_SIZE];

	text_format(&options, " --protocol %s", l->backend->name);
	if (l->backend == &lock_netflock &&
	    strcmp(q->prefix, usual_prefix) != 0)
		text_format(&options, " --prefix %s", q->prefix);
	server.lock_options = options.data;
	message_say(MESSAGE_WARNING, typed, "a %s lock is in use; see '%s'",
	    l->backend->name, advice_command(call, &server, "status", l->name));
	text_free(&options);
}

/* The caller frees the reply, which is NULL after a failure. */
static struct reply *
get(struct operator* server, char (*keys)[NETFLOCK_KEY], size_t count)
{
	const char *argv[1 + KEYS] = { count > 1 ? "MGET" : "GET" };
	struct session_request request = {
		.kind = SESSION_ASK, .argc = 1 + count, .argv = argv
	};
	struct failure ignored;
	struct reply *reply;

	for (size_t i = 0; i < count; i++)
		argv[1 + i] = keys[i];
	server->deadline = deadline_now() + server->io_ns;
	(void)walk_call(server, &request, &reply, &ignored);
	return reply;
}

/* As opposed to a file lock or a quorum, which have no single server. */
static bool
is_protocol(const struct lock_backend *backend)
{
	size_t i = 0;

	while (lock_backends[i] != NULL && lock_backends[i] != backend)
		i++;
	return lock_backends[i] != NULL;
}

static struct snapshot_text
value_of(const struct reply *r)
{
	return record_text(reply_kind(r) == REPLY_TEXT ? r : NULL);
}

int
protocols_suggest(
    struct operator* server, const struct query *q, const char *name)
{
	char keys[KEYS][NETFLOCK_KEY];
	struct reply *all;
	int count = 0;

	if (!is_protocol(server->backend))
		return 0;
	snprintf(keys[0], NETFLOCK_KEY, "%s", name);
	snprintf(keys[1], NETFLOCK_KEY, "%s%s", key_kind_python_redis_lock.key,
	    name);
	snprintf(keys[2], NETFLOCK_KEY, "%s:{%s}", q->prefix, name);
	all = get(server, keys, KEYS);
	for (size_t i = 0; i < KEYS; i++) {
		struct reply *one = reply_kind(all) == REPLY_ERROR
					? get(server, &keys[i], 1)
					: NULL;
		const struct reply *r = one != NULL ? one : reply_at(all, i);
		struct stored_lock lock =
		    read_lock(q->prefix, keys[i], value_of(r));
		bool is_typed = lock.backend == server->backend &&
				strcmp(lock.name, name) == 0;

		if (lock.backend != NULL && lock.name[0] != '\0' && !is_typed) {
			suggest(q, name, &lock);
			count++;
		}
		reply_free(one);
	}
	reply_free(all);
	return count;
}
