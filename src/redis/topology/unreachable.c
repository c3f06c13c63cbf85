/* SPDX-License-Identifier: MIT */
#include "redis/topology/unreachable.h"

#include <stdio.h>

#include "base/text/strings.h"
#include "redis/session/cluster.h"
#include "redis/session/session_inner.h"
#include "redis/url/url.h"

static constexpr size_t ADDRESS_SIZE = CLUSTER_HOST + sizeof(":65535");

static const char *
format_address(
    char dst[static ADDRESS_SIZE], const char *host, const char *port)
{
	snprintf(dst, ADDRESS_SIZE, "%.255s:%.5s", host, port);
	return dst;
}

bool
unreachable_add(struct strings *nodes, const struct session *s)
{
	const struct url *node = s->locator->server;
	char address[ADDRESS_SIZE];

	if (strings_has(nodes, format_address(address, node->host, node->port)))
		return false;
	strings_add(nodes, address);
	return true;
}

bool
unreachable_is_target(const struct strings *nodes, const struct session *s,
    const struct reply *reply)
{
	struct cluster_target to;
	char address[ADDRESS_SIZE];

	if (reply_kind(reply) != REPLY_ERROR ||
	    !cluster_parse_redirect(reply_text(reply), &to))
		return false;
	format_address(address, locator_host(s->locator, to.host), to.port);
	return strings_has(nodes, address);
}
