/* SPDX-License-Identifier: MIT */
#include "lock/native/batch.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error/failure.h"
#include "base/error/limits.h"
#include "base/error/memory.h"
#include "base/text/seen.h"
#include "base/time/deadline.h"
#include "lock/native/migrate.h"
#include "lock/native/netflock.h"
#include "lock/native/netflock_snapshot.h"
#include "lock/native/parts.h"
#include "lock/native/record.h"
#include "lock/native/zones.h"
#include "lock/token.h"
#include "lock/walk.h"
#include "redis/session/session.h"

/* The parts that are read plainly; those of a job only with summaries. */
#define READS (PARTS_HISTORY + 1)

/* A key that SCAN returned, and the lock it belongs to. */
struct candidate {
	const char *key;
	enum parts_id part;
	bool close; /* its text is not all there is to look at */
	char name[LIMIT_NAME + 1], keys[READS][NETFLOCK_KEY];
	char probe[NETFLOCK_KEY], channel[NETFLOCK_KEY + TOKEN_SIZE];
	struct snapshot in; /* from the plain reads, until it is reported */
};

#define BATCH 256 /* locks that are asked for in one write */

struct batch {
	struct operator *server;
	struct operator_walk *walk;
	size_t count; /* of the candidates */
	const char *argv[2 * READS * BATCH];
	struct candidate *asked[BATCH];
	size_t asked_count;	      /* in the second round of plain reads */
	const struct script *script;  /* that ASKED were sent to */
	struct reply *replies[READS]; /* so far, for one candidate */
	char most[16];
	int64_t now_ms; /* the server's clock */
	bool bad;	/* a reply was none */
	struct candidate candidates[];
};

/*
 * Report the lock IN, unless that was done.  A job is reported for any key.  A
 * lock is reported for its main key, without one for its queue, and if it is
 * damaged for the damaged key.
 */
static void
report_lock(
    const struct batch *b, const struct candidate *c, const struct snapshot *in)
{
	struct operator_walk *walk = b->walk;
	bool job = b->server->summaries;
	const char *key = job ? c->keys[PARTS_MAIN] : c->key;
	struct span id = span_of(key);

	if (!job && in->bad_key.len > 0)
		id = in->bad_key;
	else if (!job && c->part != (in->exists ? PARTS_MAIN : PARTS_QUEUE))
		return;
	if (!walk->done && seen_add(walk->seen, id.at, id.len))
		walk->done = !walk->found(walk->arg, in);
}

static size_t
read_count(const struct batch *b)
{
	return b->server->summaries ? PARTS_ZONES + 1 : PARTS_QUEUE + 1;
}

static void
free_replies(struct batch *b)
{
	for (size_t i = 0; i < READS; i++) {
		reply_free(b->replies[i]);
		b->replies[i] = NULL;
	}
}

/* Fill c->in from the plain reads.  Returns false if they are not enough. */
static bool
read_plainly(struct batch *b, struct candidate *c)
{
	struct reply **r = b->replies;
	struct reply *text = r[PARTS_MAIN];

	for (size_t i = 0; i < read_count(b); i++)
		if (reply_kind(r[i]) == REPLY_ERROR)
			return false;
	if (reply_kind(r[PARTS_QUEUE]) != REPLY_INTEGER)
		return false;
	r[PARTS_MAIN] = NULL; /* the snapshot takes it over */
	return netflock_snapshot_text(
	    &c->in, c->name, text, reply_integer(r[PARTS_QUEUE], 0), b->now_ms);
}

/*
 * A walk that lists waiters also shows who is connected.  That takes the script
 * if there are waiters, or if the holder's channel may belong to another lock.
 */
static bool
lacks_clients(const struct batch *b, const struct snapshot *in)
{
	bool has_names = in->holder_count > 0 && in->holders[0].names.count > 1;

	return b->walk->waiters > 0 && (in->waiting > 0 || has_names);
}

/* Add the summary and the schedule.  Returns false if the history is needed. */
static bool
read_job(struct batch *b, struct candidate *c)
{
	c->close = claim_parse(&c->in, record_text(b->replies[PARTS_SCHEDULE]),
	    record_text(b->replies[PARTS_PAUSE]));
	zones_apply(&c->in, record_text(b->replies[PARTS_ZONES]));
	return netflock_snapshot_summary(&c->in, b->replies[PARTS_SUMMARY]) ||
	       b->server->no_runs;
}

/* Whether a second round must read the history, or the holder's channel. */
static bool
needs_second_round(struct batch *b, struct candidate *c)
{
	if (b->server->summaries)
		return !read_job(b, c) && !c->close;
	return b->walk->waiters > 0 && c->in.holder_count > 0;
}

