/* SPDX-License-Identifier: MIT */
/*
 * --url three times or more: all servers are asked at the same time, and most
 * of them decide.  The lease counts from before the first request was sent
 * (rules.md: from the sending on), so it is over on none of them before we
 * think so.
 *
 * A server that forgot our key is given it again only while most of the others
 * have it (rules.md: most of them).  So of any two renewals the second proves
 * that nobody else had the lock between them.
 */
#include "lock/key/quorum.h"

#include <poll.h>

#include "base/time/backoff.h"
#include "base/time/duration.h"
#include "lock/lease.h"

#define POLL_MS 100
/* With notifications, which come from one server and so may be missing. */
#define POLL_NOTIFIED_MS 500
/* For quorum_must_wait(): a stalled server must delay nobody. */
#define GRACE (5 * DEADLINE_MS)
/* The same in the first attempt, whose votes show a misconfigured server. */
#define GRACE_FIRST (50 * DEADLINE_MS)
/* After a split vote all contenders release, and retry after a random delay. */
#define TRIES 12
#define PAUSE_FIRST (1 * DEADLINE_MS)
#define PAUSE_LAST (64 * DEADLINE_MS)
/* A server that is back this soon, or in a third of the ttl, was restarted. */
#define QUIET_LIMIT (10000 * DEADLINE_MS)

struct quorum_lock {
	struct lock lock;
	struct quorum nodes;
	bool held;
	bool used;    /* the token, by an attempt that failed */
	bool renewed; /* by a majority: the others may get the key back */
	struct failure degraded; /* its status is 0 until a server has failed */
	bool warned;		 /* ... and that was reported */
	/* While waiting: */
	bool contended; /* the last attempt found a holder */
	struct key_wait wait;
	struct quorum_tracking tracking;
	/* The latest operation: */
	struct lock_call call;
	bool signalled;
	int tries;		/* that have ended in a split vote ... */
	struct backoff backoff; /* ... and the pause after one */
};

#define FOR_EACH_NODE(n, p)                          \
	for (struct quorum_node *n = (p)->nodes.all; \
	    n < (p)->nodes.all + (p)->nodes.count; n++)

static void
open_all(struct lock *lock, const struct session_settings *settings)
{
	struct quorum_lock *p = (struct quorum_lock *)lock;

	lock->fence = -1;
	p->wait.poll_ms = POLL_MS;
	quorum_open(&p->nodes, settings);
}

static void
close_all(struct lock *lock)
{
	struct quorum_lock *p = (struct quorum_lock *)lock;

	quorum_tracking_stop(&p->tracking);
	quorum_close(&p->nodes);
}

static void
abandon(struct lock *lock)
{
	struct quorum_lock *p = (struct quorum_lock *)lock;

	quorum_tracking_stop(&p->tracking);
	FOR_EACH_NODE (n, p) {
		session_close(n->client.session);
		n->client.busy = false;
	}
}

/* ------------------------------------------------------------------ */
/* Requests */

/* A request to N that no operation waits for. */
static void
send_aside(struct quorum_lock *p, struct quorum_node *n,
    enum key_operation operation, enum session_kind kind)
{
	struct key_request request = key_client_request(
	    &p->lock, operation, deadline_now() + p->lock.want.terms.io);

	request.kind = kind;
	quorum_send(n, &request);
	(void)quorum_advance(&p->nodes, n);
}

static void
advance_all(struct quorum_lock *p)
{
	FOR_EACH_NODE (n, p) {
		if (quorum_tracking_occupies(&p->tracking, n) ||
		    !quorum_advance(&p->nodes, n))
			continue;
		if (n->vote == QUORUM_GONE && p->renewed) {
			n->vote = QUORUM_YOUNG;
			send_aside(p, n, KEY_ACQUIRE, SESSION_CALL);
		}
	}
}

/*
 * Sleep until a server has something, or UNTIL, and go on with all requests.
 * The replies that had arrived by the time of a signal count, so only the call
 * after it returns false.
 */
