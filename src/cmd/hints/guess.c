/* SPDX-License-Identifier: MIT */
#include "cmd/hints/guess.h"

#include <stdio.h>
#include <string.h>

#include "base/error/failure.h"
#include "base/error/limits.h"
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

/* A scheduled call, or one that a job makes, was not typed just now. */
static bool
is_typed_by_hand(const struct job_spec *spec)
{
	return spec->lock.schedule == NULL && spec->caller.chain[0] == '\0' &&
	       options_hint_on_terminal();
}

/* What the server says of the command's word. */
struct evidence {
	char name[LIMIT_NAME + 1]; /* of the lock, job or crontab */
	bool is_held;
	enum probe_scheduled scheduled;
};

static void
find_evidence(struct job *job, const char *command, struct evidence *e)
{
	enum result result = probe_lock(job, command);

	*e = (struct evidence){ .is_held = result == RESULT_BUSY };
	snprintf(e->name, sizeof(e->name), "%s", command);
	if (e->is_held || !is_typed_by_hand(job->spec))
		return;
	e->scheduled = result == RESULT_OK
			   ? probe_find_scheduled(job->spec, command, e->name)
			   : PROBE_INCOMPLETE;
}

/* A subcommand, with the placeholders that follow its NAME. */
struct call {
	const char *words, *name_end, *rest;
};

static struct call
call_for(const struct options_form *form, const char *meant,
    const struct evidence *e)
{
	bool is_crontab = e->scheduled == PROBE_CRONTAB;
	struct call call = { .words = meant, .name_end = "", .rest = "" };

	if (strcmp(meant, "--rerun") == 0) {
		bool in_file = is_crontab || strchr(e->name, '/') != NULL;

		call.words = in_file ? "--crontab FILE --rerun"
				     : "--schedule CRON --rerun";
		call.name_end = is_crontab ? "/JOB" : "";
		call.rest = in_file ? "" : " COMMAND";
	} else if (is_crontab && strncmp(meant, "reset", 5) == 0) {
		call.words = form != NULL ? "reset-all --match" : meant;
		call.name_end = "/*";
	} else if (form != NULL && form->operands == OPTIONS_HOLDER) {
		call.rest = " TOKEN";
	} else if (form != NULL && form->operands == OPTIONS_COMMAND) {
		call.rest = " COMMAND";
	}
	return call;
}

/* The call that does MEANT for the name in E. */
static void
put_meant(struct text *out, const struct job *job,
    const struct options_typed *typed, const char *meant,
    const struct evidence *e)
{
	const struct options_form *form =
	    options_form_of_word(typed->forms, meant);
	struct call call = call_for(form, meant, e);
	char name[sizeof(e->name) + sizeof("/JOB")], text[ADVICE_SIZE];

	snprintf(name, sizeof(name), "%s%s", e->name, call.name_end);
	if (span_is_listed("help --version", span_of(meant)))
		text_format(out, "netflock %s", meant);
	else if (strncmp(call.words, "reset-all", 9) == 0)
		text_put(out, cmd_advise_match(text, job->server, name));
	else
		text_format(out, "%s%s",
		    advice_command(text, job->server, call.words, name),
		    call.rest);
}

static void
explain(struct failure *f, const struct job *job,
    const struct options_typed *typed, const struct evidence *e)
{
	struct text meant = { 0 }, run = { 0 };
	char call[ADVICE_SIZE];

	put_meant(&meant, job, typed, options_hint_guess(typed), e);
	text_put(&run, advice_command(call, job->server, "run", typed->name));
	for (char **word = typed->argv; *word != NULL; word++)
		advice_add_word(&run, *word, "WORD");
	if (e->scheduled == PROBE_INCOMPLETE)
		failure_set(f, STATUS_USAGE,
		    "not a subcommand, and the search for a job '%.60s' is "
		    "incomplete (did you mean '%s'?); to run it under this "
		    "name, add run: %s",
		    e->name, text_string(&meant), text_string(&run));
	else
		failure_set(f, STATUS_USAGE,
		    "not a subcommand, and %s'%.200s' is %s (did you mean "
		    "'%s'?); to run it under this name, put -- before it",
		    e->is_held ? "the lock " : "", e->name,
		    e->is_held ? "held" : "scheduled", text_string(&meant));
	text_free(&meant);
	text_free(&run);
}

bool
guess_refuses(struct job *job, const struct options_typed *typed,
    bool would_run, struct failure *f)
{
	struct message_facts facts = job_facts(job, STATUS_USAGE);
	struct evidence e;

	if (options_hint_guess(typed) == NULL ||
	    !is_other_lock(job, typed->argv[0]))
		return false;
	find_evidence(job, typed->argv[0], &e);
	if ((!e.is_held && e.scheduled == PROBE_NOTHING) ||
	    (e.scheduled == PROBE_INCOMPLETE && !would_run))
		return false;
	explain(f, job, typed, &e);
	/* Like other usage errors, this is printed even with -q. */
	message_tell(MESSAGE_ALWAYS, typed->name, &facts, "%s", f->text);
	return true;
}
