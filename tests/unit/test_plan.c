/* SPDX-License-Identifier: MIT */
/*
 * The supervisor's plan in simulated time, without processes.  A job has a main
 * process and a worker that ignores TERM.  Every order of up to DEPTH moves is
 * played, for every kind of job, and each is then played to its end.  An event
 * and the turn of the process that notices it are separate moves.
 */
#include "run/supervise/plan.h"

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/status.h"
#include "base/text.h"

#define DEPTH 6
#define SECOND (1000 * DEADLINE_MS)
#define BEGIN (100 * SECOND)
/* What nobody has killed by then ends by itself. */
#define JOB_TIME (5 * SECOND)
#define TURNS_MAX 1000
#define SEEN_SLOTS (1U << 20)

enum move {
	KEEPER_TURN,
	FRONT_TURN,
	TIME_PASSES,
	/* Each of these happens once at most: */
	SERVER_FAILS,
	LOCK_IS_RESET,
	LOCK_IS_TAKEN,
	GROUP_GETS_TERM, /* the main process handles it, and exits with 0 */
	MAIN_IS_KILLED,
	MAIN_EXITS,
	WORKER_EXITS,
	TOKEN_IS_TOLD,
	OFFER_IS_DROPPED,
	KEEPER_DIES,
	KEEPER_FREEZES,
	FRONT_DIES,
	MOVES
};

static const char *const names[MOVES] = { "keeper", "front", "time",
	"server fails", "reset", "lock taken", "group TERM", "main killed",
	"main exits", "worker exits", "token told", "offer dropped",
	"keeper dies", "keeper freezes", "front dies" };

struct process {
	struct plan plan;
	int64_t wake_at;
	enum plan_renewal renew;
	bool alive;
};

struct world {
	int64_t now, lease_end;
	struct process keeper, front;
	unsigned happened; /* a bit for each move */
	int wstatus;	   /* of the main process; -1: it runs */
	bool started, frozen, worker, killed, released;
	bool relies;	  /* the job counts on the lock ... */
	bool undisturbed; /* ... and has ended by itself */
	bool offer_over, sync_wanted, synced, received;
};

static struct plan_policy policy;
static bool unkillable;
static enum move path[DEPTH];
static int path_length;
static long paths;

static void
require(const struct world *w, bool holds, const char *rule)
{
	if (holds)
		return;
	for (int i = 0; i < path_length; i++)
		fprintf(stderr, "%s; ", names[path[i]]);
	fail_msg("%s: not so at %lld ms, in stages %d and %d", rule,
	    (long long)((w->now - BEGIN) / DEADLINE_MS), w->keeper.plan.stage,
	    w->front.plan.stage);
}

static bool
has(const struct world *w, enum move move)
{
	return (w->happened & 1U << move) != 0;
}

static int
processes(const struct world *w)
{
	return (w->started && w->wstatus == -1) + w->worker;
}

/* Only a job that has ended by itself may leave processes behind. */
static bool
needs_lock(const struct world *w)
{
	return w->relies && processes(w) > 0 &&
	       (!w->undisturbed || policy.wait_all || policy.kill_all);
}

static void
end_main(struct world *w, int wstatus)
{
	if (w->started && w->wstatus == -1)
		w->wstatus = wstatus;
}

static enum plan_lock
lock_state(const struct world *w)
{
	return has(w, LOCK_IS_TAKEN)   ? PLAN_LOST
	       : has(w, LOCK_IS_RESET) ? PLAN_RESET_PENDING
				       : PLAN_HELD;
}

static struct plan_event
reaped(const struct world *w)
{
	/* A script's orphans are only found once it is being stopped. */
	bool visible =
	    policy.foreground || w->keeper.plan.stage >= PLAN_DRAINING;

	return (struct plan_event){ .kind = PLAN_ON_REAPED,
		.wstatus = w->wstatus,
		.ended = w->wstatus != -1,
		.empty = w->wstatus != -1 && !(w->worker && visible),
		.cleaning = w->worker && w->received,
		.synced = w->synced,
		.end = { .wstatus = w->wstatus,
		    .received = w->received ? SIGNAL_BIT(SIGTERM) : 0 } };
}

