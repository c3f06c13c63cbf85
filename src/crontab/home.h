/* SPDX-License-Identifier: MIT */
/*
 * Where a rerun with --as-cron runs its job.  A pass uses the HOME of the file,
 * or else its own directory, which the server does not store.  Under cron and
 * in the shipped unit, that is the user's home.
 */
#ifndef CRONTAB_HOME_H
#define CRONTAB_HOME_H

#include "crontab/parse/variables.h"

struct failure;

/*
 * Whether process 1 is a loop, or has been told to start one.  That runs in the
 * container's working directory, where "docker exec" begins too.
 */
bool home_is_container_loop(void);
/*
 * Fill the zeroed V with the variables in effect after LAST, and with the HOME
 * in which cron would run the job.  INHERITED is the caller's HOME, or NULL.
 * Returns 0, or -1 with F set.  variables_free() in any case.
 */
int home_set(struct variables *v, struct variable *last, const char *inherited,
    struct failure *f);

#endif
