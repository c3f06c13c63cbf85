/* SPDX-License-Identifier: MIT */
#include "lock/connection.h"

#include "lock/backend.h"
#include "redis/topology/discovery.h"

struct session_settings
connection_settings(const struct connection *c, int64_t io_ns)
{
	return (struct session_settings){ .url = c->url,
		.client_name = "netflock",
		.prefix = c->prefix,
		.connect_ns = c->connect_ms * DEADLINE_MS,
		.attempt_ns = io_ns,
		.finder = &discovery,
		.no_cluster = (c->backend->can & LOCK_HAS_NODES) == 0,
		.replicas = c->replicas,
		.replicas_ms = c->replicas_ms };
}