static struct plan_event
answer(struct world *w, enum plan_request request)
{
	struct plan_event e = { .kind = PLAN_ON_KEEPER_FORKED };

	if (request == PLAN_SETTLE) {
		w->offer_over = true;
		e.kind = w->relies ? PLAN_ON_CONFIRMED : PLAN_ON_CANCELLED;
	} else if (request == PLAN_REAP) {
		e = reaped(w);
	} else if (request == PLAN_KILL) {
		require(w, w->relies, "only a job that has the lock is killed");
		end_main(w, SIGKILL);
		w->killed = true;
		w->worker &= unkillable;
		e = (struct plan_event){ .kind = PLAN_ON_KILLED,
			.wstatus = w->wstatus,
			.number = w->worker,
			.denied = true };
	} else if (request == PLAN_COLLECT) {
		e.kind = PLAN_ON_COLLECTED;
	} else if (request == PLAN_RELEASE) {
		require(w, !needs_lock(w), "nothing is released under a job");
		w->released = true;
		e.kind = PLAN_ON_RELEASED;
		e.lock = lock_state(w);
	} else {
		w->keeper.alive = true;
		w->keeper.renew = PLAN_RENEW_OFF;
		w->keeper.wake_at = 0; /* it has yet to start */
	}
	return e;
}

static void
kill_keeper(struct world *w)
{
	w->keeper.alive = w->frozen = false;
	if (policy.foreground) /* PR_SET_PDEATHSIG */
		end_main(w, SIGKILL);
}

static struct plan_lease
lease(const struct world *w)
{
	const struct deadline_terms *t = &policy.terms;

	return (
	    struct plan_lease){ w->lease_end - deadline_lease(t, 0) + t->renew,
		deadline_term_at(t, w->lease_end), w->lease_end - t->slack,
		w->lease_end };
}

static void
feed(struct world *w, struct process *p, struct plan_event e)
{
	while (p->alive) {
		struct plan_actions a;

		e.lease = lease(w);
		e.keeper = w->keeper.plan;
		e.executing = w->started && policy.foreground;
		a = plan_step(&p->plan, &e, w->now);
		p->wake_at = a.wake_at;
		p->renew = a.renew;
		w->sync_wanted |= (a.todo & PLAN_SYNC) != 0;
		if (a.todo & PLAN_TERMINATE)
			end_main(w, SIGTERM);
		if (a.todo & PLAN_KILL_KEEPER)
			kill_keeper(w);
		p->alive = (a.todo & PLAN_EXIT) == 0;
		if (a.request == PLAN_NO_REQUEST)
			return;
		e = answer(w, a.request);
	}
}

static void
feed_kind(struct world *w, struct process *p, enum plan_event_kind kind)
{
	feed(w, p, (struct plan_event){ .kind = kind, .began = w->now });
}

static void
renew(struct world *w, struct process *p)
{
	bool outlast = p->renew == PLAN_RENEW_OUTLAST,
	     up = !has(w, SERVER_FAILS);
	struct plan_event e = { .kind = PLAN_ON_LOSS, .lock = lock_state(w) };

	if (p->renew == PLAN_RENEW_OFF || !p->alive)
		return;
	if (up && e.lock != PLAN_LOST && w->now >= lease(w).renew_at &&
	    (outlast || w->now < lease(w).term_at))
		w->lease_end = deadline_lease(&policy.terms, w->now);
	if (outlast) {
		e.kind = PLAN_ON_KEEPING;
		e.lock = (up ? e.lock == PLAN_LOST : w->now >= w->lease_end)
			     ? PLAN_LOST
			     : PLAN_HELD;
	}
	if (outlast ? p->plan.keeping == PLAN_ASKING || e.lock != PLAN_HELD
		    : up && e.lock != PLAN_HELD)
		feed(w, p, e);
}

static void
keeper_turn(struct world *w)
{
	struct process *k = &w->keeper;

	if (!k->alive || w->frozen)
		return;
	if (k->wake_at == 0) {
		if (!w->started)
			w->started = w->worker = true;
		w->relies |= policy.foreground;
		feed_kind(w, k, PLAN_ON_STARTED);
	}
	feed_kind(w, k, PLAN_ON_TIME);
	if (!policy.foreground && (w->relies || w->offer_over))
		feed_kind(
		    w, k, w->relies ? PLAN_ON_CONFIRMED : PLAN_ON_CANCELLED);
	feed(w, k, reaped(w));
	if (!w->front.alive)
		feed_kind(w, k, PLAN_ON_FRONT_GONE);
	renew(w, k);
	feed_kind(w, k, PLAN_ON_TIME);
}

