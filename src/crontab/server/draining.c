/* SPDX-License-Identifier: MIT */
#include "crontab/server/draining.h"

#include "crontab/server/client.h"

void
draining_sync(struct client *client)
{
	const struct roster *r = &client->roster;
	struct text names = { 0 };

	if (client_select(client, ROSTER_IN_USE, &r->draining, &names) &&
	    client_select(client, ROSTER_IN_USE, &r->unlisted, &names))
		(void)client_ask(
		    client, (struct roster_request){ .operation = ROSTER_SYNCED,
				.text = text_string(&names) });
	text_free(&names);
}
