/* SPDX-License-Identifier: MIT */
/* Locks on several servers, as operators use them: each call asks all of them. */
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/deadline.h"
#include "base/status.h"
#include "lock/key/quorum.h"
#include "lock/seen.h"
#include "lock/snapshot.h"
#include "lock/walk.h"
#include "redis/url.h"

/* How much longer the last ones may take when most have answered. */
#define GRACE (250 * DEADLINE_MS)

static int
open_all(struct operator *a, const struct session_settings *settings)
{
	a->servers = calloc(1, sizeof(*a->servers));
	if (a->servers == NULL || quorum_open(a->servers, settings) == -1)
		return -1;
	for (int i = 0; i < a->servers->count; i++)
		session_cap(a->servers->all[i].session, OPERATOR_REPLY_CAP);
	return 0;
}

static void
close_all(struct operator *a)
{
	if (a->servers != NULL)
		quorum_close(a->servers);
	free(a->servers);
	a->servers = NULL;
}

static int
hear_all(struct quorum_nodes *nodes)
{
	int busy = 0;

	for (int i = 0; i < nodes->count; i++)
		busy += !quorum_hear(&nodes->all[i]);
	return busy;
}

/* OK: most of them have answered, and the others had the time to. */
static enum result
ask_all(struct operator *a, const struct script *script,
    const char *const words[QUORUM_WORDS], struct failure *f)
{
	struct quorum_nodes *nodes = a->servers;
	int64_t until = a->deadline;
	int most = quorum_most(nodes), busy;

	for (int i = 0; i < nodes->count; i++)
		quorum_ask(&nodes->all[i], SESSION_CALL, script, words,
		    a->deadline, false);
	while ((busy = hear_all(nodes)) > 0 && deadline_now() < until) {
		struct pollfd fds[LIMIT_SERVERS + 1];
		int64_t wake_at = until;
		int count;

		if (until == a->deadline &&
		    nodes->count - busy - quorum_count(nodes, QUORUM_FAILED) >=
			most)
			until = deadline_min(until, deadline_now() + GRACE);
		wake_at = until;
		count = quorum_watch(nodes, fds, &wake_at);
		fds[count] = (struct pollfd){ a->interrupt_fd, POLLIN, 0 };
		if (poll(fds, (nfds_t)count + 1, deadline_poll_ms(wake_at,
		    deadline_now())) > 0 && fds[count].revents != 0)
			return RESULT_INTERRUPTED;
	}
	if (quorum_count(nodes, QUORUM_FAILED) +
	    quorum_count(nodes, QUORUM_SILENT) > nodes->count - most)
		return quorum_complain(nodes, f);
	return RESULT_OK;
}

/* ------------------------------------------------------------------ */
/* Looking. */

static int64_t
lease(const struct quorum_node *n)
{
	int64_t ends = reply_number(n->reply, "ends.1", -1);

	return ends >= 0 ? ends : LIMIT_NUMBER;
}

/*
 * Of those that say the same as N: the server whose lease is the shortest that
 * most of them still have; the longest, if they are fewer.
 */
static struct quorum_node *
typical(struct quorum_nodes *nodes, const struct quorum_node *n, int votes)
{
	int rank = votes < quorum_most(nodes) ? 1 : quorum_most(nodes);
	struct quorum_node *best = NULL;

	for (int i = 0; i < nodes->count; i++) {
		struct quorum_node *one = &nodes->all[i];
		int longer = 0;

		for (int j = 0; j < nodes->count; j++)
			longer += quorum_agree(n, &nodes->all[j]) &&
			    lease(&nodes->all[j]) + (j <= i) > lease(one);
		if (quorum_agree(n, one) && longer == rank)
			best = one;
	}
	return best;
}

/* What each server says, in words of its own: the replies do not stay. */
struct told {
	struct snapshot_server servers[LIMIT_SERVERS];
	char tokens[LIMIT_SERVERS][TOKEN_ROOM];
	char troubles[LIMIT_SERVERS][200];
};

static struct told *
tell(const struct quorum_nodes *nodes)
{
	struct told *all = calloc(1, sizeof(*all));

	for (int i = 0; all != NULL && i < nodes->count; i++) {
		const struct quorum_node *n = &nodes->all[i];

		snprintf(all->tokens[i], TOKEN_ROOM, "%s",
		    n->vote == QUORUM_OTHER ? quorum_holder(n) : "");
		snprintf(all->troubles[i], sizeof(all->troubles[i]), "%.*s",
		    (int)sizeof(all->troubles[i]) - 1,
		    n->vote == QUORUM_SILENT	 ? "no answer"
			: n->vote == QUORUM_FAILED ? n->why.text : "");
		all->servers[i] = (struct snapshot_server){
			.endpoint = n->url->endpoint, .token = all->tokens[i],
			.trouble = all->troubles[i],
			.lease_ms = reply_number(n->reply, "ends.1", -1) };
	}
	return all;
}

