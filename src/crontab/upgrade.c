/* SPDX-License-Identifier: MIT */
#include "crontab/upgrade.h"

#include <stdlib.h>
#include <string.h>

#include "crontab/catalog.h"
#include "crontab/listing.h"

#define HASH_DIGITS 10 /* name.c */

static bool
is_generated(const char *name)
{
	const char *dash = strrchr(name, '-');

	return dash != NULL && strlen(dash + 1) == HASH_DIGITS &&
	       strspn(dash + 1, "0123456789abcdef") == HASH_DIGITS;
}

bool
upgrade_catalog(
    struct member *m, const struct crontab *file, struct text *catalog)
{
	struct text *watched = &m->roster.watched;
	struct roster_job *jobs;
	char *rest, *name;
	size_t count = 0;

	if (!member_ask(
		m, (struct roster_request){ .operation = ROSTER_WATCHED }))
		return false;
	jobs = calloc(listing_count(text_string(watched)) + 1, sizeof(*jobs));
	if (jobs == NULL)
		return member_lacks_memory(m);
	for (rest = watched->data; (name = strsep(&rest, "\n")) != NULL;)
		if (is_generated(name) && crontab_find(file, name) == NULL)
			jobs[count++] = (struct roster_job){ .name = name,
				.action = ROSTER_DESCRIBE };
	(void)member_enlist(m, jobs, count);
	for (size_t i = 0; i < count; i++) {
		if (jobs[i].carried.len > 0)
			catalog_add(
			    catalog, file, jobs[i].name, jobs[i].carried.data);
		text_free(&jobs[i].carried);
	}
	free(jobs);
	text_free(watched);
	return !catalog->failed || member_lacks_memory(m);
}
