/* SPDX-License-Identifier: MIT */
#include "simulation.h"

#include <signal.h>
#include <stddef.h>

#include "base/error/status.h"

/* More steps than this at one instant are a busy loop. */
#define STEPS_MAX 300

static bool fed[PLAN_EVENT_KINDS];

bool
simulation_has_fed(enum plan_event_kind kind)
{
	return fed[kind];
}

void
simulation_post(struct simulation *s, enum plan_event_kind kind)
{
	s->pending |= 1U << kind;
	s->busy = true;
}

void
simulation_hang_keeper(struct simulation *s)
{
	s->world.keeper = WORLD_KEEPER_HANGS;
	s->keeper_due = s->world.now;
	s->busy = true;
}

static bool
take_pending(struct simulation *s, enum plan_event_kind kind)
{
	bool pending = (s->pending & 1U << kind) != 0;

	s->pending &= ~(1U << kind);
	return pending;
}

static bool
can_act(const struct simulation *s, const struct simulation_loop *l)
{
	const struct world *w = &s->world;

	return l == &s->front ? w->front_alive : world_keeper_works(w);
}

static void
end_keeper(struct simulation *s)
{
	struct world *w = &s->world;

	w->keeper_cannot_die &= world_keeper_is_blocked(w);
	w->keeper = WORLD_KEEPER_GONE;
	w->in_exec = false;
	s->actions_left = 0;
	s->unread = (struct renewer_news){ .kind = PLAN_ON_TIME };
	take_pending(s, PLAN_ON_KEEPER_STOPPED);
	if (w->keeper_cannot_die)
		return;
	simulation_post(s, PLAN_ON_KEEPER_EXITING);
	simulation_post(s, PLAN_ON_KEEPER_GONE);
}

void
simulation_kill_keeper(struct simulation *s)
{
	struct world *w = &s->world;

	end_keeper(s);
	/* PR_SET_PDEATHSIG */
	if (w->policy->foreground && !w->keeper_cannot_die)
		processes_end(&w->job,
		    PROCESSES_MAIN & ~(w->traits->denied | w->traits->stuck),
		    SIGKILL);
}

/* The processes that have FATE in the plan of L. */
static unsigned
fated(const struct simulation_loop *l, enum fate fate)
{
	enum ending ending = l->plan.ending;
	/* A failure is no interruption, so a detached orphan leaves. */
	bool has_left = l->plan.main_ending == ENDING_FAILED;
	const struct {
		unsigned set;
		enum membership membership;
	} members[] = { { PROCESSES_MAIN, MEMBERSHIP_ATTACHED },
		{ PROCESSES_WORKER, MEMBERSHIP_ATTACHED },
		{ PROCESSES_DETACHED,
		    has_left ? MEMBERSHIP_LEFT : MEMBERSHIP_DETACHED },
		{ PROCESSES_DAEMON, MEMBERSHIP_LEFT } };
	unsigned set = 0;

	for (size_t i = 0; i < sizeof(members) / sizeof(*members); i++)
		if (fate_of(ending, FATE_COMMAND, members[i].membership) ==
		    fate)
			set |= members[i].set;
	return set;
}

static unsigned
targets(const struct simulation_loop *l)
{
	return fated(l, FATE_STOP);
}

static struct ending_facts
end_facts(const struct simulation *s)
{
	return (struct ending_facts){ .wstatus = s->world.job.wstatus,
		.received = s->received ? SIGNAL_BIT(SIGTERM) : 0 };
}

static struct plan_event
reap_job(const struct simulation *s, const struct simulation_loop *l)
{
	const struct processes *job = &s->world.job;
	/* A script's orphans are only found once it is being stopped. */
	bool visible =
	    s->world.policy->foreground || l->plan.stage >= PLAN_DRAINING;
	unsigned rest = visible ? job->alive & targets(l) : 0;

	return (struct plan_event){ .kind = PLAN_ON_REAPED,
		.wstatus = job->wstatus,
		.ended = job->wstatus != -1,
		.empty = job->wstatus != -1 && rest == 0,
		.kept = (job->alive & fated(l, FATE_KEEP)) != 0,
		.cleaning = (job->alive & PROCESSES_WORKER) && s->received,
		.synced = s->synced,
		.end = end_facts(s) };
}