static bool
await_replies(struct quorum_lock *p, int64_t until)
{
	if (p->signalled)
		return false;
	struct pollfd fds[LOCK_WATCH_MAX + 1];
	int count = quorum_tracking_watch(&p->tracking, false, fds, &until);

	count += quorum_watch(&p->nodes, false, fds + count, &until);
	p->signalled =
	    deadline_poll(fds, count, p->lock.interrupt_fd, until) == -1;
	advance_all(p);
	return true;
}

/* rules.md: the young do not count.  The uptime may be a second too high. */
static int64_t
min_uptime_s(const struct lock *lock)
{
	int64_t ms = lease_with_slew_ms(lock->want.terms.ttl / DEADLINE_MS);

	return (ms + 999) / 1000 + 1;
}

static void
broadcast(struct quorum_lock *p, enum key_operation operation)
{
	struct key_request request =
	    key_client_request(&p->lock, operation, p->call.deadline);

	/*
	 * The release after a failed attempt may arrive late, and must not
	 * match the key of this one (rules.md: who goes says so).
	 */
	if (operation == KEY_ACQUIRE && p->used && request.unique)
		(void)token_random(p->lock.token);
	request.vote = operation == KEY_ACQUIRE;
	request.min_uptime_s = min_uptime_s(&p->lock);
	p->used |= operation == KEY_ACQUIRE;
	p->renewed = false;
	quorum_broadcast(&p->nodes, &request);
}

/* ------------------------------------------------------------------ */
/* Acquiring */

static int
count(const struct quorum_lock *p, enum quorum_vote vote)
{
	return quorum_count(&p->nodes, vote);
}

static bool
must_wait(struct quorum_lock *p)
{
	bool first = p->call.operation == LOCK_TRY && p->tries == 0;

	return quorum_must_wait(
	    &p->nodes, first ? GRACE_FIRST : GRACE + p->backoff.delay);
}

/* Undo a failed attempt. */
static void
let_go(struct quorum_lock *p)
{
	FOR_EACH_NODE (n, p) {
		bool usable = !n->client.busy &&
			      (n->cut || session_is_open(n->client.session));

		n->due = false;
		if (!key_client_owns(&n->client, &p->lock))
			continue;
		/* A goodbye ends the connection that reads the key. */
		if (n == p->tracking.node && n->client.busy)
			quorum_tracking_stop(&p->tracking);
		send_aside(
		    p, n, KEY_RELEASE, usable ? SESSION_CALL : SESSION_GOODBYE);
	}
}

static enum result
blocked_by(struct quorum_lock *p, const struct quorum_node *rival,
    struct lock_outcome *out)
{
	bool notified = key_subscription_is_active(&p->tracking.subscription);
	int64_t delay_ms = key_wait_delay(
	    lock_poll_ms(&p->lock, notified ? POLL_NOTIFIED_MS : POLL_MS),
	    rival->reply.ttl_ms);

	/* That server does not know this holder: choose another one at once. */
	if (notified && !quorum_agree(p->tracking.node, rival))
		delay_ms = 0;
	p->contended = true;
	p->wait.ask_again = deadline_after_ms(delay_ms);
	return key_wait_blocked(
	    &p->wait, &p->lock, p->call.operation, &rival->reply, out);
}

/* The time until enough of the young servers count for a majority. */
static int64_t
youth_ms(struct quorum_lock *p)
{
	int64_t soonest = min_uptime_s(&p->lock) * 1000;

	FOR_EACH_NODE (n, p) {
		int votes = count(p, QUORUM_YES);

		FOR_EACH_NODE (other, p)
			votes += other->vote == QUORUM_YOUNG &&
				 other->reply.ttl_ms <= n->reply.ttl_ms;
		if (n->vote == QUORUM_YOUNG && votes >= p->nodes.majority)
			soonest = deadline_min(soonest, n->reply.ttl_ms);
	}
	return soonest;
}

