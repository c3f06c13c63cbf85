/* SPDX-License-Identifier: MIT */
#include "cmd/health/crontabs.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error/limits.h"
#include "cmd/health/view.h"
#include "lock/backend.h"

static int
by_name(const void *left, const void *right)
{
	const struct roster_host *a = left, *b = right;
	int order = strcmp(roster_host_name(a), roster_host_name(b));

	return order != 0 ? order : strcmp(a->id, b->id);
}

enum result
crontabs_read(struct operator *server, enum roster_operation operation,
    struct roster *roster, struct failure *f)
{
	const struct roster_request request = { .operation = operation };
	enum result result;

	if (server->backend->operator->roster == NULL)
		return RESULT_OK;
	result = operator_roster(server, &request, roster, f);
	if (result == RESULT_OK && roster->host_count > 1)
		qsort(roster->hosts, roster->host_count, sizeof(*roster->hosts),
		    by_name);
	return result;
}

/* With a schedule, the name now belongs to a job outside the crontab. */
static bool
is_draining(const struct snapshot *lock)
{
	return !lock->schedule.known &&
	       (snapshot_is_held(lock) || lock->waiting > 0);
}

/* The watched jobs come before the draining ones. */
static const char *
job_name(char name[static LIMIT_NAME + 1], const struct roster *r, size_t i)
{
	snprintf(name, LIMIT_NAME + 1, "%s/%s", r->name,
	    i < r->names.count ? r->names.all[i]
			       : r->draining.all[i - r->names.count]);
	return name;
}

enum result
crontabs_each_job(struct operator *server, const struct roster *roster,
    const struct crontabs_visitor *visitor, struct failure *f)
{
	size_t count = roster->names.count + roster->draining.count;
	char name[LIMIT_NAME + 1];

	server->summaries = true;
	for (size_t i = 0; i < count; i++)
		operator_queue_inspect(server, job_name(name, roster, i), 0);
	for (size_t i = 0; i < count; i++) {
		bool watched = i < roster->names.count;
		struct snapshot lock;
		enum result result;
		struct view v;

		result = operator_inspect(
		    server, job_name(name, roster, i), 0, &lock, f);
		if (result != RESULT_OK)
			return result;
		v = view_of(&lock);
		if (watched && v.is_job)
			visitor->job(visitor->arg, &v);
		else if (is_draining(&lock))
			visitor->draining(visitor->arg, &v);
		snapshot_free(&lock);
	}
	return RESULT_OK;
}
