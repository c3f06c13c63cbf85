/* SPDX-License-Identifier: MIT */
#include "lock/aliases.h"

#include <stdio.h>
#include <string.h>

#include "base/os/task.h"
#include "base/text/patterns.h"
#include "base/time/deadline.h"

struct resolution {
	char name[LIMIT_NAME + 1];
	char path[PATH_MAX];
};

static void
resolve(void *arg)
{
	struct resolution *r = arg;

	patterns_resolve(r->path, r->name);
}

/* Whether WANT can take NAME as a further lock. */
static bool
admits(const struct lock_request *want, const char *name)
{
	size_t bytes = strlen(name) + strlen(want->name);
	bool is_new = strcmp(name, want->name) != 0;

	for (size_t i = 0; i < want->with_count; i++) {
		bytes += strlen(want->with[i]);
		is_new &= strcmp(name, want->with[i]) != 0;
	}
	return is_new && strlen(name) <= LIMIT_NAME && bytes <= LIMIT_NAMES &&
	       want->with_count < LOCK_NAMES_MAX - 1;
}

void
aliases_find(
    struct aliases *a, const struct lock_request *request, int64_t until)
{
	static struct resolution r; /* a thread that hangs still uses it */
	struct lock_request want = *request;
	char *end = a->text;

	want.with = a->with;
	for (size_t i = 0; i < request->with_count; i++)
		a->with[i] = request->with[i];
	for (size_t i = 0; i <= request->with_count; i++) {
		const char *name =
		    i == 0 ? request->name : request->with[i - 1];

		if (name[0] != '/')
			continue;
		snprintf(r.name, sizeof(r.name), "%s", name);
		if (!task_within(
			deadline_poll_ms(until, deadline_now()), resolve, &r))
			break;
		if (!admits(&want, r.path))
			continue;
		a->with[want.with_count++] = end;
		end = stpcpy(end, r.path) + 1;
	}
	a->count = want.with_count - request->with_count;
}