/* A majority is free, but some of it has only just been started. */
static enum result
blocked_by_youth(struct quorum_lock *p, struct lock_outcome *out)
{
	struct key_reply nobody = { .ttl_ms = youth_ms(p) };
	enum result result = key_wait_blocked(
	    &p->wait, &p->lock, p->call.operation, &nobody, out);
	char left[24];

	out->holder.state = SNAPSHOT_FORGOTTEN;
	out->holder.unavailable = true;
	failure_set(&out->failure, STATUS_UNAVAILABLE,
	    "%d of %d servers started too recently and may have forgotten a "
	    "holder: a majority can vote in %s",
	    count(p, QUORUM_YOUNG), p->nodes.count,
	    duration_format(left, sizeof(left), nobody.ttl_ms));
	p->contended = false;
	p->wait.ask_again = deadline_after_ms(
	    key_wait_delay(lock_poll_ms(&p->lock, POLL_MS), nobody.ttl_ms));
	return result;
}

/* Only the failed servers know whether RIVAL is a holder or a leftover. */
static enum result
blocked_by_outage(struct quorum_lock *p, const struct quorum_node *rival,
    struct lock_outcome *out)
{
	enum result result = blocked_by(p, rival, out);

	if (result == RESULT_FAILED)
		return result;
	out->holder.unavailable = true;
	(void)quorum_complain(&p->nodes, &out->failure);
	failure_set_caused(&out->failure, STATUS_UNAVAILABLE, out->failure.cause,
	    "no majority: another client has the key on %d, and %s",
	    count(p, QUORUM_OTHER), out->failure.text);
	return result;
}

/* Whether to try again, because the RIVAL may be a contender that lost too. */
static bool
retries_split_vote(struct quorum_lock *p, const struct quorum_node *rival)
{
	int unusable = count(p, QUORUM_YOUNG) + count(p, QUORUM_FAILED);

	return rival != NULL && !quorum_blocks(&p->nodes, unusable) &&
	       ++p->tries < TRIES &&
	       deadline_now() + p->backoff.delay < p->call.deadline;
}

/*
 * Why the attempt failed.  The lock is busy only if other clients' keys alone
 * prevent a majority.  If restarted or failed servers are needed, it is
 * unavailable, because -E 0 must not hide that nobody runs the job.  PENDING: a
 * split vote, to be retried.
 */
static enum result
judge(struct quorum_lock *p, struct lock_outcome *out)
{
	int votes;
	const struct quorum_node *rival = quorum_rival(&p->nodes, &votes);

	if (quorum_is_misconfigured(&p->nodes, &out->failure))
		return RESULT_FAILED;
	if (votes >= p->nodes.majority)
		return blocked_by(p, rival, out);
	if (quorum_is_down(&p->nodes))
		return quorum_complain(&p->nodes, &out->failure);
	if (retries_split_vote(p, rival))
		return RESULT_PENDING;
	if (quorum_blocks(&p->nodes, count(p, QUORUM_OTHER)))
		return blocked_by(p, rival, out);
	if (rival == NULL ||
	    count(p, QUORUM_YOUNG) + count(p, QUORUM_YES) >= p->nodes.majority)
		return blocked_by_youth(p, out);
	return blocked_by_outage(p, rival, out);
}

static bool
awaits_reply(struct quorum_lock *p)
{
	FOR_EACH_NODE (n, p)
		if (n->client.busy && n->client.request.kind != SESSION_GOODBYE)
			return true;
	return false;
}

/* How long the requests that follow an attempt are worth waiting for. */
static int64_t
follow_up_deadline(const struct quorum_lock *p)
{
	int64_t now = deadline_now();

	return now + 2 * (now - p->nodes.sent) + GRACE;
}

/*
 * Wait for those requests, at most UNTIL; once even for a goodbye alone, whose
 * server may be about to reply.  Returns RESULT, or INTERRUPTED.
 */