static void
front_turn(struct world *w)
{
	struct process *f = &w->front;

	if (!f->alive)
		return;
	feed_kind(w, f, PLAN_ON_TIME);
	if (!w->keeper.alive)
		feed_kind(w, f, PLAN_ON_KEEPER_GONE);
	w->received = has(w, GROUP_GETS_TERM);
	w->synced = w->sync_wanted;
	renew(w, f);
	feed_kind(w, f, PLAN_ON_TIME);
}

static int64_t
wake_at(const struct world *w, const struct process *p)
{
	int64_t renewal = lease(w).renew_at;

	if (!p->alive || (p == &w->keeper && w->frozen))
		return DEADLINE_NEVER;
	return p->renew != PLAN_RENEW_OFF && renewal > w->now
		   ? deadline_min(p->wake_at, renewal)
		   : p->wake_at;
}

/* Both processes do all that they can, and then sleep until one must wake. */
static void
pass_time(struct world *w)
{
	int64_t next;

	for (int i = 0; i < 2; i++) {
		keeper_turn(w);
		front_turn(w);
	}
	next = deadline_min(wake_at(w, &w->keeper), wake_at(w, &w->front));
	w->now = deadline_min(next > w->now ? next : w->now, w->now + SECOND);
	require(w,
	    w->now < w->lease_end || !needs_lock(w) || w->killed ||
		policy.warn_only,
	    "KILL comes before the lease ends");
}

/* One of the two processes survives.  Only a command's signals are seen. */
static bool
is_possible(const struct world *w, enum move move)
{
	bool offered = !policy.foreground && !w->offer_over &&
		       w->keeper.plan.stage == PLAN_OFFERED;
	bool runs = w->started && w->wstatus == -1;
	bool sound = !has(w, KEEPER_DIES) && !has(w, KEEPER_FREEZES);

	switch (has(w, move) && move > TIME_PASSES ? MOVES : move) {
	case GROUP_GETS_TERM:
		return runs && policy.foreground;
	case MAIN_IS_KILLED:
	case MAIN_EXITS:
		return runs;
	case WORKER_EXITS:
		return w->worker;
	case TOKEN_IS_TOLD:
	case OFFER_IS_DROPPED:
		return offered;
	case KEEPER_DIES:
		return w->keeper.alive && !has(w, FRONT_DIES);
	case KEEPER_FREEZES: /* with warn_only, the front sets no deadline */
		return w->keeper.alive && !has(w, FRONT_DIES) &&
		       !policy.warn_only;
	case FRONT_DIES:
		return sound;
	default:
		return !(has(w, move) && move > TIME_PASSES);
	}
}

static void
play(struct world *w, enum move move)
{
	w->happened |= move > TIME_PASSES ? 1U << move : 0;
	w->undisturbed |=
	    move == MAIN_EXITS && w->keeper.plan.stage < PLAN_STOPPING;
	w->worker &= move != WORKER_EXITS;
	w->relies |= move == TOKEN_IS_TOLD;
	w->offer_over |= move == TOKEN_IS_TOLD || move == OFFER_IS_DROPPED;
	w->frozen |= move == KEEPER_FREEZES;
	w->front.alive &= move != FRONT_DIES;
	if (move == KEEPER_TURN)
		keeper_turn(w);
	else if (move == FRONT_TURN)
		front_turn(w);
	else if (move == TIME_PASSES)
		pass_time(w);
	else if (move == KEEPER_DIES)
		kill_keeper(w);
	else if (move >= GROUP_GETS_TERM && move <= MAIN_EXITS)
		end_main(w, move == MAIN_IS_KILLED ? SIGKILL : 0);
}

