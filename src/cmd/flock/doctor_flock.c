/* SPDX-License-Identifier: MIT */
#include "cmd/flock/doctor_flock.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/os/search.h"
#include "base/text/patterns.h"
#include "cmd/flock/system_flock.h"
#include "doctor/doctor.h"

/* Report which flock a shell runs.  Returns whether that is the link. */
static bool
examine_link(const struct doctor_flock *d, doctor_flock_found *found, void *arg)
{
	struct doctor_finding f = { .check = "flock",
		.text = "there is none in PATH" };
	char *first = search_program("flock", d->search, NULL);
	bool ours = first != NULL && system_flock_is_netflock(first);

	if (first != NULL)
		snprintf(f.text, sizeof(f.text), "a shell runs '%.500s', %s",
		    first,
		    ours ? "which is netflock"
			 : "which locks on this host only");
	free(first);
	if (!ours && strcmp(d->paths, "*") != 0) {
		f.level = DOCTOR_WARNING;
		snprintf(f.advice, sizeof(f.advice),
		    "flock-paths has no effect unless netflock's link comes "
		    "first in PATH");
	}
	found(arg, &f);
	return ours;
}

void
doctor_flock_examine(
    const struct doctor_flock *d, doctor_flock_found *found, void *arg)
{
	const char *name = d->name;
	struct doctor_finding f = { .check = "flock" };
	bool linked = examine_link(d, found, arg);
	char path[PATH_MAX];

	if (name[0] != '/' && name[0] != '.' && access(name, F_OK) == -1)
		return;
	patterns_resolve(path, name);
	snprintf(f.text, sizeof(f.text), "'%.512s' %s", path,
	    !patterns_match(d->paths, path)
		? "is local: it does not match flock-paths"
	    : linked ? "is shared across hosts"
		     : "is shared across hosts only through the link");
	found(arg, &f);
}
