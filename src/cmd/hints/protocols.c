/* SPDX-License-Identifier: MIT */
#include "cmd/hints/protocols.h"

#include <stdio.h>
#include <string.h>

#include "base/message.h"
#include "cmd/call/cmd.h"
#include "cmd/call/query.h"
#include "lock/advice.h"
#include "lock/connection.h"
#include "lock/key/key.h"
#include "lock/key/key_peek.h"
#include "lock/native/netflock.h"
#include "lock/native/record.h"
#include "options/table.h"

struct stored_lock {
	const struct lock_backend *backend; /* NULL: the key has no lock */
	char name[NETFLOCK_KEY];
};

static struct stored_lock
read_key_lock(const char *key, struct span value)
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

/* The field lists the sharers' limits, each after a comma (protocol.md). */
static bool
has_sharers(const struct record *record)
{
	return span_has(record->shared, ',');
}

static struct stored_lock
read_lock(const char *prefix, const char *key, struct span value)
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
	    (!record_is_released(&record) || has_sharers(&record)))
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
	    strcmp(q->prefix, usual_prefix) != 0) {
		text_put(&options, " --prefix");
		advice_add_word(&options, q->prefix, "PREFIX");
	}
	server.lock_options = options.data;
	message_say(MESSAGE_WARNING, typed, "a %s lock is in use; see '%s'",
	    l->backend->name, advice_command(call, &server, "status", l->name));
	text_free(&options);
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

static struct span
value_of(const struct key_peek *peek, size_t i)
{
	const struct key_peek_value *value = &peek->values[i];

	return (struct span){ value->data, value->len };
}

/* The key of a netflock lock is also the name of a channel. */
static struct stored_lock
read_channel_lock(const char *name, const struct key_peek *peek)
{
	struct stored_lock lock = { 0 };
	struct record record;

	snprintf(lock.name, sizeof(lock.name), "%s", name);
	if (peek->has_subscribers && cmd_name_fits(&lock_portalocker, name) &&
	    !record_parse(&record, value_of(peek, 0)))
		lock.backend = &lock_portalocker;
	return lock;
}

/* The keys that the protocols use for one name. */
struct keys {
	char prefixed[NETFLOCK_KEY], native[NETFLOCK_KEY];
	const char *all[KEY_PEEK_KEYS];
};

static const char *const *
make_keys(struct keys *k, const struct query *q, const char *name)
{
	*k = (struct keys){ .all = { name, k->prefixed, k->native } };
	snprintf(k->prefixed, sizeof(k->prefixed), "%s%s",
	    key_kind_python_redis_lock.key, name);
	snprintf(k->native, sizeof(k->native), "%s:{%s}", q->prefix, name);
	return k->all;
}

void
protocols_queue(
    struct operator *server, const struct query *q, const char *name)
{
	struct keys room;

	if (is_protocol(server->backend))
		key_peek_queue(server, name, make_keys(&room, q, name));
}

struct protocols_found
protocols_suggest(
    struct operator *server, const struct query *q, const char *name)
{
	struct keys room;
	const char *const *keys = make_keys(&room, q, name);
	struct key_peek peek;
	struct protocols_found found = { 0 };

	if (!is_protocol(server->backend))
		return found;
	peek = key_peek(server, name, keys);
	for (size_t i = 0; i <= KEY_PEEK_KEYS; i++) {
		struct stored_lock lock =
		    i < KEY_PEEK_KEYS
			? read_lock(q->prefix, keys[i], value_of(&peek, i))
			: read_channel_lock(name, &peek);
		bool is_typed = lock.backend == server->backend &&
				strcmp(lock.name, name) == 0;

		if (lock.backend != NULL && lock.name[0] != '\0' && !is_typed) {
			suggest(q, name, &lock);
			found.has_lock = true;
		}
	}
	found.cannot_list =
	    peek.lacks_scan && server->backend != &lock_portalocker;
	return found;
}
