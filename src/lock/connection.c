/* SPDX-License-Identifier: MIT */
#include "lock/connection.h"

#include <stdio.h>
#include <string.h>

#include "lock/backend.h"
#include "redis/topology/discovery.h"
#include "redis/url/addresses.h"
#include "redis/url/url.h"

struct session_settings
connection_settings(const struct connection *c, int64_t io_ns)
{
	return (struct session_settings){ .url = c->url,
		.client_name = "netflock",
		.prefix = c->prefix,
		.connect_ns = c->connect_ms * DEADLINE_MS,
		.lookup_ns = c->sets_connect ? 0 : ADDRESSES_LOOKUP_LIMIT,
		.attempt_ns = io_ns,
		.finder = &discovery,
		.no_cluster = (c->backend->can & LOCK_HAS_NODES) == 0,
		.replicas = (c->backend->can & LOCK_HAS_REPLICAS) != 0
				? c->replicas
				: 0,
		.replicas_ms = c->replicas_ms };
}

bool
connection_is_same(const struct connection *a, const struct connection *b)
{
	return a->backend == b->backend && url_is_same(a->url, b->url) &&
	       strcmp(a->prefix, b->prefix) == 0;
}

char *
connection_describe(char *dst, size_t size, const struct connection *c)
{
	snprintf(dst, size, "'%s' (database %d, prefix %s)", c->url->endpoint,
	    c->url->db, c->prefix);
	return dst;
}
