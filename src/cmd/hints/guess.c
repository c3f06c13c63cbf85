/* SPDX-License-Identifier: MIT */
#include "cmd/hints/guess.h"

#include <string.h>
#include <unistd.h>

#include "base/error/failure.h"
#include "base/message.h"
#include "base/text/span.h"
#include "cmd/call/cmd.h"
#include "cmd/hints/probe.h"
#include "options/form.h"
#include "options/hint.h"
#include "run/job.h"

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

/*
 * A scheduled call, or one that a job makes, was not typed just now.  The
 * standard output does not count, because people type "logs NAME | tail".
 */
static bool
is_typed_by_hand(const struct job_spec *spec)
{
	return spec->lock.schedule == NULL && spec->caller.chain[0] == '\0' &&
	       isatty(STDERR_FILENO);
}

/* The call that does MEANT for the command of TYPED, taken as a name. */
static void
put_meant(struct text *out, const struct job *job,
    const struct options_typed *typed, const char *meant)
{
	const struct options_form *form =
	    options_form_of_word(typed->forms, meant);
	const char *name = typed->argv[0], *words = meant, *rest = "";
	char text[ADVICE_SIZE];

	if (strcmp(meant, "--rerun") == 0) {
		bool in_file = strchr(name, '/') != NULL;

		words = in_file ? "--crontab FILE --rerun"
				: "--schedule CRON --rerun";
		rest = in_file ? "" : " COMMAND";
	} else if (form != NULL && form->operands == OPTIONS_HOLDER) {
		rest = " TOKEN";
	} else if (form != NULL && form->operands == OPTIONS_COMMAND) {
		rest = " COMMAND";
	}
	if (span_is_listed("help --version", span_of(meant)))
		text_format(out, "netflock %s", meant);
	else if (strcmp(meant, "reset-all") == 0)
		text_put(out, cmd_advise_match(text, job->server, name));
	else
		text_format(out, "%s%s",
		    advice_command(text, job->server, words, name), rest);
}

static void
explain(
    struct failure *f, const struct job *job, const struct options_typed *typed)
{
	struct text meant = { 0 }, run = { 0 };
	char call[ADVICE_SIZE];

	put_meant(&meant, job, typed, options_hint_guess(typed));
	text_put(&run, advice_command(call, job->server, "run", typed->name));
	for (char **word = typed->argv; *word != NULL; word++)
		advice_add_word(&run, *word, "WORD");
	if (is_typed_by_hand(job->spec))
		failure_set(f, STATUS_USAGE,
		    "not a subcommand (did you mean '%s'?); to use it as the "
		    "name of a lock, add run: %s",
		    text_string(&meant), text_string(&run));
	else
		failure_set(f, STATUS_USAGE,
		    "not a subcommand, and the lock '%.200s' is held (did you "
		    "mean '%s'?); to run it under this name, put -- before it",
		    typed->argv[0], text_string(&meant));
	text_free(&meant);
	text_free(&run);
}

bool
guess_refuses(
    struct job *job, const struct options_typed *typed, struct failure *f)
{
	struct message_facts facts = job_facts(job, STATUS_USAGE);

	if (options_hint_guess(typed) == NULL ||
	    !is_other_lock(job, typed->argv[0]))
		return false;
	if (!is_typed_by_hand(job->spec) &&
	    probe_lock(job, typed->argv[0], NULL) != RESULT_BUSY)
		return false;
	explain(f, job, typed);
	/* Like other usage errors, this is printed even with -q. */
	message_tell(MESSAGE_ALWAYS, typed->name, &facts, "%s", f->text);
	return true;
}
