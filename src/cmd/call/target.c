/* SPDX-License-Identifier: MIT */
#include "cmd/call/target.h"

#include <stdio.h>
#include <string.h>

#include "base/error/failure.h"
#include "base/error/limits.h"
#include "base/text/strings.h"
#include "cmd/call/cmd.h"
#include "lock/backend.h"
#include "lock/roster.h"
#include "lock/snapshot.h"

bool
target_may_be_roster(const struct snapshot *lock)
{
	return !lock->foreign && lock->name_len > 1 &&
	       lock->name[lock->name_len - 1] == '/';
}

void
target_add_crontab(struct strings *names, const struct snapshot *roster)
{
	strings_add_span(
	    names, (struct span){ roster->name, roster->name_len - 1 });
}

bool
target_covers(const char *glob, const char *prefix)
{
	const char *wildcards = glob + span_trim_end(span_of(glob), "*?").len;
	struct span name = span_of(prefix);
	char shortest[LIMIT_NAME + 2];

	if (!span_strip_suffix(&name, "/") || strchr(wildcards, '*') == NULL)
		return false;
	/* The name of a job has at least one byte, which a '?' may match. */
	snprintf(shortest, sizeof(shortest), "%s%s", prefix,
	    strchr(wildcards, '?') != NULL ? "x" : "");
	return cmd_matches(glob, shortest, strlen(shortest));
}

enum result
target_find_crontab(
    struct operator *server, const char *name, bool *found, struct failure *f)
{
	const struct roster_request request = { .operation = ROSTER_READ };
	struct failure why = { .status = STATUS_INTERNAL };
	struct roster roster = { .name = name };
	enum result result = operator_roster(server, &request, &roster, &why);

	*found = result == RESULT_OK && !roster.stale;
	roster_free(&roster);
	if (result == RESULT_OK || why.status == STATUS_REFUSED)
		return RESULT_OK;
	*f = why;
	return result;
}

bool
target_is_crontab_instead(
    struct operator *server, const char *name, const struct failure *f)
{
	struct failure ignored;
	bool found = false;

	if (f->status == STATUS_REFUSED &&
	    server->backend->operator->roster != NULL)
		(void)target_find_crontab(server, name, &found, &ignored);
	return found;
}