static struct plan_event
kill_job(struct simulation *s, const struct simulation_loop *l)
{
	struct world *w = &s->world;
	unsigned set = targets(l);

	oracle_check_signal(&s->oracle, w, SIGKILL, set);
	processes_kill(&w->job, w->traits, set);
	set &= w->job.alive;
	return (struct plan_event){ .kind = PLAN_ON_KILLED,
		.wstatus = w->job.wstatus,
		.number = processes_count(set),
		.kept = (w->job.alive & fated(l, FATE_KEEP)) != 0,
		.denied = (set & ~w->traits->denied) == 0 };
}

static struct plan_event
send_release(struct simulation *s, const struct simulation_loop *l)
{
	struct plan_event e = { .kind = PLAN_ON_RELEASED };

	oracle_require(&s->oracle, !l->renewer.running,
	    "the release waits for the renewal thread");
	oracle_check_release(&s->oracle, &s->world, plan_verdict(&l->plan));
	e.lock = renewer_translate(server_release(&s->world.server));
	oracle_note_news(&s->oracle, &s->world, e.kind, e.lock);
	return e;
}

static struct plan_event
fork_keeper(struct simulation *s)
{
	s->world.fork_failed = s->world.fork_fails;
	if (s->world.fork_failed)
		return (struct plan_event){ .kind = PLAN_ON_TIME };
	s->world.keeper = WORLD_KEEPER_RUNS;
	s->world.keeper_stops = 0;
	s->keeper_due = s->world.now;
	s->blocked_at = 0;
	s->keeper = (struct simulation_loop){ .plan = s->keeper.plan };
	simulation_post(s, PLAN_ON_STARTED);
	return (struct plan_event){ .kind = PLAN_ON_KEEPER_FORKED };
}

static struct plan_event
answer(struct simulation *s, const struct simulation_loop *l,
    enum plan_request request)
{
	struct world *w = &s->world;

	switch (request) {
	case PLAN_SETTLE:
		w->offered = false;
		return (struct plan_event){ .kind = w->relies
							? PLAN_ON_CONFIRMED
							: PLAN_ON_CANCELLED };
	case PLAN_REAP:
		return reap_job(s, l);
	case PLAN_KILL:
		return kill_job(s, l);
	case PLAN_COLLECT:
		return (struct plan_event){ .kind = PLAN_ON_COLLECTED,
			.output_lost = w->output_lost };
	case PLAN_RELEASE:
		return send_release(s, l);
	default:
		return fork_keeper(s);
	}
}

static void
carry_out(struct simulation *s, const struct simulation_loop *l, unsigned todo)
{
	struct world *w = &s->world;

	s->busy |= (todo & ~(unsigned)PLAN_SAY_SLOW) != 0;
	s->sync_wanted |= (todo & PLAN_SYNC) != 0;
	w->returns_early |= (todo & PLAN_RETURN_EARLY) && w->policy->foreground;
	if (todo & PLAN_TERMINATE) {
		oracle_check_signal(&s->oracle, w, SIGTERM, targets(l));
		processes_terminate(&w->job, w->traits, targets(l));
	}
	if ((todo & PLAN_CONTINUE_KEEPER) && w->keeper == WORLD_KEEPER_STOPPED)
		w->keeper = WORLD_KEEPER_RUNS;
	if (todo & PLAN_KILL_KEEPER) {
		oracle_check_keeper_kill(&s->oracle, w);
		simulation_kill_keeper(s);
	}
	if ((todo & PLAN_EXIT) && l == &s->keeper) {
		end_keeper(s);
	} else if (todo & PLAN_EXIT) {
		oracle_check_exit(&s->oracle, w, plan_verdict(&l->plan));
		w->front_alive = false;
		if (w->returns_early)
			simulation_post(s, PLAN_ON_FRONT_GONE);
	}
}

static unsigned
forwarded_to(unsigned todo)
{
	if (todo & PLAN_SIGNAL_ALL)
		return PROCESSES_ALL;
	return (todo & PLAN_SIGNAL_MAIN) ? PROCESSES_MAIN : 0;
}

