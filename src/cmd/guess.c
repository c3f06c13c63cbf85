/* SPDX-License-Identifier: MIT */
#include "cmd/guess.h"

#include <string.h>

#include "base/failure.h"
#include "base/limits.h"
#include "cmd/cmd.h"
#include "cmd/probe.h"
#include "lock/backend.h"

/* Whether NAME can be a lock, and is not one that the run itself acquires. */
static bool
is_other_lock(const struct options *o, const char *name)
{
	for (size_t i = 0; i < o->with_count; i++)
		if (strcmp(name, o->with[i]) == 0)
			return false;
	return strcmp(name, o->name) != 0 && name[0] != '\0' &&
	       strlen(name) <= LIMIT_NAME &&
	       (o->backend->unfit == NULL || o->backend->unfit(name) == NULL);
}

bool
guess_refuses(struct options *o, int interrupt_fd, struct failure *f)
{
	const char *meant = options_hint_guess(o);
	const struct options_command *c;
	const char *name = o->argv[0];
	bool takes_name;

	if (meant == NULL || !is_other_lock(o, name) ||
	    probe_lock(o, name, interrupt_fd) != RESULT_BUSY)
		return false;
	c = options_find_command(o->commands, meant);
	takes_name = c != NULL ? c->most > 0 : strcmp(meant, "--version") != 0;
	failure_set(f, STATUS_USAGE,
	    "not a subcommand, and the lock '%.200s' is held (did you mean "
	    "'netflock %s%s%.200s'?); to run it under this name, put -- before "
	    "it",
	    name, meant, takes_name ? " " : "", takes_name ? name : "");
	return true;
}
