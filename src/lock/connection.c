/* SPDX-License-Identifier: MIT */
#include "lock/connection.h"

#include <stdio.h>
#include <string.h>

#include "lock/backend.h"
#include "redis/topology/discovery.h"
#include "redis/topology/relocation.h"
#include "redis/url/addresses.h"
#include "redis/url/url.h"

static constexpr int LOOKUPS_PER_LEASE = 6;
static constexpr int64_t LOOKUP_INTERVAL_LIMIT = 10'000 * DEADLINE_MS;

struct session_settings
connection_settings(const struct connection *c, int64_t io_ns)
{
	/* A file's wait-replicas is ignored for the other backends. */
	bool has_replicas = (c->backend->can & LOCK_HAS_REPLICAS) != 0;

	return (struct session_settings){ .url = c->url,
		.client_name = "netflock",
		.prefix = c->prefix,
		.connect_ns = c->connect_ms * DEADLINE_MS,
		.lookup_ns = c->sets_connect ? 0 : ADDRESSES_LOOKUP_LIMIT,
		.attempt_ns = io_ns,
		.finder = &discovery,
		.no_cluster = (c->backend->can & LOCK_HAS_NODES) == 0,
		.replicas = has_replicas ? c->replicas : 0,
		.replicas_ms = c->replicas_ms };
}

void
connection_follow_name(struct session_settings *settings, int64_t ttl_ns)
{
	settings->has_moved = relocation_step;
	settings->name_lifetime_ns =
	    deadline_min(ttl_ns / LOOKUPS_PER_LEASE, LOOKUP_INTERVAL_LIMIT);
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
