/* SPDX-License-Identifier: MIT */
/*
 * The default protocol as operators use it: inspect, reset, and the walk over
 * all locks.  docs/protocol.md says what is sent and what comes back.
 *
 * The walk: SCAN finds several keys of a lock.  Its text stands for it; where that
 * is missing, its queue does.  So each lock is reported for one key only, and a
 * key of another type for itself.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/deadline.h"
#include "base/failure.h"
#include "base/limits.h"
#include "base/seen.h"
#include "base/status.h"
#include "lock/native/migrate.h"
#include "lock/native/netflock.h"
#include "lock/native/netflock_snapshot.h"
#include "lock/operator.h"
#include "lock/native/record.h"
#include "lock/walk.h"
#include "redis/cluster.h"
#include "redis/session.h"

#define KEY_SIZE (LIMIT_PREFIX + LIMIT_NAME + sizeof(":{}:holders"))
#define HISTORY "1000" /* runs; no more are ever kept */

static void
make_key(char key[static KEY_SIZE], const struct operator *a, const char *name)
{
	snprintf(key, KEY_SIZE, "%.*s:{%.*s}", LIMIT_PREFIX, a->prefix,
	    LIMIT_NAME, name);
}

/*
 * The second key for inspect.lua.  It never exists, so a cluster refuses the
 * request while the slot moves.  After an empty hash tag it would be in another
 * slot.
 */
static void
make_probe(char probe[static KEY_SIZE], const struct operator *a,
    const char *name)
{
	make_key(probe, a, name);
	if (name[0] != '}')
		memcpy(probe + strlen(probe), ":freed:", sizeof(":freed:"));
}

/* Send Q with the keys and arguments W, whichever format the lock has. */
static enum result
call(struct operator *a, struct session_request q, struct netflock_words *w,
    struct reply **r, struct failure *f)
{
	const struct script *original = q.script;
	enum result result;

	q.argv = w->at;
	q.lens = w->lens;
	for (;;) {
		q.argc = w->count;
		result = walk_call(a, &q, r, f);
		if (result != RESULT_OK || !migrate_redirects(q.script, *r))
			return result;
		reply_free(*r);
		q.script = migrate_redirect(q.script, original, w);
	}
}

/* Ask SCRIPT about the lock NAME, with COUNT ARGUMENTS. */
static enum result
ask(struct operator *a, const struct script *script, const char *name,
    const char *const *arguments, size_t count, struct reply **r,
    struct failure *f)
{
	char key[KEY_SIZE], probe[KEY_SIZE];
	struct netflock_words w = { .count = 0 };
	struct session_request q = { .script = script };
	enum result result;

	make_key(key, a, name);
	netflock_add_word(&w, key, strlen(key));
	make_probe(probe, a, name);
	if (script == &script_inspect)
		netflock_add_word(&w, probe, strlen(probe));
	q.nkeys = w.count;
	for (size_t i = 0; i < count; i++)
		netflock_add_word(&w, arguments[i], strlen(arguments[i]));
	result = call(a, q, &w, r, f);
	if (result == RESULT_OK && script != &script_inspect &&
	    strcmp(reply_word(*r), "foreign") == 0) {
		result = netflock_foreign(*r, f);
		reply_free(*r);
	}
	return result;
}

/*
 * Ask for the holders that have TOKEN.  While the slot moves, only the key with
 * the holder's record is read, so that its lease can still be renewed.
 */
static enum result
find_holder(struct operator *a, const char *name, const char *token,
    struct reply **r, struct failure *f)
{
	char key[KEY_SIZE];
	const char *const argv[] = { key, "0", "0", token, "1" };
	struct session_request q = { .script = &script_inspect, .nkeys = 1,
		.argc = 5, .argv = argv };
	enum result result = ask(a, &script_inspect, name, argv + 1, 3, r, f);

	if (result != RESULT_RETRY || !cluster_is_moving(f->text))
		return result;
	make_key(key, a, name);
	(void)session_stop_asking(a->session);
	result = walk_call(a, &q, r, f);
	if (result != RESULT_OK || strcmp(reply_word(*r), "shared") != 0)
		return result;
	reply_free(*r);
	memcpy(key + strlen(key), ":holders", sizeof(":holders"));
	(void)session_stop_asking(a->session);
	return walk_call(a, &q, r, f);
}

static enum result
inspect(struct operator *a, const char *name, int waiters, struct snapshot *in,
    struct failure *f)
{
	char most[16];
	/* Who does not ask for waiters only wants to know the holders. */
	const char *const arguments[] = { most, waiters > 0 ? "1" : "0",
		a->token != NULL ? a->token : "" };
	struct reply *r;
	enum result result;