static enum result
follow_up(struct quorum_lock *p, int64_t until, enum result result)
{
	do {
		if (!await_replies(p, until))
			return RESULT_INTERRUPTED;
	} while (awaits_reply(p) && deadline_now() < until);
	return result;
}

/*
 * Until when to wait for stragglers whose votes would give somebody a majority,
 * or 0.  A split vote is retried first, which is faster if a server hangs.
 */
static int64_t
overtime(const struct quorum_lock *p)
{
	int votes, yes = count(p, QUORUM_YES);
	bool split = quorum_rival(&p->nodes, &votes) != NULL;
	bool last = p->call.operation == LOCK_TRY && p->tries == TRIES - 1;
	int missing = p->nodes.majority - (votes > yes ? votes : yes);
	int64_t until = deadline_min(
	    p->call.deadline, p->nodes.sent + p->lock.want.terms.io);

	if (missing <= 0 || missing > count(p, QUORUM_SILENT) ||
	    (split && !last))
		return 0;
	return deadline_now() < until ? until : 0;
}

/*
 * A majority has granted the lock: now the young servers get the key too.  So
 * do those where a release was still under way: a bare majority survives no
 * restart.
 */
static enum result
taken(struct quorum_lock *p)
{
	int64_t now = deadline_now();

	p->lock.lease_end = p->nodes.request.lease_end;
	p->held = true;
	/*
	 * For a while, probes and renewals acquire the key on the other
	 * servers.  That equals a late first request, and reaches only a
	 * minority, so it cannot revive a lost lock.
	 */
	FOR_EACH_NODE (n, p)
		if (n->vote != QUORUM_YES)
			n->acquire_until = now + p->lock.want.terms.io;
	if (count(p, QUORUM_YOUNG) + count(p, QUORUM_OTHER) == 0)
		return RESULT_OK;
	FOR_EACH_NODE (n, p)
		if (n->vote == QUORUM_YOUNG || n->vote == QUORUM_OTHER)
			send_aside(p, n, KEY_ACQUIRE, SESSION_CALL);
	return follow_up(p, follow_up_deadline(p), RESULT_OK);
}

/* One vote.  PENDING: it was split, and is to be repeated. */
static enum result
vote(struct quorum_lock *p, struct lock_outcome *out)
{
	broadcast(p, KEY_ACQUIRE);
	advance_all(p);
	/* Even with a majority: a straggler may be young, or misconfigured. */
	for (;;) {
		int64_t until = must_wait(p) ? p->nodes.patience : overtime(p);

		if (until == 0)
			break;
		if (!await_replies(p, until))
			return RESULT_INTERRUPTED;
	}
	if (count(p, QUORUM_YES) >= p->nodes.majority &&
	    !quorum_is_misconfigured(&p->nodes, nullptr))
		return taken(p);
	enum result result = judge(p, out);

	let_go(p);
	if (result == RESULT_PENDING)
		return result;
	/* Nothing follows, and the releases may have to load their script. */
	if (result == RESULT_FAILED && awaits_reply(p))
		return follow_up(p, p->call.deadline, result);
	return follow_up(p, follow_up_deadline(p), result);
}

static enum result
acquire(struct quorum_lock *p, struct lock_outcome *out)
{
	enum result result;

	while ((result = vote(p, out)) == RESULT_PENDING) {
		int64_t now = deadline_now();
		int64_t resume_at = now + now % backoff_next(&p->backoff);

		do {
			if (!await_replies(p, resume_at))
				return RESULT_INTERRUPTED;
		} while (deadline_now() < resume_at);
	}
	return result;
}

/*
 * Inspect first, and acquire unless a majority names the same holder. Otherwise
 * many waiters would take turns on a server that forgot the lock, and the
 * holder could not restore it.
 */
