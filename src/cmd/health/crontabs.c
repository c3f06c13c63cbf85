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

enum result
crontabs_each_job(struct operator *server, const struct roster *roster,
    const struct crontabs_visitor *visitor, struct failure *f)
{
	const struct lines *names = &roster->names;

	server->summaries = true;
	for (size_t i = 0; i < names->count + roster->draining.count; i++) {
		bool watched = i < names->count;
		char name[LIMIT_NAME + 1];
		struct snapshot lock;
		enum result result;
		struct view v;

		snprintf(name, sizeof(name), "%s/%s", roster->name,
		    watched ? names->all[i]
			    : roster->draining.all[i - names->count]);
		result = operator_inspect(server, name, 0, &lock, f);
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