static void
play_to_the_end(struct world w)
{
	int64_t end = w.now + JOB_TIME;

	for (int turns = 0; w.keeper.alive || w.front.alive; turns++) {
		require(&w, turns < TURNS_MAX, "every path ends");
		if (w.now >= end) {
			if (is_possible(&w, MAIN_EXITS))
				play(&w, MAIN_EXITS);
			w.worker = false;
		}
		pass_time(&w);
	}
	require(&w, !needs_lock(&w) || w.killed || policy.warn_only,
	    "no job is left without a supervisor");
	if (has(&w, FRONT_DIES) ||
	    plan_verdict(&w.front.plan).status != STATUS_OK)
		return;
	require(&w, w.wstatus == 0 && w.front.plan.lock == PLAN_HELD,
	    "no false success");
	require(&w, w.released, "a success releases the lock");
}

/* Whether the same world was explored before, at least as deeply. */
static bool
is_known(const struct world *w, int depth)
{
	static struct {
		uint64_t hash;
		int depth;
	} seen[SEEN_SLOTS];
	uint64_t hash =
	    text_hash(TEXT_HASH, (const char *)&policy, sizeof(policy));
	size_t slot;

	hash = text_hash(hash + unkillable, (const char *)w, sizeof(*w));
	slot = (hash >> 32) % SEEN_SLOTS;
	if (seen[slot].hash == hash && seen[slot].depth <= depth)
		return true;
	seen[slot].hash = hash;
	seen[slot].depth = depth;
	return false;
}

static void
explore(const struct world *w, int depth)
{
	path_length = depth;
	if (is_known(w, depth))
		return;
	paths++;
	play_to_the_end(*w);
	for (enum move move = 0; move < MOVES && depth < DEPTH; move++) {
		struct world next = *w;

		if (!is_possible(w, move))
			continue;
		path[depth] = move;
		path_length = depth + 1;
		play(&next, move);
		explore(&next, depth + 1);
	}
}

/* The search begins before the keeper's start, and again with a running job. */
static void
explore_job(struct plan_policy kind)
{
	policy = kind;
	deadline_terms(&policy.terms, 3000, -1, -1);
	policy.locked = policy.losable = true;
	if (policy.stop_timeout == 0)
		policy.stop_timeout = policy.terms.kill_after;
	paths = 0;
	for (int i = 0; i < 2; i++) {
		struct world w = { .now = BEGIN,
			.lease_end = deadline_lease(&policy.terms, BEGIN),
			.keeper = { plan_new(&policy, false), .alive = true },
			.front = { plan_new(&policy, true), .alive = true },
			.wstatus = -1 };

		unkillable = i == 1;
		feed_kind(&w, &w.front, PLAN_ON_KEEPER_FORKED);
		explore(&w, 0);
		keeper_turn(&w);
		if (is_possible(&w, TOKEN_IS_TOLD))
			play(&w, TOKEN_IS_TOLD);
		pass_time(&w);
		explore(&w, 0);
	}
	assert_true(paths > 1000);
}

static void
a_command_is_safe_in_every_order_of_events(void **state)
{
	(void)state;
	explore_job((struct plan_policy){ .foreground = true });
}

static void
so_is_one_with_a_time_limit_and_a_stop_timeout_beyond_the_lease(void **state)
{
	(void)state;
	explore_job((struct plan_policy){ .foreground = true,
	    .max_runtime = SECOND / 2,
	    .stop_timeout = 4 * SECOND });
}

static void
so_is_one_whose_children_are_awaited(void **state)
{
	(void)state;
	explore_job(
	    (struct plan_policy){ .foreground = true, .wait_all = true });
}

static void
so_is_a_script(void **state)
{
	(void)state;
	explore_job((struct plan_policy){ .foreground = false });
}

static void
a_job_that_may_outlive_a_loss_has_no_release_under_it(void **state)
{
	(void)state;
	explore_job((struct plan_policy){ .warn_only = true });
	explore_job(
	    (struct plan_policy){ .foreground = true, .warn_only = true });
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_command_is_safe_in_every_order_of_events),
		cmocka_unit_test(
		    so_is_one_with_a_time_limit_and_a_stop_timeout_beyond_the_lease),
		cmocka_unit_test(so_is_one_whose_children_are_awaited),
		cmocka_unit_test(so_is_a_script),
		cmocka_unit_test(
		    a_job_that_may_outlive_a_loss_has_no_release_under_it),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