	snprintf(most, sizeof(most), "%d", waiters);
	result = waiters == 0 && a->token != NULL
	    ? find_holder(a, name, a->token, &r, f)
	    : ask(a, &script_inspect, name, arguments, 3, &r, f);
	if (result != RESULT_OK)
		return result;
	if (netflock_snapshot(in, name, r) == -1)
		return walk_unexpected("inspect", f);
	/* The reply has all holders with this token. */
	if (a->token != NULL)
		in->holder_total = (int64_t)in->holder_count;
	return RESULT_OK;
}

static enum result
history(struct operator *a, const char *name, struct snapshot_runs *runs,
    struct failure *f)
{
	const char *const arguments[] = { "0", HISTORY };
	struct reply *r;
	enum result result =
	    ask(a, &script_inspect, name, arguments, 2, &r, f);

	if (result == RESULT_OK && netflock_snapshot_runs(runs, r) == -1)
		return walk_unexpected("history", f);
	return result;
}

static enum result
reset(struct operator *a, struct operator_removal *removal, struct failure *f)
{
	char waiters[24], by[1024] = "";
	bool somebody = removal->id != NULL && strcmp(removal->id, "-") != 0;
	const char *const arguments[] = { somebody ? removal->id : "",
		removal->now ? "1" : "", by, waiters,
		removal->release ? "1" : "" };
	struct reply *r;
	const char *state;
	enum result result;

	snprintf(waiters, sizeof(waiters), "%" PRId64, removal->waiters);
	if (removal->by != NULL)
		snprintf(by, sizeof(by), "%s\n%s", removal->by,
		    removal->why != NULL ? removal->why : "");
	result = ask(a, &script_reset, removal->name, arguments, 5, &r, f);
	if (result != RESULT_OK)
		return result;
	if (strcmp(reply_word(r), "ok") != 0)
		result = walk_unexpected(reply_word(r), f);
	state = reply_text(reply_at(r, 1));
	removal->count = *state != '\0';
	removal->lease_ms = reply_integer(reply_at(r, 2), -1);
	removal->home = reply_integer(reply_at(r, 3), 0);
	/* It may have changed since it was looked at. */
	if (removal->count > 0)
		removal->runs = *state == 'h' || *state == 'r';
	if (result == RESULT_OK && reply_integer(reply_at(r, 4), 0) > 0) {
		failure_set(f, STATUS_UNAVAILABLE, "cannot cancel waiters that "
		    "run netflock 0.1: stop them on their hosts");
		result = RESULT_BUSY;
	}
	reply_free(r);
	return result;
}

/* ------------------------------------------------------------------ */
/* Another end for a lease, by who knows its token. */

/* Send the requests of a split renewal; *R is the reply that counts. */
static enum result
renew_parts(struct operator *a, struct split *split, struct reply **r,
    struct failure *f)
{
	struct session_request q;
	enum result result = RESULT_OK;

	*r = NULL;
	while (split_next(split, a->session, &q)) {
		reply_free(*r);
		result = walk_call(a, &q, r, f);
		if (result != RESULT_OK || strcmp(reply_word(*r), "ok") != 0)
			break;
	}
	return result;
}

/* All keys of the request that H made, and its tail for another ttl. */
static enum result
renew(struct operator *a, const struct record *h, struct operator_extension *e,
    struct failure *f)
{
	struct netflock_words w = { .count = 0 };
	struct session_request q = { .script = &script_renew, .lasting = true };
	struct snapshot_text keys = h->names.list;
	struct text tail = { 0 };
	struct split split;
	struct reply *r;
	char key[KEY_SIZE], fence[NETFLOCK_NUMBER], lease[NETFLOCK_NUMBER];
	enum result result;

	for (size_t at = 0, len; at < keys.len && w.count < LOCK_NAMES_MAX;
	    at += len + 1) {
		len = strnlen(keys.data + at, keys.len - at);
		netflock_add_word(&w, keys.data + at, len);
	}
	make_key(key, a, e->name);
	if (w.count == 0)
		netflock_add_word(&w, key, strlen(key));
	q.nkeys = w.count;
	record_tail_for(&tail, h->tail, e->once ? h->ttl : e->lease_ms);
	snprintf(lease, sizeof(lease), "%" PRId64, e->lease_ms);
	snprintf(fence, sizeof(fence), "%" PRId64, e->fence);
	netflock_add_word(&w, text_string(&tail), tail.len);
	netflock_add_word(&w, fence, strlen(fence));
	netflock_add_word(&w, "-", 1);
	netflock_add_word(&w, "", 0);
	netflock_add_word(&w, lease, strlen(lease));
	q.argc = w.count;
	q.argv = w.at;
	q.lens = w.lens;
	result = call(a, q, &w, &r, f);
	if (result == RESULT_RETRY && split_begin(&split, &q, h->limit != 1, f))
		result = renew_parts(a, &split, &r, f);
	text_free(&tail);
	if (result != RESULT_OK)
		return result;
	e->ours = strcmp(reply_word(r), "ok") == 0;
	if (!e->ours && strcmp(reply_word(r), "lost") != 0)
		result = walk_unexpected(reply_word(r), f);
	reply_free(r);
	return result;
}

