/* SPDX-License-Identifier: MIT */
#include "lock/native/enlist.h"

#include <inttypes.h>
#include <string.h>

#include "lock/native/netflock.h"
#include "lock/roster.h"
#include "lock/roster_jobs.h"
#include "lock/walk.h"
#include "redis/topology/unreachable.h"

#define BATCH 256 /* jobs in one write */
#define WORDS 6	  /* of a request for one of them */

struct requests {
	struct operator *server;
	struct roster_job *jobs[BATCH];
	size_t count;
	size_t offset;	      /* of the first job that send_here() has sent */
	struct strings words; /* of all those requests */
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
		[ROSTER_BLOCK] = "shelve",
		[ROSTER_EXPORT] = "export",
		[ROSTER_EXPORT_SHARED] = "export_shared",
		[ROSTER_IMPORT] = "import",
		[ROSTER_DESCRIBE] = "describe",
		[ROSTER_IN_USE] = "in_use",
		[ROSTER_RUNNING] = "running" };
	const struct roster *roster = jobs->roster;
	const struct text *text =
	    job->action == ROSTER_IMPORT ? &job->carried : &roster->pause.text;
	struct claim_call call = { .due_ms = job->due_ms,
		.grace_ms = job->grace_ms,
		.attempts = job->attempts,
		.one_host = job->one_host,
		.host = jobs->host,
		.programs = "" };
	struct strings *words = &batch->words;
	char argument[CLAIM_ARGUMENT];
	struct schedule s;

	if (job->schedule != NULL) {
		s = (struct schedule){ span_of(job->schedule), *job->zone };
		call.schedule = &s;
	}
	claim_format(argument, &call);
	strings_format(words, "%s:{%s/%s}", prefix, roster->name, job->name);
	strings_add(words, actions[job->action]);
	strings_add(words, argument);
	strings_format(words, "%" PRId64, jobs->minute);
	strings_format(words, "%" PRId64, roster->revision);
	strings_add(words, text_string(text));
	batch->jobs[batch->count++] = job;
}

static bool
is_pending(const struct roster_job *job)
{
	return job->state == ROSTER_UNKNOWN && !job->left_out;
}

/* The next jobs that have no answer yet. */
static void
fill(struct requests *batch, const char *prefix, struct roster_jobs *jobs)
{
	batch->count = 0;
	strings_free(&batch->words);
	for (size_t i = 0; i < jobs->count && batch->count < BATCH; i++) {
		struct roster_job *job =
		    &jobs->all[(jobs->next + i) % jobs->count];

		if (is_pending(job))
			add_request(batch, prefix, jobs, job);
	}
}

static void
take_state(struct roster_job *job, struct reply *reply)
{
	static const char *const words[ROSTER_STATES] = {
		[ROSTER_UNCLAIMED] = "unclaimed",
		[ROSTER_PAUSED] = "paused",
		[ROSTER_FAILED] = "failed",
		[ROSTER_FAILED_HERE] = "failed-here",
		[ROSTER_OPEN] = "open",
		[ROSTER_DONE] = "done",
	};

	for (int state = ROSTER_UNCLAIMED; state < ROSTER_STATES; state++)
		if (strcmp(reply_word(reply), words[state]) == 0)
			job->state = (enum roster_state)state;
	if (job->state == ROSTER_DONE && reply_count(reply) > 1) {
		text_empty(&job->carried);
		text_put(&job->carried, reply_text(reply_at(reply, 1)));
	}
	if (job->state == ROSTER_UNCLAIMED)
		job->piled_up = reply_integer(reply_at(reply, 1), 0);
	reply_free(reply);
}

static void
take_reply(void *arg, size_t i, struct reply *reply)
{
	const struct requests *batch = arg;
	struct roster_job *job = batch->jobs[batch->offset + i];

	job->left_out = unreachable_is_target(
	    &batch->server->unreachable, batch->server->session, reply);
	take_state(job, reply);
}

