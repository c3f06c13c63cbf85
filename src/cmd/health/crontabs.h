/* SPDX-License-Identifier: MIT */
/* Reads a crontab and its jobs from the server. */
#ifndef CRONTABS_H
#define CRONTABS_H

#include "base/error/result.h"
#include "lock/operator.h"
#include "lock/roster.h"

struct view;

struct crontabs_visitor {
	void (*job)(void *arg, const struct view *v);
	/* An edit has renamed or removed this job, but a run of it goes on. */
	void (*draining)(void *arg, const struct view *v);
	void *arg;
};

/*
 * Ask for the roster whose name is set, with its hosts sorted by name.  It has
 * no hosts if there is no such crontab.  The caller frees it in any case.
 */
enum result crontabs_read(struct operator* server,
    enum roster_operation operation, struct roster *roster, struct failure *f);
/* Visit the jobs of a roster that was read with ROSTER_READ_NAMES. */
enum result crontabs_each_job(struct operator* server,
    const struct roster *roster, const struct crontabs_visitor *visitor,
    struct failure *f);

#endif
