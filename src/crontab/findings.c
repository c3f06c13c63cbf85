/* SPDX-License-Identifier: MIT */
#include "crontab/findings.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/message.h"
#include "crontab/server/client.h"

void
findings_add(struct findings *f, enum crontab_remark kind, unsigned line,
    const char *text)
{
	strings_format(kind == CRONTAB_ERROR ? &f->errors : &f->local, "%u: %s",
	    line, text);
	f->hash = text_hash(f->hash + line, text, strlen(text));
}

static void
print_list(const struct strings *list, enum message_event event,
    const char *noun, const char *path, size_t limit)
{
	size_t count = list->count;

	for (size_t i = 0; i < count && i < limit; i++)
		message_say(event, NULL, "%s:%s", path, list->all[i]);
	if (count > limit)
		message_say(event, NULL,
		    "%s: %zu more %s%s (--dry-run lists all)", path,
		    count - limit, noun, count - limit == 1 ? "" : "s");
}

void
findings_print(const struct findings *f, const char *path, size_t limit)
{
	print_list(&f->errors, MESSAGE_ALWAYS, "error", path, limit);
	print_list(&f->local, MESSAGE_WARNING, "such line", path, limit);
}

/* If only the reply is lost, no later pass would print them. */
void
findings_print_once(const struct findings *f, struct client *client)
{
	char hash[17];
	struct roster_request q = { .operation = ROSTER_FINDINGS,
		.text = hash };

	if (f->errors.count + f->local.count == 0 ||
	    client->roster.host_count == 0)
		return;
	snprintf(hash, sizeof(hash), "%016" PRIx64, f->hash);
	if (!client_notify(client, q) || !client->roster.stale)
		findings_print(f, client->call->path, FINDINGS_MAX);
}

void
findings_free(struct findings *f)
{
	strings_free(&f->errors);
	strings_free(&f->local);
	f->hash = 0;
}
