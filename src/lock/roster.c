/* SPDX-License-Identifier: MIT */
#include "lock/roster.h"

#include <stdlib.h>
#include <string.h>

struct roster_host *
roster_find(const struct roster *r, const char *id)
{
	for (size_t i = 0; i < r->host_count; i++)
		if (strcmp(r->hosts[i].id, id) == 0)
			return &r->hosts[i];
	return NULL;
}

const char *
roster_host_name(const struct roster_host *host)
{
	const char *blank = strchr(host->id, ' ');

	return blank != NULL ? blank + 1 : host->id;
}

unsigned long
roster_zone_hash(const struct roster_host *host)
{
	const char *dot = strchr(host->version, '.');

	return dot != NULL ? strtoul(dot + 1, NULL, 16) : 0;
}

bool
roster_zones_differ(const struct roster_host *a, const struct roster_host *b)
{
	unsigned long one = roster_zone_hash(a), other = roster_zone_hash(b);
	bool are_equivalent = a->zone_fingerprint != 0 &&
			      a->zone_fingerprint == b->zone_fingerprint;

	return one != 0 && other != 0 && one != other && !are_equivalent;
}

/* The first part of a version covers all but the zone. */
bool
roster_have_same_jobs(const struct roster_host *a, const struct roster_host *b)
{
	size_t len = strcspn(a->version, ".") + 1;

	return strncmp(a->version, b->version, len) == 0;
}

void
roster_free(struct roster *r)
{
	free(r->hosts);
	text_free(&r->pause.text);
	text_free(&r->pause.by);
	text_free(&r->pause.why);
	strings_free(&r->names);
	text_free(&r->catalog);
	strings_free(&r->unlisted);
	strings_free(&r->of_standbys);
	text_free(&r->stamp);
	strings_free(&r->draining);
	for (size_t i = 0; i < ROSTER_SOURCE_TEXTS; i++)
		text_free(&r->sources[i]);
	*r = (struct roster){ .name = r->name };
}
