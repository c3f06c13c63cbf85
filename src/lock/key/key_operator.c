/* SPDX-License-Identifier: MIT */
/* Key locks for operators.  With a quorum, their state is a struct quorum. */
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/seen.h"
#include "lock/key/quorum.h"
#include "lock/walk.h"
#include "redis/topology/nodes.h"
#include "redis/url/url.h"

/* ------------------------------------------------------------------ */
/* One answer out of the replies of a quorum */

/* For quorum_must_wait(). */
#define GRACE (250 * DEADLINE_MS)

static int
quorum_operator_open(struct operator *a, const struct session_settings *s)
{
	struct quorum *q = a->state = calloc(1, sizeof(*q));

	if (q == NULL || quorum_open(q, s) == -1)
		return -1;
	for (int i = 0; i < q->count; i++)
		session_cap(q->all[i].client.session, OPERATOR_REPLY_CAP);
	return 0;
}

static void
quorum_operator_close(struct operator *a)
{
	if (a->state != NULL)
		quorum_close(a->state);
	free(a->state);
	a->state = NULL;
}

/* Returns false if interrupted. */
static bool
collect_votes(struct quorum *q, int interrupt_fd)
{
	for (;;) {
		struct pollfd fds[LIMIT_SERVERS + 1];
		int64_t wake_at;
		int count;

		for (int i = 0; i < q->count; i++)
			(void)quorum_advance(q, &q->all[i]);
		if (!quorum_must_wait(q, GRACE))
			return true;
		wake_at = q->patience;
		count = quorum_watch(q, false, fds, &wake_at);
		if (deadline_poll(fds, count, interrupt_fd, wake_at) == -1)
			return false;
	}
}

/* The reply of a node with VERDICT, if at least LEAST nodes have it; or NULL.
 */
static const struct key_reply *
find_verdict(const struct quorum *q, enum key_verdict verdict, int least)
{
	for (int i = 0; i < q->count; i++)
		if (q->all[i].reply.verdict == verdict && --least == 0)
			return &q->all[i].reply;
	return NULL;
}

/* Orders leases, with "no expiry" (-1) last. */
static uint64_t
lease(const struct quorum_node *n)
{
	return (uint64_t)n->reply.ttl_ms;
}

/*
 * The holder that a majority names, with the lease that a majority still has.
 * Failing that, one that keeps all others out, with its longest lease.
 */
static const struct key_reply *
find_holder(const struct quorum *q)
{
	int votes;
	const struct quorum_node *rival = quorum_rival(q, &votes), *best = NULL;
	int rank = votes < q->majority ? 1 : q->majority;

	if (quorum_count(q, QUORUM_GONE) >= q->majority)
		return NULL;
	for (int i = 0; i < q->count && rival != NULL; i++) {
		const struct quorum_node *n = &q->all[i];
		int as_long = 0;

		for (int j = 0; j < q->count; j++)
			as_long += quorum_agree(rival, &q->all[j]) &&
				   lease(&q->all[j]) >= lease(n);
		if (quorum_agree(rival, n) && as_long >= rank &&
		    (best == NULL || lease(n) > lease(best)))
			best = n;
	}
	return best != NULL ? &best->reply : NULL;
}

/* Broadcast REQUEST and wait.  REPLY is what one server would have said. */
static enum result
quorum_operator_call(struct operator *a, const struct key_request *request,
    struct key_reply *reply, struct failure *f)
{
	struct quorum *q = a->state;
	struct key_request vote = *request;
	const struct key_reply *found;

	vote.vote = request->operation == KEY_INSPECT;
	quorum_broadcast(q, &vote);
	if (!collect_votes(q, a->interrupt_fd))
		return RESULT_INTERRUPTED;
	if (quorum_is_misconfigured(q, f))
		return RESULT_FAILED;
	found = find_verdict(q, KEY_WRONG_TYPE, q->count - q->majority + 1);
	if (found == NULL && quorum_is_down(q))
		return quorum_complain(q, f);
	if (found == NULL && request->operation == KEY_INSPECT)
		found = find_holder(q);
	else if (request->operation == KEY_RELEASE)
		found = find_verdict(q, KEY_DONE, 1);
	else if (found == NULL)
		found = find_verdict(q, KEY_DONE, q->majority);
	if (found == NULL)
		found = find_verdict(q, KEY_NO_EXPIRY, 1);
	*reply =
	    found != NULL ? *found : (struct key_reply){ .verdict = KEY_FREE };
	/* A reset would delete this value on all servers. */
	for (int i = 0; i < q->count && reply->verdict == KEY_TAKEN; i++)
		reply->data |= q->all[i].vote == QUORUM_OTHER &&
			       q->all[i].reply.data &&
			       strcmp(q->all[i].reply.id, reply->id) == 0;
	return RESULT_OK;
}

