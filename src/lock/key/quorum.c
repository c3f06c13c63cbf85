/* SPDX-License-Identifier: MIT */
/*
 * --url three times or more: all servers are asked at the same time, and most of
 * them decide.  The lease counts from before the first request was sent
 * (rules.md: from the sending on), so it is over on none of them before we think
 * so.
 *
 * A server that forgot our key is given it again only while most of the others
 * have it (rules.md: most of them).  So of any two renewals the second proves that
 * nobody else had the lock between them.
 */
#include "lock/key/quorum.h"

#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "base/backoff.h"
#include "base/status.h"
#include "lock/backend.h"

#define POLL_MS 100
/* Where a server tells us: it may be wrong. */
#define POLL_TOLD_MS 500
/*
 * When most have answered, the others get twice as long as those took, and this:
 * one that hangs holds nobody up.
 */
#define GRACE (5 * DEADLINE_MS)
/*
 * Several may ask at the same time, and nobody gets most servers: then all of
 * them let go, and try again after a random time, which grows.
 */
#define TRIES 12
#define PAUSE_FIRST (1 * DEADLINE_MS)
#define PAUSE_LAST (64 * DEADLINE_MS)

struct quorum {
	struct lock lock;
	struct quorum_nodes nodes;
	enum lock_operation operation;
	int64_t deadline, sent;
	int64_t patience; /* until when to wait for the last ones */
	int64_t resume;	  /* 0, or when to ask again after a split vote */
	struct backoff backoff;
	int tries;
	enum result outcome; /* PENDING, or what is said once all have been told */
	bool looks;	/* who has it, before asking for it */
	bool used;	/* the token, for an attempt that came to nothing */
	bool confirmed; /* most have said that it is ours: the others may, too */
	char ttl[24];
	struct failure weak; /* for lock->news; its status is 0 until it is told */
	/* While we wait: */
	struct key_patience waits;
	struct quorum_ear ear;
};

static int
open_all(struct lock *lock, const struct session_settings *settings)
{
	struct quorum *p = (struct quorum *)lock;

	lock->fence = -1;
	lock->listens = true; /* no request waits for an ear */
	p->waits.poll_ms = POLL_MS;
	p->patience = DEADLINE_NEVER;
	snprintf(p->ttl, sizeof(p->ttl), "%" PRId64,
	    lock->want.terms.ttl / DEADLINE_MS);
	return quorum_open(&p->nodes, settings);
}

static void
close_all(struct lock *lock)
{
	struct quorum *p = (struct quorum *)lock;

	quorum_ear_drop(&p->ear);
	quorum_close(&p->nodes);
}

static void
abandon(struct lock *lock)
{
	struct quorum *p = (struct quorum *)lock;

	quorum_ear_drop(&p->ear);
	for (int i = 0; i < p->nodes.count; i++) {
		session_close(p->nodes.all[i].session);
		p->nodes.all[i].asked = NULL;
	}
	lock->connected = false;
}

/* ------------------------------------------------------------------ */
/* Questions. */

static void
ask(struct quorum *p, struct quorum_node *n, const struct script *script,
    enum session_kind kind, bool aside)
{
	bool takes = script == &script_key_acquire;
	const char *const words[QUORUM_WORDS] = { p->lock.want.name,
		script == &script_key_inspect ? "" : p->lock.token, p->ttl,
		takes && p->lock.want.token == NULL ? "1" : "0",
		takes && !aside ? "1" : "" };

	quorum_ask(n, kind, script, words,
	    aside ? deadline_now() + p->lock.want.terms.io : p->deadline, aside);
}

static bool
gives_back(const struct quorum *p)
{
	return p->operation == LOCK_RELEASE || p->operation == LOCK_LEAVE;
}

/*
 * To give the lock back, a server is not waited for that has not even answered
 * what it was asked before.  What it may still execute is undone by what is written
 * behind it (SESSION_GOODBYE).
 */