/* Whether the keeper hangs after it has published the plan with actions A. */
static bool
hangs_in(struct simulation *s, const struct plan_actions *a)
{
	bool leaves_front =
	    s->keeper.plan.returns_early && s->world.policy->foreground;
	bool acts = a->todo != 0 || a->request != PLAN_NO_REQUEST;

	if (!acts || leaves_front || s->actions_left == 0 ||
	    --s->actions_left > 0)
		return false;
	simulation_hang_keeper(s);
	return true;
}

static void
examine_keeper(struct simulation *s, struct plan_event *e)
{
	const struct world *w = &s->world;
	const struct plan *front = &s->front.plan;
	bool late =
	    w->now >= s->keeper_due && w->now >= front->since + PLAN_PATIENCE;

	if (!late || !world_keeper_is_blocked(w))
		s->blocked_at = 0;
	else if (s->blocked_at == 0)
		s->blocked_at = w->now;
	e->keeper = s->keeper.plan;
	e->blocked_at = s->blocked_at;
	if (e->blocked_at == 0 && !front->overdue)
		return;
	e->ended = w->job.wstatus != -1;
	e->empty = e->ended && w->job.alive == 0 &&
		   (w->policy->foreground || front->replaced_hung);
	e->end = end_facts(s);
}

static void
add_facts(
    struct simulation *s, const struct simulation_loop *l, struct plan_event *e)
{
	const struct world *w = &s->world;

	e->lease = w->lease;
	if (e->kind == PLAN_ON_SIGNAL)
		e->number = SIGUSR1;
	e->executing = w->relies && w->policy->foreground;
	e->renewing = l->renewer.running;
	if (l->plan.stage >= PLAN_WATCHING)
		examine_keeper(s, e);
}

static void
feed(struct simulation *s, struct simulation_loop *l, struct plan_event e)
{
	const struct world *w = &s->world;

	for (int steps = 0; steps < STEPS_MAX; steps++) {
		struct plan_actions a;

		if (!can_act(s, l))
			return;
		add_facts(s, l, &e);
		fed[e.kind] = true;
		a = plan_step(&l->plan, &e, w->now);
		oracle_check_actions(&s->oracle, w, &a, l->renew);
		s->busy |= a.renew != l->renew;
		l->wake_at = a.wake_at;
		l->renew = a.renew;
		if (e.kind == PLAN_ON_SIGNAL)
			oracle_check_forwarding(
			    &s->oracle, w, forwarded_to(a.todo));
		else
			oracle_require(&s->oracle, forwarded_to(a.todo) == 0,
			    "only a signal is forwarded");
		if (l == &s->keeper && hangs_in(s, &a))
			return;
		if (a.todo != 0)
			carry_out(s, l, a.todo);
		if (a.request == PLAN_NO_REQUEST)
			return;
		e = answer(s, l, a.request);
	}
	oracle_require(&s->oracle, false, "a series of requests ends");
}

static void
feed_kind(
    struct simulation *s, struct simulation_loop *l, enum plan_event_kind kind)
{
	feed(s, l, (struct plan_event){ .kind = kind });
}

static void
feed_pending(
    struct simulation *s, struct simulation_loop *l, enum plan_event_kind kind)
{
	if (can_act(s, l) && take_pending(s, kind))
		feed_kind(s, l, kind);
}

static void
feed_news(
    struct simulation *s, struct simulation_loop *l, struct renewer_news news)
{
	if (news.kind == PLAN_ON_TIME || !can_act(s, l))
		return;
	s->busy = true;
	oracle_note_news(&s->oracle, &s->world, news.kind, news.lock);
	feed(s, l, (struct plan_event){ .kind = news.kind, .lock = news.lock });
}

/* The thread has run in MODE while the loop was feeding other events. */
static void
end_turn(
    struct simulation *s, struct simulation_loop *l, enum plan_renewal mode)
{
	if (can_act(s, l) && l->plan.result != PLAN_RESULT_OPEN &&
	    s->world.sent_status == -1) {
		s->world.sent_status = plan_verdict(&l->plan).run_status;
		oracle_check_result(
		    &s->oracle, &s->world, s->world.sent_status);
	}
	if (can_act(s, l))
		feed_news(s, l, renewer_run(&l->renewer, &s->world, mode));
	feed_kind(s, l, PLAN_ON_TIME);
	l->renewer.confirms |= l->plan.kept && !s->world.policy->warn_only;
}

