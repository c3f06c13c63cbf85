/* SPDX-License-Identifier: MIT */
#include "crontab/jobs/old_locks.h"

#include <stdio.h>

/* Slots count as exclusive, since the new server would grant all of them. */
static bool
excludes(const struct children_run *run, const struct lock_request *wanted)
{
	if (run->shared && wanted->limit == 0)
		return false;
	for (size_t i = 0; i < wanted->with_count; i++)
		if (strings_has(&run->locks, wanted->with[i]))
			return true;
	return strings_has(&run->locks, wanted->name);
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
			return run->locks.all[0];
	return NULL;
}
