/* SPDX-License-Identifier: MIT */
#include "lock/native/parts.h"

#include <string.h>

const struct parts_entry parts[PARTS_FOREIGN + 1] = {
	[PARTS_MAIN] = { "", "string", NULL },
	[PARTS_QUEUE] = { ":queue", "zset", NULL },
	[PARTS_SUMMARY] = { ":freed:#summary", "string", "summary" },
	[PARTS_SCHEDULE] = { ":freed:#schedule", "string", "schedule" },
	[PARTS_PAUSE] = { ":freed:#pause", "string", "pause" },
	[PARTS_ZONES] = { ":freed:#zones", "string", "zones" },
	[PARTS_HISTORY] = { ":history", "list", "history" },
	[PARTS_FAILURES] = { ":freed:#failures", "list", "failures" },
	[PARTS_WAITERS] = { ":waiters", "hash", NULL },
	[PARTS_LEASES] = { ":leases", "zset", NULL },
	[PARTS_HOLDERS] = { ":holders", "hash", NULL },
};

enum parts_id
parts_find(const char *key)
{
	const char *suffix = strrchr(key, '}');

	if (suffix == NULL)
		return PARTS_FOREIGN;
	suffix++;
	for (int id = 0; id < PARTS_OTHER; id++)
		if (strcmp(suffix, parts[id].suffix) == 0)
			return (enum parts_id)id;
	if (strcmp(suffix, ":done") == 0 || strcmp(suffix, ":home") == 0 ||
	    strncmp(suffix, ":freed:", strlen(":freed:")) == 0)
		return PARTS_OTHER;
	return PARTS_FOREIGN;
}
