/* SPDX-License-Identifier: MIT */
#include "cmd/guess.h"

#include <stdio.h>
#include <string.h>

#include "base/failure.h"
#include "base/limits.h"
#include "base/message.h"
#include "cmd/cmd.h"
#include "cmd/probe.h"
#include "options/form.h"
#include "options/hint.h"
#include "run/job.h"

#define ADVICE_SIZE 256

/* Whether NAME can be a lock, and is not one that the run itself acquires. */
static bool
is_other_lock(const struct job *job, const char *name)
{
	const struct lock_request *want = &job->spec->lock;

	for (size_t i = 0; i < want->with_count; i++)
		if (strcmp(name, want->with[i]) == 0)
			return false;
	return strcmp(name, want->name) != 0 && name[0] != '\0' &&
	       cmd_name_fits(job->server->backend, name);
}

/* A scheduled call, or one that a job makes, was not typed just now. */
static bool
is_typed_by_hand(const struct job_spec *spec)
{
	return spec->lock.schedule == NULL && spec->caller.chain[0] == '\0' &&
	       options_hint_on_terminal();
}

/* The lock that shows a run to be a guess, as in "the lock 'x' is held". */
struct evidence {
	char name[LIMIT_NAME + 1];
	const char *before, *after;
	bool is_crontab;
};

static bool
find_evidence(struct job *job, const char *command, struct evidence *e)
{
	enum result result = probe_lock(job, command);
	enum probe_scheduled found;

	if (result == RESULT_BUSY) {
		*e = (struct evidence){ .before = "the lock ",
			.after = "is held" };
		snprintf(e->name, sizeof(e->name), "%s", command);
		return true;
	}
	*e = (struct evidence){ .before = "", .after = "is scheduled" };
	if (result != RESULT_OK || !is_typed_by_hand(job->spec))
		return false;
	found = probe_find_scheduled(job->spec, command, e->name);
	e->is_crontab = found == PROBE_CRONTAB;
	return found != PROBE_NOTHING;
}

/* What follows "netflock" in the call that does MEANT for the name in E. */
static void
format_advice(char dst[static ADVICE_SIZE], const struct options_form *forms,
    const char *meant, const struct evidence *e)
{
	const struct options_form *form = options_form_of_word(forms, meant);
	bool takes_name =
	    form != NULL ? form->most > 0 : strcmp(meant, "--version") != 0;

	/* These two take jobs, and no crontab. */
	if (e->is_crontab && strcmp(meant, "--rerun") == 0)
		snprintf(dst, ADVICE_SIZE, "--crontab FILE %s %.200s/JOB",
		    meant, e->name);
	else if (e->is_crontab && strcmp(meant, "reset --retire") == 0)
		snprintf(dst, ADVICE_SIZE, "%s \"%.200s/*\"", meant, e->name);
	else if (takes_name)
		snprintf(dst, ADVICE_SIZE, "%s %.200s", meant, e->name);
	else
		snprintf(dst, ADVICE_SIZE, "%s", meant);
}

bool
guess_refuses(
    struct job *job, const struct options_typed *typed, struct failure *f)
{
	const char *meant = options_hint_guess(typed);
	struct message_facts facts = job_facts(job, STATUS_USAGE);
	char advice[ADVICE_SIZE];
	struct evidence e;

	if (meant == NULL || !is_other_lock(job, typed->argv[0]) ||
	    !find_evidence(job, typed->argv[0], &e))
		return false;
	format_advice(advice, typed->forms, meant, &e);
	failure_set(f, STATUS_USAGE,
	    "not a subcommand, and %s'%.200s' %s (did you mean "
	    "'netflock %s'?); to run it under this name, put -- before it",
	    e.before, e.name, e.after, advice);
	/* Like other usage errors, this is printed even with -q. */
	message_tell(MESSAGE_ALWAYS, typed->name, &facts, "%s", f->text);
	return true;
}
