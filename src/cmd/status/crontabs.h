/* SPDX-License-Identifier: MIT */
/* Reads a crontab and its jobs from the server. */
#ifndef CRONTABS_H
#define CRONTABS_H

#include "base/result.h"
#include "lock/operator.h"
#include "lock/roster.h"

struct view;

/*
 * Ask for the roster whose name is set, with its hosts sorted by name.  It has
 * no hosts if there is no such crontab.  The caller frees it in any case.
 */
enum result crontabs_read(struct operator* server,
    enum roster_operation operation, struct roster *roster, struct failure *f);
/* Call EACH for the jobs of a roster that was read with ROSTER_READ_NAMES. */
enum result crontabs_each_job(struct operator* server,
    const struct roster *roster, void (*each)(void *arg, const struct view *v),
    void *arg, struct failure *f);

#endif