static bool
hangs(const struct quorum *p, const struct quorum_node *n)
{
	return n->due && gives_back(p) && deadline_now() >= p->sent + GRACE;
}

static void
ask_for_operation(struct quorum *p, struct quorum_node *n)
{
	n->due = false;
	if (gives_back(p))
		ask(p, n, &script_key_release,
		    n->asked != NULL ? SESSION_GOODBYE : SESSION_CALL, false);
	else
		ask(p, n, p->operation == LOCK_RENEW ? &script_key_renew
		    : p->looks ? &script_key_inspect
			       : &script_key_acquire, SESSION_CALL, false);
}

/* Go on with one server, as far as that goes without waiting. */
static void
advance(struct quorum *p, struct quorum_node *n)
{
	while (!quorum_ear_borrows(&p->ear, n) &&
	       (quorum_hear(n) || hangs(p, n))) {
		if (n->due) {
			ask_for_operation(p, n);
		} else if (n->vote == QUORUM_GONE && p->confirmed) {
			n->vote = QUORUM_YOUNG;
			ask(p, n, &script_key_acquire, SESSION_CALL, true);
		} else {
			return;
		}
	}
}

static void
advance_all(struct quorum *p)
{
	for (int i = 0; i < p->nodes.count; i++)
		advance(p, &p->nodes.all[i]);
}

/* Somebody else may have chosen the same token (rules.md: a token that was chosen). */
static bool
may_be_ours(const struct quorum *p, const struct quorum_node *n)
{
	return n->ours && (p->lock.want.token == NULL ||
	    n->vote == QUORUM_YES || n->vote == QUORUM_YOUNG);
}

/* What failed the last time has had a whole renewal interval to answer. */
static void
look_for_outage(struct quorum *p)
{
	if (p->operation != LOCK_RENEW || p->weak.status != 0 ||
	    quorum_count(&p->nodes, QUORUM_FAILED) == 0)
		return;
	(void)quorum_complain(&p->nodes, &p->weak);
	p->lock.news = p->weak.text;
}

/*
 * What was asked for before was given back, but that may arrive late: it must not
 * touch what is got now (rules.md: who goes says so).
 */
static void
change_token(struct quorum *p)
{
	if (p->operation != LOCK_TRY && p->operation != LOCK_QUEUE)
		return;
	if (p->used && p->lock.want.token == NULL)
		(void)token_random(p->lock.token);
	p->used = true;
}

static void
ask_all(struct quorum *p)
{
	/* To get the lock it had the time to connect, which may be long. */
	bool hangs = p->operation == LOCK_RENEW &&
		     deadline_now() - p->sent >= p->lock.want.terms.io;

	look_for_outage(p);
	change_token(p);
	p->resume = 0;
	p->confirmed = false;
	p->sent = deadline_now();
	p->patience = p->deadline;
	for (int i = 0; i < p->nodes.count; i++) {
		struct quorum_node *n = &p->nodes.all[i];

		if (hangs)
			n->asked = NULL; /* the next request replaces it */
		n->due = p->operation != LOCK_LEAVE || may_be_ours(p, n);
		if (n->due)
			n->vote = QUORUM_SILENT;
	}
}

static void
begin(struct lock *lock, enum lock_operation operation, int64_t deadline)
{
	struct quorum *p = (struct quorum *)lock;

	p->operation = operation;
	p->deadline = deadline;
	p->tries = 0;
	p->resume = 0;
	p->outcome = RESULT_PENDING;
	p->backoff = backoff_start(PAUSE_FIRST, PAUSE_LAST);
	/*
	 * Many who wait would have the key of a server that forgot the lock, one
	 * after the other, and its holder could not tell it again.
	 */
	p->looks = operation == LOCK_QUEUE &&
		   lock->holder.state == SNAPSHOT_HELD;
	if (operation == LOCK_QUEUE) {
		p->waits.until = deadline;
		quorum_ear_place(&p->ear, &p->nodes, deadline);
	}
	if (operation != LOCK_HEAR && operation != LOCK_LISTEN)
		ask_all(p);
	else
		for (int i = 0; i < p->nodes.count; i++)
			p->nodes.all[i].due &= p->confirmed;
}