/* Add to IN what each server said to the last KEY_INSPECT. */
static void
quorum_operator_describe(const struct quorum *q, struct snapshot *in)
{
	int votes;

	(void)quorum_rival(q, &votes);
	if (in->holder_count > 0)
		in->holders[0].partial = votes < q->majority;
	for (const struct quorum_node *n = q->all; n < q->all + q->count; n++) {
		bool taken = n->vote == QUORUM_OTHER;
		bool data =
		    taken && (n->reply.data ||
				 (in->holder_count > 0 && in->holders[0].data));
		const char *problem = n->vote == QUORUM_SILENT	 ? "no answer"
				      : n->vote == QUORUM_FAILED ? n->why.text
				      : data ? "the key holds data"
					     : "";

		snapshot_add_location(in,
		    &(struct snapshot_location){ .medium = SNAPSHOT_SERVER,
			.address = snapshot_string(in, n->client.url->endpoint),
			.token = snapshot_copy(in, n->reply.value,
			    taken && !data ? n->reply.len : 0),
			.lease_ms = taken ? n->reply.ttl_ms : -1,
			.problem = snapshot_string(in, problem) });
	}
}

/* ------------------------------------------------------------------ */
/* One lock */

/* Send REQUEST to the server, or to all of a quorum, and wait for the reply. */
static enum result
call(struct operator *a, struct key_request request, struct key_reply *reply,
    struct failure *f)
{
	struct key_client client;
	enum result result;

	request.deadline = a->deadline;
	if (a->state != NULL)
		return quorum_operator_call(a, &request, reply, f);
	key_client_init(
	    &client, a->backend->kind, a->session, a->url, a->signal_ms);
	key_client_begin(&client, &request);
	do
		result = key_client_step(&client, reply, f);
	while (result == RESULT_PENDING &&
	       operator_sleep(a, a->session, DEADLINE_NEVER));
	if (result != RESULT_OK)
		session_close(a->session);
	return result == RESULT_PENDING ? RESULT_INTERRUPTED : result;
}

static bool
is_generated(const struct key_kind *kind, const char *name,
    const struct key_reply *reply)
{
	return kind->is_token == NULL ||
	       kind->is_token(
		   name, &(struct snapshot_text){ reply->value, reply->len });
}

static void
add_holder(const struct operator *a, const struct key_reply *reply,
    struct snapshot *in)
{
	struct snapshot_holder h = snapshot_new_holder;
	bool named = a->token != NULL && strlen(a->token) == reply->len &&
		     memcmp(a->token, reply->value, reply->len) == 0;

	if (!reply->data || named)
		h.token = snapshot_copy(in, reply->value, reply->len);
	h.id = snapshot_string(in, reply->id);
	h.kind = SNAPSHOT_PROGRAM;
	h.limit = 1;
	h.lease_ms = reply->ttl_ms;
	h.endless = reply->ttl_ms < 0;
	h.data = reply->data;
	if (!h.data && !is_generated(a->backend->kind, in->name, reply))
		h.note = snapshot_string(in, "its program chose the token, or "
					     "this key holds data, not a lock");
	snapshot_add_holder(in, &h);
}

static enum result
describe(const struct operator *a, const char *name,
    const struct key_reply *reply, struct snapshot *in, struct failure *f)
{
	const struct key_kind *kind = a->backend->kind;
	char key[KEY_SIZE];

	snapshot_begin(in, name);
	if (reply->verdict == KEY_TAKEN)
		add_holder(a, reply, in);
	if (reply->verdict == KEY_WRONG_TYPE) {
		snprintf(key, sizeof(key), "%s%s", kind->key, name);
		in->bad_key = snapshot_string(in, key);
		in->bad_type = snapshot_string(in, reply->value);
	}
	if (a->state != NULL)
		quorum_operator_describe(a->state, in);
	return snapshot_end(in, f);
}