static enum result
queue(struct quorum_lock *p, struct lock_outcome *out)
{
	p->wait.until = p->call.deadline;
	quorum_tracking_start(&p->tracking, &p->nodes, p->call.deadline);
	if (!p->contended)
		return acquire(p, out);
	broadcast(p, KEY_INSPECT);
	advance_all(p);
	do {
		int votes;
		const struct quorum_node *rival =
		    quorum_rival(&p->nodes, &votes);
		const struct quorum_node *tracker = p->tracking.node;
		bool tracker_is_silent =
		    tracker != nullptr && tracker->vote == QUORUM_SILENT;

		if (votes >= p->nodes.majority && !(tracker_is_silent && must_wait(p)))
			return blocked_by(p, rival, out);
		if (count(p, QUORUM_GONE) >= p->nodes.majority || !must_wait(p))
			return acquire(p, out);
	} while (await_replies(p, p->nodes.patience));
	return RESULT_INTERRUPTED;
}

/* ------------------------------------------------------------------ */
/* Holding */

/* Whether it was still ours, going by the votes on a renewal or a release. */
static enum result
confirm(struct quorum_lock *p, struct lock_outcome *out)
{
	int other = count(p, QUORUM_OTHER);

	if (count(p, QUORUM_YES) >= p->nodes.majority)
		return RESULT_OK;
	if (quorum_blocks(&p->nodes, other + count(p, QUORUM_GONE))) {
		p->held = false;
		return failure_as(RESULT_LOST, &out->failure, STATUS_LOST,
		    quorum_blocks(&p->nodes, other)
			? "another client holds it now"
			: "a majority of the servers no longer has it (deleted "
			  "or expired)");
	}
	if (count(p, QUORUM_SILENT) > 0 && deadline_now() < p->call.deadline)
		return RESULT_PENDING;
	out->uncertain = true;
	return quorum_complain(&p->nodes, &out->failure);
}

/* Whether a server failed the last request, and not just for a restart. */
static bool
is_degraded(const struct quorum_lock *p)
{
	int64_t quiet = deadline_min(p->lock.want.terms.ttl / 3, QUIET_LIMIT);

	for (int i = 0; i < p->nodes.count; i++)
		if (p->nodes.all[i].vote == QUORUM_FAILED &&
		    quorum_repair_is_overdue(&p->nodes.all[i], quiet))
			return true;
	return false;
}

static enum result
renew(struct quorum_lock *p, struct lock_outcome *out)
{
	/* A node that failed last time has had a whole interval to answer. */
	if (p->degraded.status == 0 && is_degraded(p))
		(void)quorum_complain(&p->nodes, &p->degraded);
	/* Cancel what is left of the acquisition, whose deadline may be far. */
	if (deadline_now() - p->nodes.sent >= p->lock.want.terms.io)
		FOR_EACH_NODE (n, p)
			n->client.busy = false;
	broadcast(p, KEY_RENEW);
	advance_all(p);
	enum result result;

	while ((result = confirm(p, out)) == RESULT_PENDING)
		if (!await_replies(p, p->call.deadline))
			return RESULT_INTERRUPTED;
	if (result != RESULT_OK)
		return result;
	p->lock.lease_end = p->nodes.request.lease_end;
	if (p->degraded.status != 0 && !p->warned)
		out->warning = p->degraded.text;
	p->warned = p->degraded.status != 0;
	p->renewed = true;
	advance_all(p);
	return result;
}

/* RELEASE and LEAVE: where the key may be ours.  Other nodes count as free. */
static enum result
release(struct quorum_lock *p, struct lock_outcome *out)
{
	bool leaves = p->call.operation == LOCK_LEAVE;
	bool may_release = key_client_may_release(&p->lock, p->held);

	broadcast(p, KEY_RELEASE);
	FOR_EACH_NODE (n, p) {
		n->due = leaves ? key_client_owns(&n->client, &p->lock)
				: may_release;
		if (!n->due)
			n->vote = QUORUM_GONE;
	}
	advance_all(p);
	do {
		enum result result = leaves ? RESULT_OK : confirm(p, out);

		/* Even after a loss: a straggler may still have the key. */
		if (result != RESULT_PENDING && !must_wait(p))
			return result;
	} while (await_replies(p, p->nodes.patience));
	return RESULT_INTERRUPTED;
}