/* ------------------------------------------------------------------ */
/* Answers. */

static int
count(const struct quorum *p, enum quorum_vote vote)
{
	return quorum_count(&p->nodes, vote);
}

/* Whether there is something to wait for, and time. */
static bool
must_wait(struct quorum *p)
{
	int silent = count(p, QUORUM_SILENT), failed = count(p, QUORUM_FAILED);
	int most = quorum_most(&p->nodes);
	int64_t now = deadline_now();

	/* One that refuses at once is no measure for the others. */
	if (p->patience == p->deadline &&
	    (p->nodes.count - silent - failed >= most ||
		failed > p->nodes.count - most))
		p->patience = deadline_min(p->deadline,
		    now + 2 * (now - p->sent) + GRACE + p->backoff.delay);
	return silent > 0 && now < p->patience;
}

/* For how many ms a server that has just been started is not believed. */
static int64_t
youth(const struct quorum *p, const struct quorum_node *n)
{
	int64_t up = reply_number(n->reply, "up", -1);

	/* It counts whole seconds. */
	return up >= 0 ? p->lock.want.terms.ttl / DEADLINE_MS + 1000 - up * 1000
		       : 0;
}

/* The servers that say yes, but for those that may have forgotten a holder. */
static void
doubt_the_young(struct quorum *p)
{
	for (int i = 0; i < p->nodes.count; i++) {
		struct quorum_node *n = &p->nodes.all[i];

		if (n->vote == QUORUM_YES && youth(p, n) > 0)
			n->vote = QUORUM_YOUNG;
	}
}

/* Wherever it is ours, or may be, it is no more. */
static void
let_go(struct quorum *p)
{
	for (int i = 0; i < p->nodes.count; i++) {
		struct quorum_node *n = &p->nodes.all[i];

		n->due = false;
		if (!may_be_ours(p, n))
			continue;
		/* A goodbye ends the connection that reads the key. */
		if (n == p->ear.at && n->asked != NULL)
			quorum_ear_drop(&p->ear);
		ask(p, n, &script_key_release, n->asked == NULL &&
		    (n->cut || session_is_open(n->session)) ? SESSION_CALL
							    : SESSION_GOODBYE,
		    true);
		(void)quorum_hear(n);
	}
}

/* RIVAL names who has it; NULL: somebody of whom nobody knows any more. */
static enum result
busy(struct quorum *p, enum snapshot_state state,
    const struct quorum_node *rival, int64_t ends_ms)
{
	struct lock_holder *h = &p->lock.holder;
	bool told = rival != NULL && key_ear_hears(&p->ear.ear);
	int64_t next = lock_poll_ms(&p->lock, told ? POLL_TOLD_MS : POLL_MS);

	h->learned = deadline_now();
	h->state = state;
	h->ends_ms = ends_ms;
	snprintf(h->token, sizeof(h->token), "%s",
	    rival != NULL ? quorum_holder(rival) : "");
	if (p->waits.since == 0)
		p->waits.since = h->learned;
	/* Its server does not know of him: another one is to tell us. */
	if (told && !quorum_agree(p->ear.at, rival))
		next = 0;
	else if (ends_ms >= 0)
		next = deadline_min(next, ends_ms + 1);
	p->lock.ask_again = h->learned + next * DEADLINE_MS;
	return p->operation == LOCK_TRY ? RESULT_BUSY : RESULT_WAITING;
}

