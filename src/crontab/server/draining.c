/* SPDX-License-Identifier: MIT */
#include "crontab/server/draining.h"

#include <stdlib.h>

#include "crontab/server/client.h"

/* Add a line to OUT for each of NAMES that is in use.  False: it has failed. */
static bool
list_in_use(struct text *out, struct client *client, const struct lines *names)
{
	struct roster_job *jobs = calloc(names->count + 1, sizeof(*jobs));
	bool answered;

	if (jobs == NULL)
		return client_lacks_memory(client);
	for (size_t i = 0; i < names->count; i++)
		jobs[i] = (struct roster_job){ .name = names->all[i],
			.action = ROSTER_IN_USE };
	answered = client_enlist(client, jobs, names->count);
	for (size_t i = 0; i < names->count; i++)
		if (jobs[i].state == ROSTER_OPEN)
			text_format(out, "%s\n", jobs[i].name);
	free(jobs);
	return out->failed ? client_lacks_memory(client) : answered;
}

void
draining_sync(struct client *client)
{
	struct text names = { 0 };

	if (list_in_use(&names, client, &client->roster.draining) &&
	    list_in_use(&names, client, &client->roster.unlisted))
		(void)client_ask(
		    client, (struct roster_request){ .operation = ROSTER_SYNCED,
				.text = text_string(&names) });
	text_free(&names);
}
