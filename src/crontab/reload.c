/* SPDX-License-Identifier: MIT */
#include "crontab/reload.h"

#include <string.h>

#include "base/message.h"
#include "base/secrets/privacy.h"
#include "crontab/handover.h"
#include "options/job.h"
#include "options/options.h"
#include "options/reload.h"

static void
report(struct reload *r, const struct failure *f)
{
	uint64_t hash = 0;

	if (f->status != STATUS_OK)
		hash = text_hash(TEXT_HASH, f->text, strlen(f->text));
	if (hash != 0 && hash != r->reported)
		message_say(MESSAGE_HAZARD, r->call->name,
		    "%s; the loop keeps its previous settings", f->text);
	r->reported = hash;
}

static void
leave_server(
    const struct reload *r, struct passes *all, const struct connection *next)
{
	char server[512];

	message_say(MESSAGE_WARNING, r->call->name,
	    "the configuration has changed: new runs use %s",
	    connection_describe(server, sizeof(server), next));
	handover_leave(all);
	children_mark_former(&all->children);
	all->former_minute = r->answered;
	all->has_roster = all->outage = false;
}

static void
adopt(struct reload *r, struct passes *all, struct options *o)
{
	const struct connection *next = options_server(o);

	if (connection_is_same(&r->call->defaults.server, next))
		message_note(r->call->name, "reloaded the configuration");
	else
		leave_server(r, all, next);
	client_disconnect(&all->client);
	options_free(r->options);
	r->call->options = r->options = o;
	r->call->defaults = options_job_of_crontab(o);
	privacy_configure(r->call->defaults.program.scrub);
}

void
reload_settings(struct reload *r, struct passes *all)
{
	const struct client *client = &all->client;
	/* A password file that was ignored may have become readable. */
	bool force = client->failure.status == STATUS_REFUSED;
	struct failure f;
	struct options *o = options_reload(r->call->options, force, &f);

	if (!client->failed)
		r->answered = client->minute;
	report(r, &f);
	if (o != NULL)
		adopt(r, all, o);
}

void
reload_free(struct reload *r)
{
	options_free(r->options);
}