static void
take(void *arg, size_t i, struct reply *reply)
{
	struct batch *b = arg;
	size_t count = read_count(b);
	struct candidate *c = &b->candidates[i / count];

	b->replies[i % count] = reply;
	if (i % count < count - 1) {
		/* The other keys need not have moved with this one. */
		(void)session_stop_asking(b->server->session);
		return;
	}
	c->close = c->close || !read_plainly(b, c) || lacks_clients(b, &c->in);
	if (!c->close && needs_second_round(b, c)) {
		b->asked[b->asked_count++] = c;
	} else {
		if (!c->close)
			report_lock(b, c, &c->in);
		snapshot_free(&c->in);
	}
	free_replies(b);
}

/* The history of a job whose summary may lack its last success. */
static void
take_history(void *arg, size_t i, struct reply *reply)
{
	struct batch *b = arg;
	struct candidate *c = b->asked[i];

	c->close = reply_kind(reply) == REPLY_ERROR;
	if (!c->close) {
		netflock_snapshot_history(&c->in, reply);
		report_lock(b, c, &c->in);
	}
	reply_free(reply);
}

static void
take_subscribers(void *arg, size_t i, struct reply *reply)
{
	struct batch *b = arg;
	struct candidate *c = b->asked[i];

	c->in.holders[0].live = reply_integer(reply_at(reply, 1), 0) > 0;
	report_lock(b, c, &c->in);
	reply_free(reply);
}

/* One reply for each: all that is to be known of it. */
static void
take_closely(void *arg, size_t i, struct reply *reply)
{
	struct batch *b = arg;
	struct candidate *c = b->asked[i];
	struct operator_walk *walk = b->walk;
	struct snapshot_runs runs;
	struct snapshot in;

	c->close = migrate_redirects(b->script, reply);
	if (c->close) {
		reply_free(reply);
		return;
	}
	if (walk->runs != NULL) {
		if (netflock_snapshot_runs(&runs, reply) == -1)
			b->bad = true;
		else if (walk->done ||
			 !seen_add(walk->seen, c->name, strlen(c->name)))
			snapshot_runs_free(&runs);
		else
			walk->done = !walk->runs(walk->arg, c->name, &runs);
		return;
	}
	if (netflock_snapshot(&in, c->name, reply) == -1) {
		b->bad = true;
		return;
	}
	report_lock(b, c, &in);
	snapshot_free(&in);
}

/* Send BATCH, whose words are in b->argv. */
static enum result
many(struct batch *b, struct session_batch *batch, struct failure *f)
{
	enum result result = RESULT_OK;

	batch->argv = b->argv;
	batch->arg = b;
	/* The server has answered: each batch has a time of its own. */
	if (batch->count > 0)
		result = session_many(b->server->session, batch,
		    deadline_now() + b->server->io_ns, f);
	return result == RESULT_OK && b->bad ? walk_unexpected("inspect", f)
					     : result;
}

/* To describe the runs takes more than the plain reads. */
static bool
needs_script(const struct batch *b)
{
	return b->walk->runs != NULL ||
	       (b->walk->waiters > 0 && !b->server->no_runs);
}

/* Look at the candidates whose text is not enough. */
static enum result
look_closely(struct batch *b, const struct script *script, struct failure *f)
{
	const char **v = b->argv;
	bool migrate = script == &script_migrate;
	struct session_batch batch = { .script = script,
		.nkeys = 2,
		.argc = migrate ? 5 : 4,
		.each = take_closely };

	b->script = script;
	for (size_t i = 0; i < b->count; i++) {
		struct candidate *c = &b->candidates[i];

		if (!c->close)
			continue;
		b->asked[batch.count++] = c;
		netflock_probe(c->probe, c->keys[PARTS_MAIN], c->name);
		*v++ = c->keys[PARTS_MAIN];
		*v++ = c->probe;
		*v++ = b->most;
		*v++ = b->walk->runs != NULL || b->server->summaries
			   ? NETFLOCK_JOB_RUNS(b->server)
		       : needs_script(b) ? "1"
					 : "0";
		if (migrate)
			*v++ = script_inspect.name;
	}
	return many(b, &batch, f);
}

static const char *
key_of(struct candidate *c, size_t read)
{
	const char *suffix = parts[read].suffix;
	size_t len = strlen(c->keys[PARTS_MAIN]);

	memmove(c->keys[read], c->keys[PARTS_MAIN], len);
	memcpy(c->keys[read] + len, suffix, strlen(suffix) + 1);
	return c->keys[read];
}

