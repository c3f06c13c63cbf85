/* SPDX-License-Identifier: MIT */
#include "crontab/server/upgrade.h"

#include <stdlib.h>

#include "base/message.h"
#include "crontab/parse/name.h"
#include "crontab/plan/catalog.h"

static bool
is_generated(const char *name)
{
	return !span_is(name_without_hash(name), name);
}

bool
upgrade_catalog(
    struct client *client, const struct crontab *file, struct text *catalog)
{
	const struct lines *names = &client->roster.names;
	struct roster_job *jobs;
	size_t count = 0;

	if (!client_ask(client,
		(struct roster_request){ .operation = ROSTER_READ_NAMES }))
		return false;
	jobs = calloc(names->count + 1, sizeof(*jobs));
	if (jobs == NULL)
		return client_lacks_memory(client);
	for (size_t i = 0; i < names->count; i++)
		if (is_generated(names->all[i]) &&
		    crontab_find(file, names->all[i]) == NULL)
			jobs[count++] =
			    (struct roster_job){ .name = names->all[i],
				    .action = ROSTER_DESCRIBE };
	(void)client_enlist(client, jobs, count);
	for (size_t i = 0; i < count; i++) {
		if (jobs[i].carried.len > 0)
			catalog_add(
			    catalog, jobs[i].name, jobs[i].carried.data);
		text_free(&jobs[i].carried);
	}
	free(jobs);
	return !catalog->failed || client_lacks_memory(client);
}

/*
 * An expired host counts until a visit removes it, since all hosts expire in an
 * outage.  So does this host's own last pass with 1.3.0: the catalog must get
 * the generated names before their counterparts can be found.
 */
static const struct roster_host *
find_legacy_host(const struct roster *r)
{
	for (size_t i = 0; i < r->host_count; i++)
		if (r->hosts[i].legacy)
			return &r->hosts[i];
	return NULL;
}

/* Whether only 1.3.0 finds one of NAMES in FILE. */
static bool
has_legacy_name(const struct lines *names, const struct crontab *file)
{
	for (size_t i = 0; i < names->count; i++)
		if (crontab_find(file->legacy, names->all[i]) != NULL &&
		    crontab_find(file, names->all[i]) == NULL)
			return true;
	return false;
}

const struct crontab *
upgrade_choose_file(
    struct client *client, const struct crontab *file, int64_t minute)
{
	const struct roster_request q = { .operation = ROSTER_READ_NAMES };
	const struct roster_host *host;

	if (file->legacy == NULL)
		return file;
	client_begin(client, file, minute);
	host =
	    client_notify(client, q) ? find_legacy_host(&client->roster) : NULL;
	if (host == NULL || !has_legacy_name(&client->roster.names, file))
		return file;
	message_note(client->call->name,
	    "host %s made its last pass with netflock 1.3.0, so a "
	    "'# netflock:' counts only directly before its job",
	    roster_host_name(host));
	return file->legacy;
}