static void
fail_start(struct simulation *s, int status)
{
	if (s->world.began == 0)
		s->world.start_status = status;
	else
		oracle_note_keeper_death(
		    &s->oracle, &s->world, STATUS_INTERNAL);
	s->world.start_fails = false;
	feed(s, &s->keeper,
	    (struct plan_event){
		.kind = PLAN_ON_NOT_STARTED, .number = status });
}

static void
start_keeper(struct simulation *s)
{
	struct world *w = &s->world;
	bool first = w->began == 0;

	if (w->start_fails || (first && w->now >= w->lease.term_at)) {
		fail_start(s, w->start_fails ? STATUS_OS : STATUS_UNAVAILABLE);
		return;
	}
	if (first) {
		w->began = w->now;
		w->relies = w->policy->foreground;
		w->offered = !w->policy->foreground;
	}
	if (w->exec_hangs) {
		w->in_exec = true;
		s->pending |= 1U << PLAN_ON_STARTED;
		return;
	}
	if (first || w->in_exec)
		processes_start(&w->job, w->traits);
	w->in_exec = false;
	oracle_note_time(&s->oracle, w);
	feed(s, &s->keeper,
	    (struct plan_event){ .kind = PLAN_ON_STARTED,
		.began = w->policy->foreground ? w->began : w->now });
}

static bool
only_renews(const struct world *w)
{
	return w->keeper == WORLD_KEEPER_HANGS ||
	       w->keeper == WORLD_KEEPER_SLOW;
}

/* Only a thread that was started before can run. */
static void
renew_alone(struct simulation *s)
{
	struct renewer *r = &s->keeper.renewer;
	bool slow = s->world.keeper == WORLD_KEEPER_SLOW;
	struct renewer_news news =
	    renewer_run(r, &s->world, slow ? s->keeper.renew : r->mode);

	if (slow && news.kind != PLAN_ON_TIME)
		s->unread = news;
	if (news.kind != PLAN_ON_LOSS && news.kind != PLAN_ON_RETURNED)
		return;
	oracle_note_news(&s->oracle, &s->world, news.kind, news.lock);
	s->loss = (struct plan_event){
		.kind = news.kind, .lock = news.lock, .began = s->world.now
	};
	s->busy = true;
}

void
simulation_keeper_turn(struct simulation *s)
{
	struct simulation_loop *l = &s->keeper;
	const struct world *w = &s->world;
	enum plan_renewal mode = l->renew;

	if (w->keeper == WORLD_KEEPER_RUNS && take_pending(s, PLAN_ON_STARTED))
		start_keeper(s);
	if (only_renews(w))
		renew_alone(s);
	if (!can_act(s, l))
		return;
	feed_kind(s, l, PLAN_ON_TIME);
	feed_news(s, l, s->unread);
	s->unread = (struct renewer_news){ .kind = PLAN_ON_TIME };
	feed_pending(s, l, PLAN_ON_CONFIRMED);
	feed_pending(s, l, PLAN_ON_CANCELLED);
	if (l->plan.stage < PLAN_KILLING) {
		feed(s, l, reap_job(s, l));
		if (!w->policy->foreground)
			feed_kind(s, l, PLAN_ON_PING);
		feed_pending(s, l, PLAN_ON_SIGNAL);
		if (can_act(s, l) && take_pending(s, PLAN_ON_SHUTDOWN)) {
			oracle_note_shutdown(&s->oracle, w);
			feed_kind(s, l, PLAN_ON_SHUTDOWN);
		}
		if (can_act(s, l) && take_pending(s, PLAN_ON_LOSS) &&
		    l->plan.stage < PLAN_KILLING)
			feed_news(s, l,
			    (struct renewer_news){
				PLAN_ON_LOSS, PLAN_FILE_RESET });
		if (take_pending(s, PLAN_ON_FRONT_GONE)) {
			/* A stop that has begun since then is cut short, too.
			 */
			oracle_note_front_death(&s->oracle, w);
			feed_kind(s, l, PLAN_ON_FRONT_GONE);
		}
	}
	end_turn(s, l, mode);
	if (can_act(s, l))
		s->keeper_due = deadline_min(l->wake_at, DEADLINE_NEVER / 2);
}

