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
	struct quorum_ear ear;
	/* The operation under way: */
	struct lock_call call;
	bool active;
	int tries;
	struct backoff backoff;
	int64_t resume;	     /* 0, or when to retry after a split vote */
	int64_t overtime;    /* 0, or how long to wait for a deciding vote */
	enum result decided; /* PENDING, or the result once all is released */
};

#define FOR_EACH_NODE(n, p)                          \
	for (struct quorum_node *n = (p)->nodes.all; \
	     n < (p)->nodes.all + (p)->nodes.count; n++)

static int
open_all(struct lock *lock, const struct session_settings *settings)
{
	struct quorum_lock *p = (struct quorum_lock *)lock;

	lock->fence = -1;
	p->wait.poll_ms = POLL_MS;
	return quorum_open(&p->nodes, settings);
}

static void
close_all(struct lock *lock)
{
	struct quorum_lock *p = (struct quorum_lock *)lock;

	quorum_ear_drop(&p->ear);
	quorum_close(&p->nodes);
}

static void
abandon(struct lock *lock)
{
	struct quorum_lock *p = (struct quorum_lock *)lock;

	quorum_ear_drop(&p->ear);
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
		if (quorum_ear_borrows(&p->ear, n) ||
		    !quorum_advance(&p->nodes, n))
			continue;
		if (n->vote == QUORUM_GONE && p->renewed) {
			n->vote = QUORUM_YOUNG;
			send_aside(p, n, KEY_ACQUIRE, SESSION_CALL);
		}
	}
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
	p->resume = 0;
	p->renewed = false;
	quorum_broadcast(&p->nodes, &request);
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

static void
begin_renewal(struct quorum_lock *p)
{
	/* A node that failed last time has had a whole interval to answer. */
	if (p->degraded.status == 0 && is_degraded(p))
		(void)quorum_complain(&p->nodes, &p->degraded);
	/* Cancel what is left of the acquisition, whose deadline may be far. */
	if (deadline_now() - p->nodes.sent >= p->lock.want.terms.io)
		FOR_EACH_NODE (n, p)
			n->client.busy = false;
	broadcast(p, KEY_RENEW);
}

/* Release the key where it may be ours.  The other nodes count as free. */
static void
begin_release(struct quorum_lock *p)
{
	bool everywhere = p->call.operation == LOCK_RELEASE &&
			  key_client_may_release(&p->lock, p->held);

	broadcast(p, KEY_RELEASE);
	FOR_EACH_NODE (n, p) {
		n->due =
		    everywhere || (p->call.operation == LOCK_LEAVE &&
				      key_client_owns(&n->client, &p->lock));
		if (!n->due)
			n->vote = QUORUM_GONE;
	}
}

static void
begin(struct lock *lock, const struct lock_call *call)
{
	struct quorum_lock *p = (struct quorum_lock *)lock;

	p->call = *call;
	p->active = true;
	p->tries = 0;
	p->resume = p->overtime = 0;
	p->decided = RESULT_PENDING;
	p->backoff = backoff_start(PAUSE_FIRST, PAUSE_LAST);
	switch (call->operation) {
	case LOCK_TRY:
		broadcast(p, KEY_ACQUIRE);
		break;
	case LOCK_QUEUE:
		p->wait.until = call->deadline;
		quorum_ear_place(&p->ear, &p->nodes, call->deadline);
		/*
		 * Inspect first.  Otherwise many waiters would take turns on a
		 * server that forgot the lock, and the holder could not restore
		 * it.
		 */
		broadcast(p, p->contended ? KEY_INSPECT : KEY_ACQUIRE);
		break;
	case LOCK_RENEW:
		begin_renewal(p);
		break;
	case LOCK_RELEASE:
	case LOCK_LEAVE:
		begin_release(p);
		break;
	default:
		p->active = false;
		FOR_EACH_NODE (n, p)
			n->due &= p->renewed;
	}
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
		if (n == p->ear.at && n->client.busy)
			quorum_ear_drop(&p->ear);
		send_aside(
		    p, n, KEY_RELEASE, usable ? SESSION_CALL : SESSION_GOODBYE);
	}
}

static enum result
blocked_by(struct quorum_lock *p, const struct quorum_node *rival,
    struct lock_outcome *out)
{
	bool notified = key_ear_hears(&p->ear.ear);
	int64_t delay_ms = key_wait_delay(
	    lock_poll_ms(&p->lock, notified ? POLL_NOTIFIED_MS : POLL_MS),
	    rival->reply.ttl_ms);

