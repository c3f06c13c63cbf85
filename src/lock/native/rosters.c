/* SPDX-License-Identifier: MIT */
#include "lock/native/rosters.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "lock/native/netflock.h"
#include "lock/roster.h"
#include "lock/walk.h"

#define BATCH 256 /* jobs in one write */
#define WORDS 4	  /* of a request for one of them */

/* Places in the reply to a visit. */
enum { VISIT_SETTLED = 1, VISIT_LIVE, VISIT_OTHER_ZONE, VISIT_DROPPED };

/* The arguments of roster.lua, besides the version. */
struct operation {
	const char *word, *subject;
	int64_t ms;
	const char *names; /* or NULL */
};

/* The caller frees *R in any case. */
static enum result
ask_roster(struct operator* a, const struct roster *roster, struct operation op,
    struct reply **r, struct failure *f)
{
	char key[NETFLOCK_KEY], ms[NETFLOCK_NUMBER];
	const char *const argv[] = { key, op.word, roster->version, op.subject,
		ms, op.names };
	struct session_request q = { .script = &script_roster,
		.nkeys = 1,
		.argc = op.names != NULL ? 6 : 5,
		.argv = argv };
	enum result result;

	/* With the slash, an ACL for the jobs covers their roster. */
	snprintf(key, sizeof(key), "%s:{%s/}:freed:#roster", a->prefix,
	    roster->name);
	snprintf(ms, sizeof(ms), "%" PRId64, op.ms);
	(void)session_stop_asking(a->session);
	result = walk_call(a, &q, r, f);
	if (result != RESULT_OK || strcmp(reply_word(*r), "ok") == 0)
		return result;
	if (strcmp(reply_word(*r), "foreign") == 0)
		return netflock_foreign(*r, f);
	return walk_unexpected(reply_word(*r), f);
}

static void
take_text(struct text *dst, const struct reply *r, size_t place)
{
	text_empty(dst);
	text_put(dst, reply_text(reply_at(r, place)));
}

enum result
rosters_visit(struct operator* a, struct roster *roster, struct failure *f)
{
	struct operation op = { "visit", roster->host, roster->life_ms,
		roster->names };
	struct reply *r;
	enum result result = ask_roster(a, roster, op, &r, f);

	if (result == RESULT_OK) {
		roster->settled = reply_integer(reply_at(r, VISIT_SETTLED), -1);
		take_text(&roster->live, r, VISIT_LIVE);
		take_text(&roster->other_zone, r, VISIT_OTHER_ZONE);
		take_text(&roster->dropped, r, VISIT_DROPPED);
	}
	reply_free(r);
	return result;
}

enum result
rosters_commit(
    struct operator* a, const struct roster *roster, struct failure *f)
{
	struct operation op = { "commit", text_string(&roster->live),
		roster->settled, text_string(&roster->dropped) };
	struct reply *r;
	enum result result = ask_roster(a, roster, op, &r, f);

	reply_free(r);
	return result;
}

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
	static const char *const actions[] = { [ROSTER_KEEP] = "keep",
		[ROSTER_AMEND] = "amend",
		[ROSTER_REPLACE] = "replace",
		[ROSTER_DROP] = "drop" };
	char argument[CLAIM_ARGUMENT] = "";

	if (job->action != ROSTER_DROP) {
		struct schedule s = { span_of(job->schedule), *job->zone };

		claim_format(argument, &(struct claim_call){ .schedule = &s,
					   .due_ms = job->due_ms,
					   .grace_ms = job->grace_ms,
					   .attempts = job->attempts,
					   .host = jobs->host,
					   .programs = "" });
	}
	text_format(&batch->words, "%s:{%s/%s}%c%s%c%s%c", prefix, jobs->name,
	    job->name, '\0', actions[job->action], '\0', argument, '\0');
	text_format(&batch->words, "%" PRId64 "%c", jobs->minute, '\0');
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
rosters_enlist(struct operator* a, struct roster_jobs *jobs, struct failure *f)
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
