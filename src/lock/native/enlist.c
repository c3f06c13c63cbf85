/* SPDX-License-Identifier: MIT */
#include "lock/native/enlist.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "lock/native/netflock.h"
#include "lock/roster.h"
#include "lock/roster_jobs.h"
#include "lock/walk.h"

#define BATCH 256 /* jobs in one write */
#define WORDS 6	  /* of a request for one of them */

struct requests {
	struct roster_job *jobs[BATCH];
	size_t count;
	struct text words; /* each ends with a NUL */
	const char *argv[WORDS * BATCH];
};

static void
add_request(struct requests *batch, const char *prefix,
    const struct roster_jobs *jobs, struct roster_job *job)
{
	static const char *const actions[] = { [ROSTER_ASK] = "ask",
		[ROSTER_KEEP] = "keep",
		[ROSTER_AMEND] = "amend",
		[ROSTER_REPLACE] = "replace",
		[ROSTER_DROP] = "drop",
		[ROSTER_SHELVE] = "shelve",
		[ROSTER_EXPORT] = "export",
		[ROSTER_IMPORT] = "import",
		[ROSTER_DESCRIBE] = "describe",
		[ROSTER_RUNNING] = "running" };
	const struct roster *roster = jobs->roster;
	const struct text *text =
	    job->action == ROSTER_IMPORT ? &job->carried : &roster->pause.text;
	struct claim_call call = { .due_ms = job->due_ms,
		.grace_ms = job->grace_ms,
		.attempts = job->attempts,
		.host = jobs->host,
		.programs = "" };
	char argument[CLAIM_ARGUMENT];
	struct schedule s;

	if (job->schedule != NULL) {
		s = (struct schedule){ span_of(job->schedule), *job->zone };
		call.schedule = &s;
	}
	claim_format(argument, &call);
	text_format(&batch->words, "%s:{%s/%s}%c%s%c%s%c", prefix, roster->name,
	    job->name, '\0', actions[job->action], '\0', argument, '\0');
	text_format(&batch->words, "%" PRId64 "%c%" PRId64 "%c%s%c",
	    jobs->minute, '\0', roster->revision, '\0', text_string(text),
	    '\0');
	batch->jobs[batch->count++] = job;
}

/* The next jobs that have no answer yet. */
static void
fill(struct requests *batch, const char *prefix, struct roster_jobs *jobs)
{
	const char *word;

	batch->count = 0;
	text_empty(&batch->words);
	for (size_t i = 0; i < jobs->count && batch->count < BATCH; i++) {
		struct roster_job *job =
		    &jobs->all[(jobs->next + i) % jobs->count];

		if (job->state == ROSTER_UNKNOWN)
			add_request(batch, prefix, jobs, job);
	}
	word = batch->words.data;
	for (size_t i = 0; !batch->words.failed && i < WORDS * batch->count;
	     i++) {
		batch->argv[i] = word;
		word += strlen(word) + 1;
	}
}

static void
take_state(void *arg, size_t i, struct reply *reply)
{
	static const char *const words[ROSTER_STATES] = {
		[ROSTER_UNCLAIMED] = "unclaimed",
		[ROSTER_PAUSED] = "paused",
		[ROSTER_FAILED] = "failed",
		[ROSTER_FAILED_HERE] = "failed-here",
		[ROSTER_OPEN] = "open",
		[ROSTER_DONE] = "done",
	};
	struct roster_job **jobs = arg;

	for (int state = ROSTER_UNCLAIMED; state < ROSTER_STATES; state++)
		if (strcmp(reply_word(reply), words[state]) == 0)
			jobs[i]->state = (enum roster_state)state;
	if (jobs[i]->state == ROSTER_DONE && reply_count(reply) > 1)
		text_put(&jobs[i]->carried, reply_text(reply_at(reply, 1)));
	reply_free(reply);
}

/*
 * The first job goes alone: that finds its node and loads the script.  Errors
 * for the others, such as MOVED, leave them to a later batch.
 */
static enum result
send_batch(struct operator* a, struct requests *batch, struct failure *f)
{
	struct session_request first = { .script = &script_enlist,
		.nkeys = 1,
		.argc = WORDS,
		.argv = batch->argv };
	struct session_batch rest = { .kind = SESSION_ASK,
		.script = &script_enlist,
		.nkeys = 1,
		.argc = WORDS,
		.argv = batch->argv + WORDS,
		.count = batch->count - 1,
		.each = take_state,
		.arg = batch->jobs + 1 };
	struct reply *reply;
	enum result result;

	(void)session_stop_asking(a->session);
	result = walk_call(a, &first, &reply, f);
	if (result != RESULT_OK)
		return result;
	take_state(batch->jobs, 0, reply);
	if (batch->jobs[0]->state == ROSTER_UNKNOWN)
		return walk_unexpected(script_enlist.name, f);
	return session_many(a->session, &rest, deadline_now() + a->io_ns, f);
}

enum result
enlist_jobs(struct operator* a, struct roster_jobs *jobs, struct failure *f)
{
	struct requests batch = { .count = 0 };
	enum result result = RESULT_OK;

	while (result == RESULT_OK) {
		fill(&batch, a->prefix, jobs);
		if (batch.count == 0)
			break;
		/* A job whose node fails must not block those behind it. */
		jobs->next = (size_t)(batch.jobs[0] - jobs->all) + 1;
		result = batch.words.failed
			     ? lock_fail(f, STATUS_OS, "out of memory")
			     : send_batch(a, &batch, f);
		a->deadline = deadline_now() + a->io_ns;
	}
	text_free(&batch.words);
	return result;
}