static enum result
busy_with(struct quorum *p, const struct quorum_node *rival, struct failure *f)
{
	if (!lock_is_ancestor(&p->lock, quorum_holder(rival)))
		return busy(p, SNAPSHOT_HELD, rival,
		    reply_number(rival->reply, "ends",
			reply_number(rival->reply, "ends.1", -1)));
	failure_set(f, STATUS_USAGE,
	    "held by the command that runs this one: it would wait for itself");
	return RESULT_FAILED;
}

/* Most servers would do, but some of them were started a moment ago. */
static enum result
busy_with_nobody(struct quorum *p)
{
	int64_t longest = 0;

	for (int i = 0; i < p->nodes.count; i++)
		if (p->nodes.all[i].vote == QUORUM_YOUNG &&
		    youth(p, &p->nodes.all[i]) > longest)
			longest = youth(p, &p->nodes.all[i]);
	return busy(p, SNAPSHOT_FORGOTTEN, NULL, longest);
}

/* Why we did not get it; PENDING: another time we may. */
static enum result
judge(struct quorum *p, struct failure *f)
{
	int most = quorum_most(&p->nodes), votes;
	const struct quorum_node *rival = quorum_rival(&p->nodes, &votes);
	int failed = count(p, QUORUM_FAILED) + count(p, QUORUM_SILENT);
	int young = count(p, QUORUM_YOUNG);

	if (votes >= most)
		return busy_with(p, rival, f);
	if (failed > p->nodes.count - most)
		return quorum_complain(&p->nodes, f);
	if (young > 0 && young + count(p, QUORUM_YES) >= most)
		return busy_with_nobody(p);
	if (++p->tries == TRIES || deadline_now() + p->backoff.delay >= p->deadline)
		return busy_with(p, rival, f);
	return RESULT_PENDING;
}

static enum result
not_taken(struct quorum *p, struct failure *f)
{
	int64_t now = deadline_now();

	p->outcome = judge(p, f);
	let_go(p);
	if (p->outcome == RESULT_PENDING)
		p->resume = now + now % backoff_next(&p->backoff);
	p->patience = now + 2 * (now - p->sent) + GRACE;
	return RESULT_PENDING;
}

/* Ask for it only if most servers do not name the same holder. */
static enum result
look(struct quorum *p, struct failure *f)
{
	int most = quorum_most(&p->nodes), votes;
	const struct quorum_node *rival = quorum_rival(&p->nodes, &votes);
	bool unheard = p->ear.at != NULL && p->ear.at->vote == QUORUM_SILENT;

	if (votes >= most && !(unheard && must_wait(p)))
		return busy_with(p, rival, f);
	if (count(p, QUORUM_GONE) < most && must_wait(p))
		return RESULT_PENDING;
	p->looks = false;
	ask_all(p);
	advance_all(p);
	return RESULT_PENDING;
}

static enum result
take(struct quorum *p, struct failure *f)
{
	bool wait = must_wait(p);

	doubt_the_young(p);
	/* What nobody renews must not depend on the first ones alone. */
	if (count(p, QUORUM_YES) >= quorum_most(&p->nodes) &&
	    (p->lock.want.renewed || !wait)) {
		p->lock.lease_end =
		    deadline_lease(&p->lock.want.terms, p->sent);
		return RESULT_OK;
	}
	return wait ? RESULT_PENDING : not_taken(p, f);
}

/* Whether it is still ours: to renew it, or when it is given back. */
static enum result
confirm(struct quorum *p, struct failure *f)
{
	int most = quorum_most(&p->nodes), yes = count(p, QUORUM_YES);
	int other = count(p, QUORUM_OTHER);

	if (yes >= most)
		return RESULT_OK;
	if (other + count(p, QUORUM_GONE) > p->nodes.count - most) {
		failure_set(f, STATUS_LOST, other > p->nodes.count - most
		    ? "somebody else has it now"
		    : "most servers no longer have it (deleted or expired)");
		return RESULT_LOST;
	}
	if (count(p, QUORUM_SILENT) > 0 && deadline_now() < p->deadline)
		return RESULT_PENDING;
	return quorum_complain(&p->nodes, f);
}

