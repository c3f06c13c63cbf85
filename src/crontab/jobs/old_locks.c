/* SPDX-License-Identifier: MIT */
#include "crontab/jobs/old_locks.h"

#include <stdio.h>
#include <string.h>

static bool
has_name(const struct lock_request *lock, const char *name)
{
	for (size_t i = 0; i < lock->with_count; i++)
		if (strcmp(lock->with[i], name) == 0)
			return true;
	return strcmp(lock->name, name) == 0;
}

/* Slots count as exclusive, since the new server would grant all of them. */
static bool
excludes(const struct children_run *run, const struct lock_request *wanted)
{
	const char *name = run->name;

	if (run->shared && wanted->limit == 0)
		return false;
	for (size_t i = 0; i < run->name_count; i++, name += strlen(name) + 1)
		if (has_name(wanted, name))
			return true;
	return false;
}

const char *
old_locks_find_rival(const struct children *c, const struct crontab_call *call,
    const struct crontab_job *job)
{
	const struct child *cursor = c->list;
	const struct children_run *run;
	struct lock_request wanted = job->settings->spec.lock;
	char name[LIMIT_NAME + 1];

	snprintf(name, sizeof(name), "%s/%s", call->name, job->name);
	wanted.name = name;
	while ((run = children_next_former(&cursor)) != NULL)
		if (excludes(run, &wanted))
			return run->name;
	return NULL;
}