static enum result
fetch(struct operator *a, const char *name, struct key_reply *reply,
    struct failure *f)
{
	return call(a,
	    (struct key_request){ .operation = KEY_INSPECT, .name = name },
	    reply, f);
}

static enum result
inspect(struct operator *a, const char *name, int waiters, struct snapshot *in,
    struct failure *f)
{
	struct key_reply reply;
	enum result result = fetch(a, name, &reply, f);

	(void)waiters; /* the server does not know them */
	return result == RESULT_OK ? describe(a, name, &reply, in, f) : result;
}

/* The lock is free at once: a key cannot wait until a command has ended. */
static enum result
reset(struct operator *a, struct operator_removal *removal, struct failure *f)
{
	const struct key_request request = { .operation = KEY_RELEASE,
		.name = removal->name,
		.token = removal->release ? removal->token : NULL,
		.id = removal->id,
		.external = removal->release };
	struct key_reply reply;
	enum result result = call(a, request, &reply, f);

	removal->now = true;
	removal->count = result == RESULT_OK && reply.verdict == KEY_DONE;
	return result;
}

static enum result
extend(struct operator *a, struct operator_extension *e, struct failure *f)
{
	const struct key_request request = { .operation = KEY_RENEW,
		.name = e->name,
		.token = e->token,
		.ttl_ms = e->lease_ms > 0 ? e->lease_ms : 1,
		.external = true };
	struct key_reply reply;
	enum result result = call(a, request, &reply, f);

	e->ours = result == RESULT_OK && reply.verdict == KEY_DONE;
	if (result != RESULT_OK || reply.verdict != KEY_NO_EXPIRY)
		return result;
	return lock_fail(f, STATUS_USAGE,
	    "this lock has no expiry to extend (--ttl none)");
}

/* ------------------------------------------------------------------ */
/* Listing */

static void
skip(struct operator_walk *walk, const char *name, size_t len,
    enum operator_skip why)
{
	if (seen_add(walk->seen, name, len) && walk->skipped != NULL)
		walk->skipped(walk->arg, name, len, why);
}

/* Report the lock of KEY, which SCAN has found, or why it is skipped. */
static enum result
visit(struct operator *a, struct operator_walk *walk, const struct reply *key,
    struct failure *f)
{
	const struct key_kind *kind = a->backend->kind;
	size_t prefix = strlen(kind->key), len = reply_length(key) - prefix;
	const char *name = reply_text(key);
	struct key_reply reply;
	struct snapshot lock;
	enum result result;

	if (strncmp(name, kind->key, prefix) != 0)
		return RESULT_OK;
	name += prefix;
	if (strlen(name) != len || len > LIMIT_NAME) {
		skip(walk, name, len, OPERATOR_SKIP_NAME);
		return RESULT_OK;
	}
	if (seen_has(walk->seen, name, len))
		return RESULT_OK;
	a->deadline = deadline_now() + a->io_ns;
	result = fetch(a, name, &reply, f);
	if (result != RESULT_OK || reply.verdict == KEY_FREE)
		return result;
	if (reply.verdict == KEY_WRONG_TYPE || reply.data) {
		skip(walk, name, len, OPERATOR_SKIP_DATA);
	} else if (!is_generated(kind, name, &reply)) {
		skip(walk, name, len, OPERATOR_SKIP_TOKEN);
	} else if ((result = describe(a, name, &reply, &lock, f)) ==
		   RESULT_OK) {
		seen_add(walk->seen, name, len);
		walk->done = !walk->found(walk->arg, &lock);
		snapshot_free(&lock);
	}
	return result;
}

/* SCAN for all keys that the walk's glob may match; the caller filters them. */
static enum result
scan(struct operator *a, struct operator_walk *walk, struct reply **page,
    struct failure *f)
{
	const struct key_kind *kind = a->backend->kind;
	const char *glob = walk->match != NULL ? walk->match : "*";
	/* Brackets and backslashes mean something else to a server. */
	int simple = (int)strcspn(glob, "[\\");
	char pattern[KEY_SIZE];

