/* SPDX-License-Identifier: MIT */
/*
 * The walk over all locks of the default protocol.
 *
 * SCAN finds several keys of a lock.  Its text stands for it; where that is
 * missing, its queue does.  So each lock is reported for one key only, and a
 * key of another type for itself.  A job outlives both, so in a walk with
 * summaries the first key that is found stands for the lock.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/deadline.h"
#include "base/failure.h"
#include "base/limits.h"
#include "base/seen.h"
#include "lock/native/migrate.h"
#include "lock/native/netflock.h"
#include "lock/native/netflock_snapshot.h"
#include "lock/operator.h"
#include "lock/walk.h"
#include "redis/session/session.h"

enum part { LOCK, QUEUE, PAST, OTHER, FOREIGN };

/* The keys that are read plainly; the last three only with summaries. */
enum { READ_TEXT, READ_QUEUE, READ_SUMMARY, READ_CLAIM, READ_HISTORY, READS };

static const char *const suffixes[READS] = { "", ":queue", SUMMARY_SUFFIX,
	CLAIM_SUFFIX, ":history" };

/* A key that SCAN returned, and the lock it belongs to. */
struct candidate {
	const char *key;
	enum part part;
	bool close; /* its text is not all there is to look at */
	char name[LIMIT_NAME + 1], keys[READS][NETFLOCK_KEY];
	char probe[NETFLOCK_KEY];
	struct snapshot in; /* from the plain reads, until it is reported */
};

#define BATCH 256 /* locks that are asked for in one write */

struct batch {
	struct operator* server;
	struct operator_walk *walk;
	size_t count; /* of the candidates */
	const char *argv[2 * READS * BATCH];
	struct candidate *asked[BATCH];
	size_t asked_count;	      /* while their histories are read */
	const struct script *script;  /* that ASKED were sent to */
	struct reply *replies[READS]; /* so far, for one candidate */
	char most[16];
	int64_t now_ms; /* the server's clock */
	bool bad;	/* a reply was none */
	struct candidate candidates[];
};

/* Which part of a lock the key with this SUFFIX is. */
static enum part
part_of(const char *suffix)
{
	static const char *const parts[] = { "", ":queue", ":history",
		":waiters", ":leases", ":holders", ":done", ":home" };

	for (size_t i = 0; i < sizeof(parts) / sizeof(*parts); i++)
		if (strcmp(suffix, parts[i]) == 0)
			return i < OTHER ? (enum part)i : OTHER;
	if (strcmp(suffix, ":freed:#failures") == 0)
		return PAST;
	return strncmp(suffix, ":freed:", 7) == 0 ? OTHER : FOREIGN;
}

/* Which part of which lock KEY is; false if it is none. */
static bool
parse_key(struct candidate *c, const char *prefix, const char *key, size_t len)
{
	/* A name may have braces, too: the last one counts. */
	const char *brace = strrchr(key, '}');
	size_t start = strlen(prefix) + 2;
	size_t end = brace != NULL ? (size_t)(brace - key) : 0;

	if (strlen(key) != len || end <= start || end - start > LIMIT_NAME)
		return false;
	*(char *)mempcpy(c->name, key + start, end - start) = '\0';
	*(char *)mempcpy(c->keys[READ_TEXT], key, end + 1) = '\0';
	c->key = key;
	c->part = part_of(brace + 1);
	c->in = (struct snapshot){ 0 };
	return c->part != FOREIGN;
}

static void
report(struct operator_walk *walk, const char *key, const struct snapshot *in)
{
	struct snapshot_text id = { key, strlen(key) };

	if (in->bad_key.len > 0)
		id = in->bad_key;
	if (!walk->done && seen_add(walk->seen, id.data, id.len))
		walk->done = !walk->found(walk->arg, in);
}

/* Report the lock IN, if C is the key that stands for it. */
static void
report_lock(
    const struct batch *b, const struct candidate *c, const struct snapshot *in)
{
	if (b->server->summaries)
		report(b->walk, c->keys[READ_TEXT], in);
	else if (in->bad_key.len > 0 || c->part == (in->exists ? LOCK : QUEUE))
		report(b->walk, c->key, in);
}

static size_t
read_count(const struct batch *b)
{
	return b->server->summaries ? READ_CLAIM + 1 : READ_QUEUE + 1;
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
	struct reply *text = r[READ_TEXT];
	bool whole = false;

	if (reply_kind(text) == REPLY_ERROR ||
	    reply_kind(r[READ_QUEUE]) != REPLY_INTEGER ||
	    (b->server->summaries &&
		(reply_kind(r[READ_SUMMARY]) == REPLY_ERROR ||
		    reply_kind(r[READ_CLAIM]) == REPLY_ERROR)))
		return false;
	r[READ_TEXT] = NULL; /* the snapshot takes it over */
	b->bad |= netflock_snapshot_text(&c->in, c->name, text,
		      reply_integer(r[READ_QUEUE], 0), b->now_ms, &whole) == -1;
	return whole && !b->bad;
}

