/* SPDX-License-Identifier: MIT */
#include "cmd/doctor_flock.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/patterns.h"
#include "base/search.h"
#include "doctor/doctor.h"
#include "options/options.h"
#include "run/system_flock.h"

/* Returns whether a shell runs the link. */
static bool
judge_program(const struct options *o, struct doctor_finding *f)
{
	char *first = search_program("flock", o->search);
	bool ours = first != NULL && system_flock_is_netflock(first);

	if (first == NULL)
		snprintf(f->text, sizeof(f->text), "there is none in PATH");
	else
		snprintf(f->text, sizeof(f->text), "a shell runs '%.500s', %s",
		    first,
		    ours ? "which is netflock"
			 : "which locks on this host only");
	free(first);
	if (!ours && strcmp(o->flock.paths, "*") != 0) {
		f->level = DOCTOR_WARNING;
		snprintf(f->advice, sizeof(f->advice),
		    "flock-paths has no effect unless netflock's link comes "
		    "first in PATH");
	}
	return ours;
}

static void
judge_path(const struct options *o, bool linked, struct doctor_finding *f)
{
	char path[PATH_MAX];

	patterns_resolve(path, o->names[0]);
	snprintf(f->text, sizeof(f->text), "'%.512s' %s", path,
	    !patterns_match(o->flock.paths, path)
		? "is local: it does not match flock-paths"
	    : linked ? "is shared across hosts"
		     : "is shared across hosts only through the link");
}

void
doctor_flock_examine(const struct options *o,
    void (*found)(void *arg, const struct doctor_finding *), void *arg)
{
	struct doctor_finding program = { .check = "flock" }, path = program;
	bool linked = judge_program(o, &program);
	const char *name = o->name_count > 0 ? o->names[0] : "";

	found(arg, &program);
	if (name[0] != '/' && name[0] != '.' && access(name, F_OK) == -1)
		return;
	judge_path(o, linked, &path);
	found(arg, &path);
}
