/* SPDX-License-Identifier: MIT */
#include "lock/aliases.h"

#include <stdio.h>
#include <string.h>

#include "base/os/task.h"
#include "base/text/patterns.h"
#include "base/time/deadline.h"
#include "lock/backend.h"

struct resolution {
	char given[PATH_MAX], path[PATH_MAX];
	bool hangs;
};

bool
aliases_are_supported(const struct lock_backend *backend)
{
	return backend != NULL && (backend->can & LOCK_HAS_SEVERAL) != 0;
}

bool
aliases_is_path(const char *name)
{
	return name[0] == '/' || strncmp(name, "./", 2) == 0 ||
	       strncmp(name, "../", 3) == 0;
}

bool
aliases_are_refused(const struct failure *f)
{
	return f->status == STATUS_CONFIG || f->status == STATUS_REFUSED;
}

static void
resolve(void *arg)
{
	struct resolution *r = arg;

	patterns_resolve(r->path, r->given);
}

const char *
aliases_resolve(const char *path, const char *directory, int64_t until)
{
	static struct resolution r; /* a thread that hangs still uses it */

	if (r.hangs)
		return NULL;
	if (path[0] != '/' && directory != NULL)
		snprintf(r.given, sizeof(r.given), "%s/%s", directory, path);
	else
		snprintf(r.given, sizeof(r.given), "%s", path);
	r.hangs =
	    !task_within(deadline_poll_ms(until, deadline_now()), resolve, &r);
	return r.hangs || strlen(r.path) > LIMIT_NAME ? NULL : r.path;
}

const char *
aliases_of(const char *name, const char *directory, int64_t until)
{
	const char *path = aliases_is_path(name)
			       ? aliases_resolve(name, directory, until)
			       : NULL;

	return path != NULL && strcmp(path, name) != 0 ? path : NULL;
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
	return is_new && bytes <= LIMIT_NAMES &&
	       want->with_count < LOCK_NAMES_MAX - 1;
}

void
aliases_find(struct aliases *a, const struct lock_request *request,
    const char *directory, int64_t until)
{
	struct lock_request want = *request;
	char *end = a->text;

	want.with = a->with;
	for (size_t i = 0; i < request->with_count; i++)
		a->with[i] = request->with[i];
	for (size_t i = 0; i <= request->with_count; i++) {
		const char *name =
		    i == 0 ? request->name : request->with[i - 1];
		const char *alias = aliases_of(name, directory, until);

		if (alias == NULL || !admits(&want, alias))
			continue;
		a->with[want.with_count++] = end;
		end = stpcpy(end, alias) + 1;
	}
	a->count = want.with_count - request->with_count;
}