static enum result
look_at_histories(struct batch *b, struct failure *f)
{
	const char **v = b->argv;
	struct session_batch batch = { .kind = SESSION_ASK,
		.argc = 4,
		.count = b->asked_count,
		.each = take_history };

	for (size_t i = 0; i < batch.count; i++) {
		*v++ = "LRANGE";
		*v++ = key_of(b->asked[i], PARTS_HISTORY);
		*v++ = "0";
		*v++ = NETFLOCK_RUNS;
	}
	return many(b, &batch, f);
}

static enum result
look_at_channels(struct batch *b, struct failure *f)
{
	const char **v = b->argv;
	struct session_batch batch = { .kind = SESSION_ASK,
		.argc = 3,
		.count = b->asked_count,
		.each = take_subscribers };

	for (size_t i = 0; i < batch.count; i++) {
		struct candidate *c = b->asked[i];
		struct span id = c->in.holders[0].id;

		snprintf(c->channel, sizeof(c->channel), "%s:%.*s",
		    c->keys[PARTS_MAIN], SPAN_ARGS(id));
		*v++ = "PUBSUB";
		*v++ = "NUMSUB";
		*v++ = c->channel;
	}
	return many(b, &batch, f);
}

/* The server's clock, which the instants in the texts are of. */
static enum result
ask_time(struct batch *b, struct failure *f)
{
	static const char *const argv[] = { "TIME" };
	struct session_request q = { .argc = 1, .argv = argv };
	struct reply *reply;

	b->server->deadline = deadline_now() + b->server->io_ns;
	enum result result = walk_call(b->server, &q, &reply, f);

	b->now_ms = reply_time_us(reply) / 1000;
	reply_free(reply);
	return result;
}

/* Plain commands cost the server a twentieth of what inspect.lua does. */
static enum result
look_plainly(struct batch *b, struct failure *f)
{
	const char **v = b->argv;
	struct session_batch batch = { .kind = SESSION_ASK,
		.argc = 2,
		.count = read_count(b) * b->count,
		.each = take };
	enum result result = ask_time(b, f);

	if (result != RESULT_OK)
		return result;
	for (size_t i = 0; i < b->count; i++) {
		for (size_t read = 0; read < read_count(b); read++) {
			*v++ = read == PARTS_QUEUE ? "ZCARD" : "GET";
			*v++ = key_of(&b->candidates[i], read);
		}
	}
	b->asked_count = 0;
	result = many(b, &batch, f);
	free_replies(b);
	if (result == RESULT_OK)
		result = b->server->summaries ? look_at_histories(b, f)
					      : look_at_channels(b, f);
	for (size_t i = 0; i < b->asked_count; i++)
		snapshot_free(&b->asked[i]->in);
	return result;
}

enum result
batch_flush(struct batch *b, struct failure *f)
{
	enum result result = RESULT_OK;

	if (b->walk->done)
		b->count = 0;
	if (b->count > 0 && !needs_script(b))
		result = look_plainly(b, f);
	if (result == RESULT_OK)
		result = look_closely(b, &script_inspect, f);
	/* Locks in format 1, then those that were migrated in between. */
	if (result == RESULT_OK)
		result = look_closely(b, &script_migrate, f);
	if (result == RESULT_OK)
		result = look_closely(b, &script_inspect, f);
	b->count = 0;
	return result;
}

enum result
batch_add(struct batch *b, const char *key, bool suspect, struct failure *f)
{
	struct candidate *c = &b->candidates[b->count];
	size_t start = strlen(b->server->prefix) + strlen(":{");
	size_t end = (size_t)(strrchr(key, '}') - key);

	if (b->walk->runs == NULL && seen_has(b->walk->seen, key, strlen(key)))
		return RESULT_OK;
	*(char *)mempcpy(c->name, key + start, end - start) = '\0';
	*(char *)mempcpy(c->keys[PARTS_MAIN], key, end + 1) = '\0';
	c->key = key;
	c->part = parts_find(key);
	c->close = suspect || needs_script(b);
	c->in = (struct snapshot){ 0 };
	return ++b->count < BATCH ? RESULT_OK : batch_flush(b, f);
}

struct batch *
batch_new(struct operator *a, struct operator_walk *walk)
{
	struct batch *b =
	    memory_need(malloc(sizeof(*b) + BATCH * sizeof(*b->candidates)));

	*b = (struct batch){ .server = a, .walk = walk };
	snprintf(b->most, sizeof(b->most), "%d", walk->waiters);
	return b;
}
