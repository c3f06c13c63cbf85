/* SPDX-License-Identifier: MIT */
#include "redis/session/cluster.h"

#include <stdio.h>
#include <string.h>

#include "base/error/failure.h"
#include "redis/url/locator.h"

bool
cluster_parse_redirect(const char *text, struct cluster_target *to)
{
	bool asking = strncmp(text, "ASK ", 4) == 0;
	const char *at = strrchr(text, ' '), *colon = strrchr(text, ':');

	if ((!asking && strncmp(text, "MOVED ", 6) != 0) || colon == NULL ||
	    colon < at || (size_t)(colon - at) > sizeof(to->host))
		return false;
	snprintf(
	    to->host, sizeof(to->host), "%.*s", (int)(colon - at) - 1, at + 1);
	to->port = colon + 1;
	to->asking = asking;
	return true;
}

bool
cluster_redirect(struct locator *locator, const char *text)
{
	struct cluster_target to;

	return cluster_parse_redirect(text, &to) &&
	       locator_redirect(locator, locator_host(locator, to.host),
		   to.port, to.asking ? LOCATOR_ASKING : LOCATOR_MOVED);
}

bool
cluster_slot_is_moving(const struct failure *f)
{
	return f->cause == FAILURE_SLOT_MOVING ||
	       f->cause == FAILURE_NON_LOCAL_KEY;
}

bool
cluster_is_sender(const struct failure *f)
{
	return f->cause == FAILURE_MOVED || f->cause == FAILURE_ASK ||
	       f->cause == FAILURE_CLUSTER_DOWN ||
	       f->cause == FAILURE_CLUSTER_MODE;
}