/* Whom most of them name; or, though nobody has it, who keeps all others out. */
static struct quorum_node *
find_holder(struct operator *a)
{
	struct quorum_nodes *nodes = a->servers;
	int most = quorum_most(nodes), votes;
	const struct quorum_node *rival = quorum_rival(nodes, &votes);

	if (votes >= most || (rival != NULL && a->token == NULL &&
	    quorum_count(nodes, QUORUM_GONE) < most))
		return typical(nodes, rival, votes);
	return NULL;
}

static enum result
inspect(struct operator *a, const char *name, int waiters, struct snapshot *in,
    struct failure *f)
{
	const char *const words[QUORUM_WORDS] = { name,
		a->token != NULL ? a->token : "", "", "", "" };
	enum result result = ask_all(a, &script_key_inspect, words, f);
	struct quorum_node *n;
	struct told *all;

	(void)waiters; /* nobody knows them */
	if (result != RESULT_OK)
		return result;
	n = find_holder(a);
	all = tell(a->servers);
	if (all == NULL) {
		failure_set(f, STATUS_OS, "out of memory");
		return RESULT_FAILED;
	}
	snapshot_begin(in, name, strlen(name), NULL);
	in->holder_total = 0;
	if (n != NULL) {
		if (snapshot_take(in, name, n->reply) == -1)
			result = walk_unexpected("inspect", f);
		n->reply = NULL;
	}
	in->memory = all;
	in->servers = all->servers;
	in->server_count = (size_t)a->servers->count;
	if (result != RESULT_OK)
		snapshot_free(in);
	return result;
}

/* ------------------------------------------------------------------ */
/* Acting. */

/* It is free at once: nothing there can keep it until a command has ended. */
static enum result
reset(struct operator *a, struct operator_removal *removal, struct failure *f)
{
	const char *const words[QUORUM_WORDS] = { removal->name,
		removal->release ? removal->token : "", "0", "0", removal->id };
	enum result result = ask_all(a, &script_key_release, words, f);

	removal->now = true;
	removal->count = quorum_count(a->servers, QUORUM_YES) > 0;
	return result;
}

static enum result
extend(struct operator *a, struct operator_extension *e, struct failure *f)
{
	char ttl[24];
	const char *const words[QUORUM_WORDS] = { e->name, e->token, ttl, "1",
		"" };
	enum result result;

	snprintf(ttl, sizeof(ttl), "%" PRId64, e->ttl_ms);
	result = ask_all(a, &script_key_renew, words, f);
	e->ours = quorum_count(a->servers, QUORUM_YES) >=
	    quorum_most(a->servers);
	return result;
}

/* ------------------------------------------------------------------ */
/* The walk: what one server has is looked at on all. */

struct tour {
	struct operator *a;
	struct operator_walk *walk;
	enum result result;
	struct failure *f;
};

static bool
found(void *arg, const struct snapshot *one)
{
	struct tour *t = arg;
	struct snapshot in;

	if (!seen_add(t->walk->seen, one->name, one->name_len))
		return true;
	t->a->deadline = deadline_now() + t->a->io_ns;
	t->result = inspect(t->a, one->name, 0, &in, t->f);
	if (t->result != RESULT_OK)
		return false;
	t->walk->done = !t->walk->found(t->walk->arg, &in);
	snapshot_free(&in);
	return !t->walk->done;
}

static enum result
list(struct operator *a, struct operator_walk *walk, struct failure *f)
{
	const char *const words[QUORUM_WORDS] = { walk->match, "", "", "", "" };
	struct tour tour = { a, walk, RESULT_OK, f };
	int failed = 0;

	if (walk->match == NULL) {
		failure_set(f, STATUS_USAGE, "with several servers any key may "
		    "be a lock: say which, with --match or by their names");
		return RESULT_FAILED;
	}
	/* Who does not answer is not waited for again. */
	tour.result = ask_all(a, &script_key_inspect, words, f);
	for (int i = 0; i < a->servers->count && tour.result == RESULT_OK &&
	     !walk->done; i++) {
		struct quorum_node *n = &a->servers->all[i];
		struct operator one = *a;
		struct operator_walk its = { .match = walk->match,
			.found = found, .arg = &tour };

		one.backend = &lock_redis_py;
		one.session = n->session;
		if (n->vote == QUORUM_SILENT || session_check(n->session) == 0 ||
		    operator_list(&one, &its, f) != RESULT_OK)
			failed++;
	}
	walk->done = true;
	if (tour.result == RESULT_OK &&
	    failed > a->servers->count - quorum_most(a->servers))
		return RESULT_RETRY;
	return tour.result;
}

const struct lock_operator quorum_operator = {
	.open = open_all, .close = close_all,
	.inspect = inspect, .reset = reset, .extend = extend, .list = list
};
