/* SPDX-License-Identifier: MIT */
#include "cmd/guess.h"

#include <string.h>

#include "base/failure.h"
#include "base/limits.h"
#include "base/message.h"
#include "cmd/probe.h"
#include "lock/backend.h"
#include "options/form.h"
#include "options/hint.h"
#include "run/job.h"

/* Whether NAME can be a lock, and is not one that the run itself acquires. */
static bool
is_other_lock(const struct job *job, const char *name)
{
	const struct lock_request *want = &job->spec->lock;
	const struct lock_backend *backend = job->server->backend;

	for (size_t i = 0; i < want->with_count; i++)
		if (strcmp(name, want->with[i]) == 0)
			return false;
	return strcmp(name, want->name) != 0 && name[0] != '\0' &&
	       strlen(name) <= LIMIT_NAME &&
	       (backend->unfit == NULL || backend->unfit(name) == NULL);
}

bool
guess_refuses(
    struct job *job, const struct options_typed *typed, struct failure *f)
{
	const char *meant = options_hint_guess(typed);
	const struct options_form *form;
	const char *name = typed->argv[0];
	struct message_facts facts = job_facts(job, STATUS_USAGE);
	bool takes_name;

	if (meant == NULL || !is_other_lock(job, name) ||
	    probe_lock(job, name) != RESULT_BUSY)
		return false;
	form = options_form_of_word(typed->forms, meant);
	takes_name =
	    form != NULL ? form->most > 0 : strcmp(meant, "--version") != 0;
	failure_set(f, STATUS_USAGE,
	    "not a subcommand, and the lock '%.200s' is held (did you mean "
	    "'netflock %s%s%.200s'?); to run it under this name, put -- before "
	    "it",
	    name, meant, takes_name ? " " : "", takes_name ? name : "");
	/* Like other usage errors, this is printed even with -q. */
	message_tell(MESSAGE_ALWAYS, typed->name, &facts, "%s", f->text);
	return true;
}