static enum result
extend(struct operator *a, struct operator_extension *e, struct failure *f)
{
	struct record holder;
	struct reply *r;
	enum result result = find_holder(a, e->name, e->id, &r, f);

	if (result != RESULT_OK)
		return result;
	e->ours = false;
	if (netflock_snapshot_find(&holder, r, e->fence))
		result = renew(a, &holder, e, f);
	reply_free(r);
	return result;
}

/* ------------------------------------------------------------------ */
/* The walk. */

enum part { LOCK, QUEUE, PAST, OTHER };

/* A key that SCAN returned, and the lock it belongs to. */
struct candidate {
	const char *key;
	size_t key_len;
	enum part part;
	bool close; /* its text is not all there is to look at */
	char name[LIMIT_NAME + 1], lock[KEY_SIZE], queue[KEY_SIZE];
	char probe[KEY_SIZE];
};

#define BATCH 256 /* locks that are asked for in one write */

struct batch {
	struct operator *operator;
	struct operator_walk *walk;
	struct candidate *candidates;
	size_t count;
	const char *argv[5 * BATCH];
	struct candidate *asked[BATCH];
	const struct script *script; /* that ASKED were sent to */
	struct reply *text; /* of the one whose queue is counted next */
	char most[16];
	int64_t now_ms; /* the server's clock */
	bool bad;	/* a reply was none */
};

/* Which part of which lock KEY is; false if it is none. */
static bool
parse_key(struct candidate *c, const char *prefix, const char *key, size_t len)
{
	static const char *const parts[] = { "", ":queue", ":history",
		":waiters", ":leases", ":holders", ":done", ":home" };
	size_t start = strlen(prefix) + 2, name_len;
	const char *end;

	if (len <= start || strlen(key) != len)
		return false;
	/* A name may have braces, too: the last one counts. */
	end = strrchr(key, '}');
	if (end == NULL || end <= key + start)
		return false;
	name_len = (size_t)(end - key) - start;
	c->part = strncmp(end, "}:freed:", 8) == 0 ? OTHER : LOCK;
	for (size_t i = 0; c->part == LOCK; i++) {
		if (i == sizeof(parts) / sizeof(*parts))
			return false;
		if (strcmp(end + 1, parts[i]) == 0) {
			c->part = i < OTHER ? (enum part)i : OTHER;
			break;
		}
	}
	if (name_len > LIMIT_NAME)
		return false;
	memcpy(c->name, key + start, name_len);
	c->name[name_len] = '\0';
	c->key = key;
	c->key_len = len;
	c->close = false;
	return true;
}

static void
report(struct operator_walk *walk, const char *key, size_t len,
    const struct snapshot *in)
{
	if (in->bad_key.len > 0) {
		key = in->bad_key.data;
		len = in->bad_key.len;
	}
	if (!walk->done && seen_add(walk->seen, key, len))
		walk->done = !walk->found(walk->arg, in);
}

/* Whether C is the key that the lock is reported for. */
static bool
stands_for(const struct candidate *c, const struct snapshot *in)
{
	return in->bad_key.len > 0 || c->part == (in->exists ? LOCK : QUEUE);
}

/* Two replies for each: its text, and how many wait. */
static void
take(void *arg, size_t i, struct reply *reply)
{
	struct batch *b = arg;
	struct candidate *c = &b->candidates[i / 2];
	struct snapshot in;
	bool whole;

	if (i % 2 == 0) {
		b->text = reply;
		/* The queue need not have moved with the text. */
		(void)session_stop_asking(b->operator->session);
		return;
	}
	c->close = reply_kind(reply) != REPLY_INTEGER ||
	    reply_kind(b->text) == REPLY_ERROR;
	if (c->close) {
		reply_free(b->text);
	} else if (netflock_snapshot_text(&in, c->name, b->text,
	    reply_integer(reply, 0), b->now_ms, &whole) == -1) {
		b->bad = true;
	} else {
		c->close = !whole;
		if (whole && stands_for(c, &in))
			report(b->walk, c->key, c->key_len, &in);
		snapshot_free(&in);
	}
	b->text = NULL;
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
	if (stands_for(c, &in))
		report(walk, c->key, c->key_len, &in);
	snapshot_free(&in);
}