	snprintf(pattern, sizeof(pattern), "%s%.*s%s", kind->key, simple, glob,
	    glob[simple] != '\0' ? "*" : "");
	return walk_scan(a, walk, pattern, page, f);
}

static enum result
visit_page(struct operator *a, struct operator_walk *walk,
    const struct reply *page, struct failure *f)
{
	const struct reply *keys = reply_at(page, 1);
	enum result result = RESULT_OK;

	for (size_t i = 0;
	     i < reply_count(keys) && result == RESULT_OK && !walk->done; i++)
		result = visit(a, walk, reply_at(keys, i), f);
	return result;
}

static enum result
list(struct operator *a, struct operator_walk *walk, struct failure *f)
{
	const struct key_kind *kind = a->backend->kind;
	struct reply *page;
	enum result result;

	if (kind->needs_match && walk->match == NULL)
		return lock_fail(f, STATUS_USAGE,
		    "with --protocol %s any key may be a lock: give names or "
		    "--match",
		    a->backend->name);
	result = scan(a, walk, &page, f);
	if (result == RESULT_OK)
		result = visit_page(a, walk, page, f);
	if (result == RESULT_OK && !walk->done)
		result = walk_advance(walk, page, f);
	reply_free(page);
	return result;
}

/*
 * Visit the keys on the server of N.  Whether its SCAN worked becomes the vote
 * of TALLY; the result is that of the visits.
 */
static enum result
list_node(struct operator *a, struct operator_walk *walk, struct quorum_node *n,
    struct quorum_node *tally, struct failure *f)
{
	struct operator server = *a;
	struct operator_walk cursor = { .match = walk->match, .cursor = "0" };
	enum result scanned = RESULT_OK, result = RESULT_OK;

	server.session = n->client.session;
	session_interrupt(server.session, a->interrupt_fd);
	while (scanned == RESULT_OK && result == RESULT_OK && !cursor.done &&
	       !walk->done) {
		struct reply *page;

		n->client.busy = false; /* SCAN replaces a late request */
		server.deadline = deadline_now() + a->io_ns;
		scanned = scan(&server, &cursor, &page, &tally->why);
		if (scanned == RESULT_OK)
			scanned = walk_advance(&cursor, page, &tally->why);
		if (scanned == RESULT_OK)
			result = visit_page(a, walk, page, f);
		reply_free(page);
	}
	nodes_free(cursor.nodes);
	tally->vote = QUORUM_YES;
	if (scanned != RESULT_OK)
		quorum_fail(tally, scanned);
	return scanned == RESULT_INTERRUPTED ? scanned : result;
}

/* A lock is on a majority of the servers, so any majority lists all locks. */
static enum result
list_quorum(struct operator *a, struct operator_walk *walk, struct failure *f)
{
	struct quorum *q = a->state, tally;
	struct key_reply reply;
	enum result result = RESULT_OK;

	if (walk->match == NULL)
		return lock_fail(f, STATUS_USAGE,
		    "with several servers any key may be a lock: give names or "
		    "--match");
	/* Any request shows which servers are down, and not worth a SCAN. */
	if (fetch(a, walk->match, &reply, NULL) == RESULT_INTERRUPTED)
		return RESULT_INTERRUPTED;
	if (quorum_is_misconfigured(q, f))
		return RESULT_FAILED;
	tally = *q;
	for (int i = 0; i < q->count && result == RESULT_OK; i++) {
		struct quorum_node *n = &tally.all[i];

		if (n->vote != QUORUM_SILENT &&
		    (n->vote != QUORUM_FAILED || n->permanent))
			result = list_node(a, walk, &q->all[i], n, f);
	}
	if (result == RESULT_OK && quorum_is_down(&tally))
		result = quorum_complain(&tally, f);
	walk->done |= result == RESULT_OK;
	return result;
}

const struct lock_operator key_operator = {
	.inspect = inspect, .reset = reset, .extend = extend, .list = list
};

const struct lock_operator key_quorum_operator = {
	.open = quorum_operator_open,
	.close = quorum_operator_close,
	.inspect = inspect,
	.reset = reset,
	.extend = extend,
	.list = list_quorum,
};
