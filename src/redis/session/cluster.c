/* SPDX-License-Identifier: MIT */
#include "redis/session/cluster.h"

#include <stdio.h>
#include <string.h>

#include "redis/url/where.h"

bool
cluster_redirect(struct where *w, const char *text)
{
	bool asking = strncmp(text, "ASK ", 4) == 0;
	const char *at = strrchr(text, ' '), *colon = strrchr(text, ':');
	char host[256];

	if ((!asking && strncmp(text, "MOVED ", 6) != 0) || colon == NULL ||
	    colon < at || (size_t)(colon - at) > sizeof(host))
		return false;
	snprintf(host, sizeof(host), "%.*s", (int)(colon - at) - 1, at + 1);
	return where_redirect(w, where_host(w, host), colon + 1, asking);
}

bool
cluster_is_moving(const char *text)
{
	return strstr(text, "TRYAGAIN ") != NULL ||
	       strstr(text, "non local key") != NULL ||
	       strstr(text, "during rehashing") != NULL;
}
