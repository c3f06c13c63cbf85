/* SPDX-License-Identifier: MIT */
#include "redis/topology/unreachable.h"

#include <stdio.h>
#include <string.h>

#include "base/text/text.h"
#include "redis/session/cluster.h"
#include "redis/session/session_inner.h"
#include "redis/url/url.h"

#define LINE " %.255s:%.5s\n"

static bool
contains(const struct text *nodes, const char *host, const char *port)
{
	char line[CLUSTER_HOST + sizeof(" :65535\n")];

	snprintf(line, sizeof(line), LINE, host, port);
	return strstr(text_string(nodes), line) != NULL;
}

bool
unreachable_add(struct text *nodes, const struct session *s)
{
	const struct url *node = s->locator->server;

	if (contains(nodes, node->host, node->port))
		return false;
	text_format(nodes, LINE, node->host, node->port);
	return true;
}

bool
unreachable_is_target(const struct text *nodes, const struct session *s,
    const struct reply *reply)
{
	struct cluster_target to;

	return reply_kind(reply) == REPLY_ERROR &&
	       cluster_parse_redirect(reply_text(reply), &to) &&
	       contains(nodes, locator_host(s->locator, to.host), to.port);
}