static enum result
many(struct batch *b, const struct session_batch *batch, struct failure *f)
{
	/* The server has answered: each batch has a time of its own. */
	enum result result = batch->count == 0 ? RESULT_OK
	    : session_many(b->operator->session, batch,
		  deadline_now() + b->operator->io_ns, f);

	if (result == RESULT_OK && b->bad)
		return walk_unexpected("inspect", f);
	return result;
}

/* Look at the candidates whose text is not enough. */
static enum result
look_closely(struct batch *b, const struct script *script, struct failure *f)
{
	const char **v = b->argv;
	bool migrate = script == &script_migrate;
	struct session_batch batch = { .script = script, .nkeys = 2,
		.argc = migrate ? 5 : 4, .argv = b->argv, .each = take_closely,
		.arg = b };

	b->script = script;
	for (size_t i = 0; i < b->count; i++) {
		if (!b->candidates[i].close)
			continue;
		b->asked[batch.count++] = &b->candidates[i];
		*v++ = b->candidates[i].lock;
		*v++ = b->candidates[i].probe;
		*v++ = b->most;
		*v++ = b->walk->runs != NULL ? HISTORY
		    : b->walk->waiters > 0   ? "1" : "0";
		if (migrate)
			*v++ = script_inspect.name;
	}
	return many(b, &batch, f);
}

/* Look at the candidates that have come together. */
static enum result
look(struct batch *b, struct failure *f)
{
	const char **v = b->argv;
	struct session_batch batch = { .kind = SESSION_ASK, .argc = 2,
		.argv = b->argv, .each = take, .arg = b };
	/* To tell of each who waits, and of runs, takes more than one text. */
	bool closely = b->walk->runs != NULL || b->walk->waiters > 0;
	enum result result;

	for (size_t i = 0; i < b->count; i++) {
		struct candidate *c = &b->candidates[i];

		make_key(c->lock, b->operator, c->name);
		make_probe(c->probe, b->operator, c->name);
		snprintf(c->queue, KEY_SIZE, "%.*s:queue", (int)KEY_SIZE - 7,
		    c->lock);
		c->close = closely;
		*v++ = "GET";
		*v++ = c->lock;
		*v++ = "ZCARD";
		*v++ = c->queue;
	}
	batch.count = closely ? 0 : 2 * b->count;
	result = many(b, &batch, f);
	reply_free(b->text);
	b->text = NULL;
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

static enum result
add_key(struct batch *b, const struct reply *key, struct failure *f)
{
	struct candidate *c = &b->candidates[b->count];
	const char *text = reply_text(key);
	size_t len = reply_length(key);
	bool ours = parse_key(c, b->operator->prefix, text, len);
	enum part other = b->walk->runs != NULL ? PAST : QUEUE;
	struct snapshot in;

	if (!ours && b->walk->runs == NULL) {
		snapshot_foreign(&in, text, len);
		report(b->walk, text, len, &in);
	}
	if (ours && (c->part == LOCK || c->part == other))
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
	enum result result = walk_call(b->operator, &q, &r, f);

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
	snprintf(match, sizeof(match), "%.*s:{*", LIMIT_PREFIX,
	    b->operator->prefix);
	result = walk_scan(b->operator, walk, match, &r, f);
	if (result == RESULT_OK)
		result = ask_time(b, f);
	keys = reply_at(r, 1);
	for (size_t i = 0; i < reply_count(keys); i++) {
		if (result != RESULT_OK || walk->done)
			break;
		result = add_key(b, reply_at(keys, i), f);
	}
	if (result == RESULT_OK && !walk->done && b->count > 0)
		result = look(b, f);
	if (result == RESULT_OK && !walk->done)
		result = walk_advance(walk, r, f);
	reply_free(r);
	return result;
}

static enum result
list(struct operator *a, struct operator_walk *walk, struct failure *f)
{
	struct batch *b = calloc(1, sizeof(*b));
	enum result result = RESULT_FAILED;

	if (b != NULL)
		b->candidates = malloc(BATCH * sizeof(*b->candidates));
	if (b == NULL || b->candidates == NULL) {
		failure_set(f, STATUS_OS, "out of memory");
	} else {
		b->operator = a;
		b->walk = walk;
		result = list_page(b, f);
		free(b->candidates);
	}
	free(b);
	return result;
}

const struct lock_operator netflock_operator = {
	.inspect = inspect,
	.history = history,
	.reset = reset,
	.extend = extend,
	.list = list,
};
