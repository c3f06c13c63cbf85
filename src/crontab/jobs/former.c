/* SPDX-License-Identifier: MIT */
#include "crontab/jobs/former.h"

#include <stdio.h>
#include <string.h>

#include "base/failure.h"
#include "options/job.h"
#include "options/options.h"

/* Fill LOCK.  Returns what it points into, for options_free(); or NULL. */
static struct options *
read_lock(struct lock_request *lock, const struct crontab_call *call,
    const struct children_run *run)
{
	struct options_line line = { .name = run->name, .plain = run->plain };
	struct failure ignored;
	struct options *o = options_of_comment(
	    call->options, run->options, run->name, &ignored);

	*lock = (struct lock_request){ .name = run->name, .limit = 1 };
	if (o != NULL)
		*lock = options_job_of_line(o, &line).lock;
	return o;
}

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
excludes(const struct lock_request *a, const struct lock_request *b)
{
	bool both_shared = a->limit == 0 && b->limit == 0;
	bool have_common_name = has_name(b, a->name);

	for (size_t i = 0; i < a->with_count; i++)
		have_common_name |= has_name(b, a->with[i]);
	return have_common_name && !both_shared;
}

static bool
is_rival(const struct children_run *run, const struct crontab_call *call,
    const struct crontab_job *job)
{
	char name[LIMIT_NAME + 1];
	const struct children_run due = {
		.name = name, .options = job->options, .plain = job->plain
	};
	struct lock_request held, wanted;
	struct options *of_held, *of_wanted;
	bool result;

	snprintf(name, sizeof(name), "%s/%s", call->name, job->name);
	of_held = read_lock(&held, call, run);
	of_wanted = read_lock(&wanted, call, &due);
	result = excludes(&held, &wanted);
	options_free(of_held);
	options_free(of_wanted);
	return result;
}

const char *
former_find_rival(const struct children *c, const struct crontab_call *call,
    const struct crontab_job *job)
{
	const struct child *cursor = c->list;
	const struct children_run *run;

	while ((run = children_next_former(&cursor)) != NULL)
		if (is_rival(run, call, job))
			return run->name;
	return NULL;
}