/* These count even if the keeper cannot read them. */
static void
note_requests(struct simulation *s)
{
	if (can_act(s, &s->keeper))
		return;
	if ((s->pending & 1U << PLAN_ON_SHUTDOWN) &&
	    s->world.keeper != WORLD_KEEPER_GONE)
		oracle_note_shutdown(&s->oracle, &s->world);
	if (s->pending & 1U << PLAN_ON_LOSS)
		oracle_note_news(
		    &s->oracle, &s->world, PLAN_ON_LOSS, PLAN_FILE_RESET);
}

void
simulation_request(struct simulation *s, enum plan_event_kind kind)
{
	simulation_post(s, kind);
	note_requests(s);
	feed(s, &s->front,
	    (struct plan_event){
		.kind = kind, .lock = PLAN_FILE_RESET, .began = s->world.now });
}

void
simulation_front_turn(struct simulation *s)
{
	struct simulation_loop *l = &s->front;
	enum plan_renewal mode = l->renew;
	struct plan_event loss = s->loss;

	if (!can_act(s, l))
		return;
	note_requests(s);
	feed_kind(s, l, PLAN_ON_TIME);
	s->received = s->world.group_term;
	feed_pending(s, l, PLAN_ON_KEEPER_STOPPED);
	feed_pending(s, l, PLAN_ON_KEEPER_EXITING);
	feed_pending(s, l, PLAN_ON_KEEPER_GONE);
	s->loss = (struct plan_event){ .kind = PLAN_ON_TIME };
	if (loss.kind != PLAN_ON_TIME)
		feed(s, l, loss);
	if (s->blocked_at != 0 && l->plan.stage == PLAN_WATCHING &&
	    (s->world.job.alive & PROCESSES_MAIN))
		feed_pending(s, l, PLAN_ON_SIGNAL);
	s->busy |= s->synced != s->sync_wanted;
	s->synced = s->sync_wanted;
	end_turn(s, l, mode);
}

/* A front that is watching learns nothing between its looks. */
static bool
is_front_awake(const struct simulation *s)
{
	const struct world *w = &s->world;
	bool has_news = s->loss.kind != PLAN_ON_TIME ||
			s->synced != s->sync_wanted ||
			s->received != w->group_term || w->returns_early;

	return s->front.plan.stage != PLAN_WATCHING ||
	       w->now >= s->front.wake_at || has_news ||
	       w->keeper == WORLD_KEEPER_STOPPED ||
	       w->keeper == WORLD_KEEPER_GONE;
}

static int64_t
wake_at(const struct simulation *s, const struct simulation_loop *l)
{
	if (l == &s->keeper && only_renews(&s->world))
		return renewer_wake_at(&l->renewer, &s->world);
	if (!can_act(s, l))
		return DEADLINE_NEVER;
	return deadline_min(
	    l->wake_at, renewer_wake_at(&l->renewer, &s->world));
}

void
simulation_sleep(struct simulation *s, int64_t limit)
{
	struct world *w = &s->world;
	int64_t next;
	int turns = 0;

	do {
		s->busy = false;
		simulation_keeper_turn(s);
		note_requests(s);
		if (is_front_awake(s))
			simulation_front_turn(s);
		next =
		    deadline_min(wake_at(s, &s->keeper), wake_at(s, &s->front));
	} while ((s->busy || next <= w->now) && ++turns < STEPS_MAX);
	oracle_require(&s->oracle, turns < STEPS_MAX, "netflock sleeps");
	if (simulation_is_over(s))
		return;
	next = deadline_min(
	    deadline_min(next, oracle_next_at(&s->oracle, w)), limit);
	oracle_check_sleep(&s->oracle, w, next);
	w->now = next;
	server_advance(&w->server, next);
	oracle_note_time(&s->oracle, w);
}

bool
simulation_is_over(const struct simulation *s)
{
	return s->world.keeper == WORLD_KEEPER_GONE && !s->world.front_alive;
}

struct simulation
simulation_new(
    const struct plan_policy *policy, const struct processes_traits *traits)
{
	struct simulation s = { .world = world_new(policy, traits),
		.oracle = oracle_new(),
		.keeper.plan = plan_new(policy, false),
		.front.plan = plan_new(policy, true) };

	feed(&s, &s.front, fork_keeper(&s));
	return s;
}