	/* That server does not know this holder: choose another one at once. */
	if (notified && !quorum_agree(p->ear.at, rival))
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
	failure_set(&out->failure, STATUS_UNAVAILABLE,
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
 * Why the attempt failed (rules.md: busy means held).  PENDING: a split vote,
 * to be retried.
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

static enum result
not_taken(struct quorum_lock *p, struct lock_outcome *out)
{
	int64_t now = deadline_now();

	p->decided = judge(p, out);
	let_go(p);
	if (p->decided == RESULT_PENDING)
		p->resume = now + now % backoff_next(&p->backoff);
	p->nodes.patience = now + 2 * (now - p->nodes.sent) + GRACE;
	/* Nothing follows, and the releases may have to load their script. */
	if (p->decided == RESULT_FAILED && awaits_reply(p))
		p->nodes.patience = p->call.deadline;
	return RESULT_PENDING;
}

/* After KEY_INSPECT: acquire, unless a majority names the same holder. */
static enum result
look(struct quorum_lock *p, struct lock_outcome *out)
{
	int votes;
	const struct quorum_node *rival = quorum_rival(&p->nodes, &votes);
	bool unheard = p->ear.at != NULL && p->ear.at->vote == QUORUM_SILENT;

	if (votes >= p->nodes.majority && !(unheard && must_wait(p)))
		return blocked_by(p, rival, out);
	if (count(p, QUORUM_GONE) < p->nodes.majority && must_wait(p))
		return RESULT_PENDING;
	broadcast(p, KEY_ACQUIRE);
	advance_all(p);
	return RESULT_PENDING;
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
 * A majority has granted the lock: now the young servers get the key too.  So do
 * those where a release was still under way: a bare majority survives no restart.
 */
static enum result
taken(struct quorum_lock *p)
{
	int64_t now = deadline_now();

	p->lock.lease_end = p->nodes.request.lease_end;
	p->held = true;
	/* rules.md: a bare majority is widened */
	FOR_EACH_NODE (n, p)
		if (n->vote != QUORUM_YES)
			n->acquire_until = now + p->lock.want.terms.io;
	if (count(p, QUORUM_YOUNG) + count(p, QUORUM_OTHER) == 0)
		return RESULT_OK;
	FOR_EACH_NODE (n, p)
		if (n->vote == QUORUM_YOUNG || n->vote == QUORUM_OTHER)
			send_aside(p, n, KEY_ACQUIRE, SESSION_CALL);
	p->decided = RESULT_OK;
	p->nodes.patience = now + 2 * (now - p->nodes.sent) + GRACE;
	return RESULT_PENDING;
}

static enum result
take(struct quorum_lock *p, struct lock_outcome *out)
{
	/* Even with a majority: a straggler may be young, or misconfigured. */
	bool wait = must_wait(p);

	p->overtime = wait ? 0 : overtime(p);
	if (wait || p->overtime != 0)
		return RESULT_PENDING;
	if (count(p, QUORUM_YES) >= p->nodes.majority &&
	    !quorum_is_misconfigured(&p->nodes, NULL))
		return taken(p);
	return not_taken(p, out);
}

/* Whether the requests that follow an attempt are still worth waiting for. */
static bool
is_letting_go(struct quorum_lock *p)
{
	return awaits_reply(p) && deadline_now() < p->nodes.patience;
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

static enum result
renew(struct quorum_lock *p, struct lock_outcome *out)
{
	enum result result = confirm(p, out);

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
decide(struct quorum_lock *p, struct lock_outcome *out)
{
	enum result result;

	if (p->decided != RESULT_PENDING)
		return is_letting_go(p) ? RESULT_PENDING : p->decided;
	switch (p->call.operation) {
	case LOCK_TRY:
	case LOCK_QUEUE:
		return p->nodes.request.operation == KEY_INSPECT ? look(p, out)
								 : take(p, out);
	case LOCK_RENEW:
		return renew(p, out);
	case LOCK_RELEASE:
		/* Even after a loss: a straggler may still have the key. */
		result = confirm(p, out);
		return result != RESULT_PENDING && must_wait(p) ? RESULT_PENDING
								: result;
	case LOCK_LEAVE:
		return must_wait(p) ? RESULT_PENDING : RESULT_OK;
	case LOCK_HEAR:
		quorum_ear_hear(&p->ear, &p->wait);
		return RESULT_WAITING;
	default:
		return RESULT_OK;
	}
}

static enum result
step(struct lock *lock, struct lock_outcome *out)
{
	struct quorum_lock *p = (struct quorum_lock *)lock;
	enum result result;
	int open = 0, answered = 0;

	if (p->resume != 0 && deadline_now() >= p->resume)
		broadcast(p, KEY_ACQUIRE);
	advance_all(p);
	result = p->resume != 0 ? RESULT_PENDING : decide(p, out);
	if (result == RESULT_PENDING)
		return result;
	p->active = false;
	/* RETRY makes the caller of lock_listen() renew at once. */
	if (is_kept(p) && repair(p) && p->call.operation == LOCK_LISTEN)
		result = RESULT_RETRY;
	if (result != RESULT_WAITING || !quorum_ear_is_of_use(&p->ear))
		quorum_ear_drop(&p->ear);
	/* Without notifications, the next request chooses a server for them. */
	if (p->ear.at == NULL && !p->ear.ear.denied && p->contended)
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
	int count;

	if (p->active)
		*wake_at = p->resume != 0     ? p->resume
			   : p->overtime != 0 ? p->overtime
					      : p->nodes.patience;
	count = quorum_ear_watch(&p->ear, !p->active, fds, wake_at);
	return count + quorum_watch(&p->nodes, !p->active && is_kept(p),
	    fds + count, wake_at);
}

const struct lock_backend lock_quorum = {
	.name = "given several times", /* --url */
	.can = LOCK_HAS_POLLING | LOCK_HAS_ANY_TOKEN | LOCK_HAS_HANDBACK |
	       LOCK_HAS_REST,
	.size = sizeof(struct quorum_lock),
	.kind = &key_kind_redis_py,
	.open = open_all,
	.close = close_all,
	.begin = begin,
	.step = step,
	.watch = watch,
	.abandon = abandon,
	.operator = &key_quorum_operator,
};