static enum result
renew(struct quorum *p, struct failure *f)
{
	enum result result = confirm(p, f);

	if (result != RESULT_OK)
		return result;
	p->lock.lease_end = deadline_lease(&p->lock.want.terms, p->sent);
	p->confirmed = true;
	advance_all(p);
	return result;
}

static enum result
answer(struct quorum *p, struct failure *f)
{
	enum result result;

	if (p->outcome != RESULT_PENDING)
		return quorum_is_busy(&p->nodes) && deadline_now() < p->patience
			   ? RESULT_PENDING
			   : p->outcome;
	switch (p->operation) {
	case LOCK_TRY:
	case LOCK_QUEUE:
		return p->looks ? look(p, f) : take(p, f);
	case LOCK_RENEW:
		return renew(p, f);
	case LOCK_RELEASE:
		result = confirm(p, f);
		if (result == RESULT_OK && must_wait(p))
			return RESULT_PENDING;
		if (result == RESULT_LOST && p->lock.maybe_released)
			return RESULT_OK;
		p->lock.maybe_released |= result == RESULT_RETRY;
		return result;
	case LOCK_LEAVE:
		return must_wait(p) ? RESULT_PENDING : RESULT_OK;
	case LOCK_HEAR:
		quorum_ear_hear(&p->ear, &p->lock, &p->waits);
		return RESULT_WAITING;
	default:
		return RESULT_OK;
	}
}

static enum result
step(struct lock *lock, struct failure *f)
{
	struct quorum *p = (struct quorum *)lock;
	enum result result;
	int open = 0, answered = 0;

	if (p->resume != 0 && deadline_now() >= p->resume)
		ask_all(p);
	advance_all(p);
	result = p->resume != 0 ? RESULT_PENDING : answer(p, f);
	if (result == RESULT_PENDING)
		return result;
	p->patience = DEADLINE_NEVER;
	if (result != RESULT_WAITING || !quorum_ear_is_of_use(&p->ear))
		quorum_ear_drop(&p->ear);
	/* Nobody tells us: another one is chosen when we ask. */
	if (result == RESULT_WAITING && p->ear.at == NULL &&
	    !p->ear.ear.denied && lock->holder.state == SNAPSHOT_HELD)
		lock->ask_again = deadline_min(lock->ask_again,
		    deadline_after_ms(POLL_MS));
	for (int i = 0; i < p->nodes.count; i++) {
		open += session_is_open(p->nodes.all[i].session);
		answered += session_answered(p->nodes.all[i].session);
	}
	lock->connected = open >= quorum_most(&p->nodes);
	lock->reached = answered >= quorum_most(&p->nodes);
	return result;
}

static int
watch(const struct lock *lock, struct pollfd *fds, int64_t *wake_at)
{
	const struct quorum *p = (const struct quorum *)lock;
	int count;

	if (p->resume != 0)
		*wake_at = deadline_min(*wake_at, p->resume);
	else
		*wake_at = deadline_min(*wake_at, p->patience);
	for (int i = 0; i < p->nodes.count; i++)
		if (p->nodes.all[i].due && gives_back(p))
			*wake_at = deadline_min(*wake_at, p->sent + GRACE);
	count = quorum_ear_watch(
	    &p->ear, p->patience == DEADLINE_NEVER, fds, wake_at);
	return count + quorum_watch(&p->nodes, fds + count, wake_at);
}

const struct lock_backend lock_quorum = {
	.name = "given several times", /* --url */
	.can = LOCK_HAS_POLLING | LOCK_HAS_ANY_TOKEN | LOCK_HAS_HANDBACK |
	    LOCK_HAS_REST,
	.size = sizeof(struct quorum),
	.open = open_all,
	.close = close_all,
	.begin = begin,
	.step = step,
	.watch = watch,
	.abandon = abandon,
	.operator = &quorum_operator
};
