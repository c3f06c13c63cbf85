/* SPDX-License-Identifier: MIT */
#include "crontab/server/publish.h"

#include <limits.h>
#include <string.h>
#include <unistd.h>

/* Symbolic links stay, since a deployment switches them to another release. */
static void
add_path(struct text *out, const char *path)
{
	char directory[PATH_MAX];

	if (path[0] != '/' && getcwd(directory, sizeof(directory)) != nullptr) {
		text_format(out, "%s/", directory[1] != '\0' ? directory : "");
		while (strncmp(path, "./", 2) == 0)
			path += 1 + strspn(path + 1, "/");
	}
	text_put(out, path);
}

/* The length of a job's schedule limits the depth of this recursion. */
static void
add_numbers(struct text *out, const struct crontab_line *last)
{
	if (last->previous != nullptr) {
		add_numbers(out, last->previous);
		text_put(out, ",");
	}
	text_format(out, "%u", last->number);
}

uint64_t
publish_format(struct text *out, const struct crontab_call *call,
    const struct roster_host *self, const struct crontab *file)
{
	text_format(out, "%d %s %s\n", call->as_cron, self->user,
	    roster_host_name(self));
	for (size_t i = 0; i < file->count; i++) {
		const struct crontab_job *job = file->jobs[i];

		if (job->last_line != nullptr)
			add_numbers(out, job->last_line);
		else
			text_format(out, "%u", job->line);
		text_format(out, " %s\n", job->name);
	}
	text_put(out, "\n");
	add_path(out, call->path);
	return text_hash(TEXT_HASH, out->data, out->len);
}

static bool
has_extra_job(const struct planner *p)
{
	for (size_t i = 0; i < p->file->count; i++)
		if (p->role == ROLE_STANDBY && p->jobs[i].duty == DUE_OWN)
			return true;
	return false;
}

void
publish_sources(struct client *client, const struct planner *p)
{
	struct roster_request q = { .operation = ROSTER_SOURCES };
	bool is_active = p->role == ROLE_ACTIVE;
	struct text text = {};

	if (!is_active && !has_extra_job(p))
		return;
	q.hash = publish_format(&text, client->call, &client->self, p->file);
	q.text = text.data;
	if (!is_active || q.hash != client->roster.sources_hash)
		(void)client_notify(client, q);
	text_free(&text);
}