/* Errors from the current node, such as MOVED, leave a job without a state. */
static enum result
send_here(
    struct requests *batch, size_t offset, size_t count, struct failure *f)
{
	struct operator *a = batch->server;
	struct session_batch q = { .kind = SESSION_ASK,
		.script = &script_enlist,
		.nkeys = 1,
		.argc = WORDS,
		.argv = (const char *const *)batch->words.all + WORDS * offset,
		.count = count,
		.each = take_reply,
		.arg = batch };
	enum result result;

	batch->offset = offset;
	a->deadline = deadline_now() + a->io_ns;
	session_follow_redirects(a->session, false);
	result = session_many(a->session, &q, a->deadline, f);
	session_follow_redirects(a->session, true);
	return result;
}

/* The first job goes alone: that finds its node and loads the script. */
static enum result
send_first(struct requests *batch, struct failure *f)
{
	struct operator *a = batch->server;
	struct roster_job *job = batch->jobs[0];
	struct session_request q = { .script = &script_enlist,
		.nkeys = 1,
		.argc = WORDS,
		.argv = (const char *const *)batch->words.all };
	struct reply *reply;
	enum result result;

	(void)session_stop_asking(a->session);
	/* See where a redirect leads before following it. */
	if (a->unreachable.count > 0) {
		result = send_here(batch, 0, 1, f);
		if (result != RESULT_OK || !is_pending(job))
			return result;
	}
	result = walk_call(a, &q, &reply, f);
	if (result != RESULT_OK)
		return result;
	take_state(job, reply);
	return is_pending(job) ? walk_unexpected(script_enlist.name, f)
			       : RESULT_OK;
}

/* Redirects to an unreachable node are no progress, and can recur for ever. */
static bool
has_answer(const struct requests *batch)
{
	for (size_t i = 0; i < batch->count; i++)
		if (batch->jobs[i]->state != ROSTER_UNKNOWN)
			return true;
	return false;
}

/* Send batches until one fails. */
static enum result
send_pending(struct operator *a, struct roster_jobs *jobs, struct failure *f)
{
	struct requests batch = { .server = a };
	enum result result = RESULT_OK;

	for (bool first = true;; first = false) {
		fill(&batch, a->prefix, jobs);
		if (batch.count == 0)
			break;
		/* With less time, a sound node could seem to hang. */
		if (!first || session_in_cluster(a->session))
			a->deadline = deadline_now() + a->io_ns;
		/* A job whose slot moves must not block those behind it. */
		jobs->next = (size_t)(batch.jobs[0] - jobs->all) + 1;
		result = send_first(&batch, f);
		if (result == RESULT_OK)
			result = send_here(&batch, 1, batch.count - 1, f);
		if (result != RESULT_OK)
			break;
		if (has_answer(&batch)) {
			jobs->on_batch(jobs->arg);
			operator_renew_patience(a);
		}
	}
	strings_free(&batch.words);
	return result;
}

static bool
has_lost_node(const struct operator *a, enum result result)
{
	return (result == RESULT_TIMEOUT || result == RESULT_BROKEN) &&
	       session_in_cluster(a->session);
}

enum result
enlist_jobs(struct operator *a, struct roster_jobs *jobs, struct failure *f)
{
	bool may_retry = a->unreachable.count == 0, incomplete = false;
	enum result result = send_pending(a, jobs, f);

	while (has_lost_node(a, result) &&
	       unreachable_add(&a->unreachable, a->session)) {
		a->node_failure = *f;
		/* A second timeout would delay the jobs of the other nodes. */
		may_retry &= deadline_now() < a->deadline;
		result = send_pending(a, jobs, f);
	}
	for (size_t i = 0; i < jobs->count; i++) {
		incomplete |= jobs->all[i].left_out;
		jobs->all[i].left_out = false;
	}
	if (result != RESULT_OK || !incomplete)
		return result;
	*f = a->node_failure;
	return may_retry ? RESULT_RETRY : RESULT_FAILED;
}