/* Add the summary and the schedule.  Returns whether the summary is whole. */
static bool
read_job(struct batch *b, struct candidate *c)
{
	const struct reply *claim = b->replies[READ_CLAIM];
	bool whole =
	    netflock_snapshot_summary(&c->in, b->replies[READ_SUMMARY]);

	c->close = claim_parse(&c->in,
	    (struct snapshot_text){ reply_text(claim), reply_length(claim) });
	return whole;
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
	c->close = !read_plainly(b, c);
	if (!c->close && b->server->summaries && !read_job(b, c) && !c->close) {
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
		netflock_probe(c->probe, c->keys[READ_TEXT], c->name);
		*v++ = c->keys[READ_TEXT];
		*v++ = c->probe;
		*v++ = b->most;
		*v++ = b->walk->runs != NULL || b->server->summaries
			   ? NETFLOCK_RUNS
		       : b->walk->waiters > 0 ? "1"
					      : "0";
		if (migrate)
			*v++ = script_inspect.name;
	}
	return many(b, &batch, f);
}

static const char *
key_of(struct candidate *c, size_t read)
{
	const char *suffix = suffixes[read];
	size_t len = strlen(c->keys[READ_TEXT]);

	memmove(c->keys[read], c->keys[READ_TEXT], len);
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
		*v++ = key_of(b->asked[i], READ_HISTORY);
		*v++ = "0";
		*v++ = NETFLOCK_RUNS;
	}
	return many(b, &batch, f);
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
	enum result result;

	for (size_t i = 0; i < b->count; i++) {
		for (size_t read = 0; read < read_count(b); read++) {
			*v++ = read == READ_QUEUE ? "ZCARD" : "GET";
			*v++ = key_of(&b->candidates[i], read);
		}
	}
	b->asked_count = 0;
	result = many(b, &batch, f);
	free_replies(b);
	if (result == RESULT_OK)
		result = look_at_histories(b, f);
	for (size_t i = 0; i < b->asked_count; i++)
		snapshot_free(&b->asked[i]->in);
	return result;
}

/* Look at the candidates that have come together. */
static enum result
look(struct batch *b, struct failure *f)
{
	/* To tell of each who waits, and of runs, takes more than one text. */
	bool closely = b->walk->runs != NULL || b->walk->waiters > 0;
	enum result result = RESULT_OK;

	for (size_t i = 0; i < b->count; i++)
		b->candidates[i].close = closely;
	if (!closely)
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

static bool
is_needed(const struct batch *b, const struct candidate *c)
{
	const char *lock = c->keys[READ_TEXT];

	if (b->server->summaries)
		return !seen_has(b->walk->seen, lock, strlen(lock));
	return c->part == LOCK ||
	       c->part == (b->walk->runs != NULL ? PAST : QUEUE);
}

static enum result
add_key(struct batch *b, const struct reply *key, struct failure *f)
{
	struct candidate *c = &b->candidates[b->count];
	const char *text = reply_text(key);
	size_t len = reply_length(key);
	bool ours = parse_key(c, b->server->prefix, text, len);
	struct snapshot in;

	if (!ours && b->walk->runs == NULL) {
		snapshot_foreign(&in, text, len);
		report(b->walk, text, &in);
	}
	if (ours && is_needed(b, c))
		b->count++;
	return b->count < BATCH ? RESULT_OK : look(b, f);
}

/* The server's clock, which the instants in the texts are of. */
static enum result
ask_time(struct batch *b, struct failure *f)
{
	static const char *const argv[] = { "TIME" };
	struct session_request q = { .argc = 1, .argv = argv };
	struct reply *r;
	enum result result = walk_call(b->server, &q, &r, f);

	if (result != RESULT_OK)
		return result;
	b->now_ms = strtoll(reply_text(reply_at(r, 0)), NULL, 10) * 1000 +
		    strtoll(reply_text(reply_at(r, 1)), NULL, 10) / 1000;
	reply_free(r);
	return RESULT_OK;
}

static enum result
list_page(struct batch *b, struct failure *f)
{
	struct operator_walk *walk = b->walk;
	char match[LIMIT_PREFIX + 8];
	const struct reply *keys;
	struct reply *r;
	enum result result;

	snprintf(b->most, sizeof(b->most), "%d", walk->waiters);
	/* The prefix has no character that means something to MATCH. */
	snprintf(
	    match, sizeof(match), "%.*s:{*", LIMIT_PREFIX, b->server->prefix);
	result = walk_scan(b->server, walk, match, &r, f);
	if (result == RESULT_OK)
		result = ask_time(b, f);
	keys = reply_at(r, 1);
	for (size_t i = 0;
	     i < reply_count(keys) && result == RESULT_OK && !walk->done; i++)
		result = add_key(b, reply_at(keys, i), f);
	if (result == RESULT_OK && !walk->done && b->count > 0)
		result = look(b, f);
	if (result == RESULT_OK && !walk->done)
		result = walk_advance(walk, r, f);
	reply_free(r);
	return result;
}

enum result
netflock_list(struct operator* a, struct operator_walk *walk, struct failure *f)
{
	struct batch *b = malloc(sizeof(*b) + BATCH * sizeof(*b->candidates));
	enum result result;

	if (b == NULL)
		return lock_fail(f, STATUS_OS, "out of memory");
	*b = (struct batch){ .server = a, .walk = walk };
	result = list_page(b, f);
	free(b);
	return result;
}