/* Whether the lock is in the hands of the thread that renews it. */
static bool
is_kept(const struct quorum_lock *p)
{
	return p->held && (p->call.operation == LOCK_RENEW ||
			      p->call.operation == LOCK_LISTEN);
}

/*
 * Probe the servers that may lack the key.  Returns whether one of them is back
 * without it.  A probe never restores the key: only a renewal can allow that.
 */
static bool
repair(struct quorum_lock *p)
{
	bool forgotten = false;

	FOR_EACH_NODE (n, p) {
		enum quorum_need need;

		while ((need = quorum_repair_step(n)) == QUORUM_NEEDS_PROBE)
			send_aside(p, n, KEY_RENEW, SESSION_CALL);
		forgotten |= need == QUORUM_NEEDS_KEY;
	}
	return forgotten;
}

static enum result
operate(struct quorum_lock *p, struct lock_outcome *out)
{
	switch (p->call.operation) {
	case LOCK_TRY:
		return acquire(p, out);
	case LOCK_QUEUE:
		return queue(p, out);
	case LOCK_RENEW:
		return renew(p, out);
	case LOCK_RELEASE:
	case LOCK_LEAVE:
		return release(p, out);
	default:
		FOR_EACH_NODE (n, p)
			n->due &= p->renewed;
		advance_all(p);
		if (p->call.operation == LOCK_LISTEN)
			return RESULT_OK;
		quorum_tracking_receive(&p->tracking, &p->wait);
		return RESULT_WAITING;
	}
}

static enum result
perform(
    struct lock *lock, const struct lock_call *call, struct lock_outcome *out)
{
	struct quorum_lock *p = (struct quorum_lock *)lock;
	int open = 0, answered = 0;

	p->call = *call;
	p->signalled = false;
	p->tries = 0;
	p->backoff = backoff_start(PAUSE_FIRST, PAUSE_LAST);
	enum result result = operate(p, out);

	if (result == RESULT_INTERRUPTED)
		return result;
	/* RETRY makes the caller of lock_listen() renew at once. */
	if (is_kept(p) && repair(p) && p->call.operation == LOCK_LISTEN)
		result = RESULT_RETRY;
	if (result != RESULT_WAITING ||
	    !quorum_tracking_is_usable(&p->tracking))
		quorum_tracking_stop(&p->tracking);
	/* Without notifications, the next request chooses a server for them. */
	if (p->tracking.node == NULL && !p->tracking.subscription.denied &&
	    p->contended)
		p->wait.ask_again =
		    deadline_min(p->wait.ask_again, deadline_after_ms(POLL_MS));
	FOR_EACH_NODE (n, p) {
		open += session_is_open(n->client.session);
		answered += session_answered(n->client.session);
	}
	out->ask_again = p->wait.ask_again;
	out->connected = open >= p->nodes.majority;
	out->reached = answered >= p->nodes.majority;
	out->subscribed = true; /* no request waits for a subscription */
	return result;
}

static int
watch(const struct lock *lock, struct pollfd *fds, int64_t *wake_at)
{
	const struct quorum_lock *p = (const struct quorum_lock *)lock;
	int count = quorum_tracking_watch(&p->tracking, true, fds, wake_at);

	return count +
	       quorum_watch(&p->nodes, is_kept(p), fds + count, wake_at);
}

const struct lock_backend lock_quorum = {
	.name = "given several times", /* --url */
	.can = LOCK_HAS_POLLING | LOCK_HAS_ANY_TOKEN | LOCK_HAS_HANDBACK |
	       LOCK_HAS_REST,
	.size = sizeof(struct quorum_lock),
	.kind = &key_kind_redis_py,
	.open = open_all,
	.close = close_all,
	.perform = perform,
	.watch = watch,
	.abandon = abandon,
	.operator = &key_quorum_operator,
};
