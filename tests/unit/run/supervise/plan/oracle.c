/* SPDX-License-Identifier: MIT */
#include "oracle.h"

#include <signal.h>
#include <stddef.h>
#include <sys/wait.h>

#include "base/error/status.h"

/* How long netflock may take to notice a reset, or the end of a survivor. */
#define REACTION_TIME (100 * DEADLINE_MS)
/* How long a blocked keeper is left alone after the main process has ended. */
#define BLOCKED_TIME WORLD_SECOND
/* The front sees the hang at its next look, at most 500 ms later here. */
#define HANG_DELAY_AT_END (BLOCKED_TIME + WORLD_SECOND / 2 + REACTION_TIME)
#define LOSS_MESSAGES (PLAN_SAY_LOST | PLAN_SAY_LOST_AT_END)
#define DETACHED_MESSAGES (PLAN_SAY_KEPT | PLAN_SAY_ABANDONED)
/* These reasons do not concern a daemon. */
#define SPARING_REASONS \
	((unsigned)(ORACLE_INTERRUPT | ORACLE_FRONT | ORACLE_SHUTDOWN))

struct oracle
oracle_new(void)
{
	return (struct oracle){ .term_at = DEADLINE_NEVER,
		.kill_at = DEADLINE_NEVER,
		.interrupted_at = DEADLINE_NEVER,
		.shutdown_at = DEADLINE_NEVER,
		.return_at = DEADLINE_NEVER,
		.idle_since = DEADLINE_NEVER,
		.over_since = DEADLINE_NEVER,
		.blocked_at = DEADLINE_NEVER };
}

void
oracle_require(struct oracle *o, bool holds, const char *rule)
{
	if (!holds && o->broken == NULL)
		o->broken = rule;
}

static bool
covers_all(const struct world *w)
{
	return w->policy->wait_all || w->policy->kill_all;
}

static bool
was_signalled(const struct world *w)
{
	return (w->job.got_term | w->job.got_kill) != 0;
}

static bool
has_failed(const struct oracle *o, const struct world *w)
{
	return o->undisturbed && !o->overtaken && w->job.wstatus != 0 &&
	       !covers_all(w);
}

/* The processes that keep the lock in the background, if any do. */
static unsigned
keepers(const struct oracle *o, const struct world *w)
{
	bool timed_out = w->job.wstatus == STATUS_TIMEOUT << 8;

	if (!has_failed(o, w))
		return PROCESSES_DETACHED;
	return PROCESSES_WORKER | (timed_out ? PROCESSES_DETACHED : 0);
}

/* When a failed job's processes lose the lock because of --max-runtime. */
static int64_t
lingering_limit(const struct oracle *o, const struct world *w)
{
	return has_failed(o, w) && w->policy->max_runtime > 0
		   ? w->began + w->policy->max_runtime
		   : DEADLINE_NEVER;
}

/* The live processes that must not run without the lock. */
static unsigned
guarded(const struct oracle *o, const struct world *w)
{
	if (o->detached == ORACLE_STOPPED && !w->returned)
		return w->job.alive & keepers(o, w) & w->job.got_term;
	if (!w->relies || w->returned || (o->undisturbed && !covers_all(w)))
		return 0;
	if (covers_all(w) || (o->reasons & SPARING_REASONS) == 0)
		return w->job.alive;
	return w->job.alive & PROCESSES_WORK;
}

/* design.md: detached processes */
static bool
has_detached(const struct oracle *o, const struct world *w)
{
	unsigned untouched =
	    w->job.alive & ~(w->job.got_term | w->job.got_kill);

	if ((untouched & keepers(o, w)) == 0 || !w->relies || w->returned ||
	    covers_all(w))
		return false;
	if (o->detached == ORACLE_SPARED)
		return true;
	return o->undisturbed ? has_failed(o, w)
			      : (o->reasons & SPARING_REASONS) != 0;
}

static bool
is_lingering(const struct oracle *o, const struct world *w)
{
	return has_detached(o, w) && w->policy->locked && !o->gone &&
	       w->now < lingering_limit(o, w);
}

static bool
needs_lock(const struct oracle *o, const struct world *w)
{
	return guarded(o, w) != 0 || is_lingering(o, w);
}

/* When a detached process is to be stopped, once the work has ended. */
static int64_t
lingering_ends_at(const struct oracle *o, const struct world *w)
{
	return o->reset || w->policy->init ? w->now : DEADLINE_NEVER;
}

static void
expect_stop(struct oracle *o, enum oracle_reason reason, int64_t term_at,
    int64_t kill_at)
{
	/* An earlier TERM has its own grace, in place of a later TERM's. */
	if (o->reasons == ORACLE_INTERRUPT && term_at < o->term_at)
		o->kill_at = DEADLINE_NEVER;
	o->reasons |= reason;
	o->term_at = deadline_min(o->term_at, term_at);
	o->kill_at = deadline_min(o->kill_at, kill_at);
}

/* rules.md: lock loss */
static void
expect_loss(struct oracle *o, const struct world *w, bool gone)
{
	o->maybe_lost = true;
	/* From KILL on, it is for the release to find the loss. */
	o->lost |= w->job.got_kill == 0 && world_keeper_works(w);
	o->gone |= gone;
	if (!o->gone || (!gone && !world_keeper_works(w)))
		expect_stop(
		    o, ORACLE_LOSS, w->now, w->now + w->policy->stop_timeout);
	else if (!w->policy->warn_only)
		expect_stop(o, ORACLE_LOSS, w->now,
		    deadline_min(w->now + w->policy->terms.kill_after,
			w->lease.kill_at));
}

/* A shutdown shortens a stop that has begun, but spares no daemon from it. */
static void
expect_shutdown(struct oracle *o, const struct world *w)
{
	int64_t kill_at = w->now + w->policy->shutdown_grace;

	if (was_signalled(w))
		o->kill_at = deadline_min(o->kill_at, kill_at);
	else
		expect_stop(o, ORACLE_SHUTDOWN, w->now, kill_at);
}

int64_t
oracle_next_at(const struct oracle *o, const struct world *w)
{
	const int64_t times[] = { w->lease.term_at, o->shutdown_at,
		w->began + w->policy->max_runtime };
	int64_t at = DEADLINE_NEVER;

	for (size_t i = 0; i < sizeof(times) / sizeof(times[0]); i++)
		if (times[i] > w->now && !world_keeper_works(w))
			at = deadline_min(at, times[i]);
	return at;
}

void
oracle_note_time(struct oracle *o, const struct world *w)
{
	int64_t limit = w->policy->max_runtime;

	if (o->idle_since != DEADLINE_NEVER)
		return;
	if (w->now >= w->lease.term_at)
		expect_loss(o, w, true);
	if (limit > 0 && w->relies && w->now >= w->began + limit &&
	    !was_signalled(w) && o->detached == ORACLE_UNDECIDED &&
	    (o->interrupted_at >= w->now || o->delayed))
		expect_stop(o, ORACLE_TIMEOUT, w->now,
		    w->now + w->policy->stop_timeout);
	if (w->now >= o->shutdown_at && !w->returns_early)
		expect_shutdown(o, w);
}

/* design.md: a shutdown */
void
oracle_note_shutdown(struct oracle *o, const struct world *w)
{
	if (o->shutdown_at == DEADLINE_NEVER)
		o->shutdown_at = w->now + w->policy->stop_timeout;
}

/* design.md: a running trap */
void
oracle_note_main_end(struct oracle *o, const struct world *w)
{
	const struct plan_policy *policy = w->policy;
	int64_t at = w->now;

	if (was_signalled(w))
		return;
	o->undisturbed = WIFEXITED(w->job.wstatus) && !w->group_term;
	if (!policy->kill_all && (o->undisturbed || policy->wait_all))
		return;
	if (!policy->kill_all)
		at += PLAN_DETACH_TIME +
		      (w->group_term ? policy->stop_timeout : 0);
	o->interrupted_at = w->now;
	expect_stop(o, ORACLE_INTERRUPT, at,
	    at <= o->term_at ? at + policy->stop_timeout : DEADLINE_NEVER);
}

void
oracle_note_news(struct oracle *o, const struct world *w,
    enum plan_event_kind kind, enum plan_lock lock)
{
	if (kind == PLAN_ON_RETURNED && w->job.got_kill == 0) {
		o->idle_since = deadline_min(o->idle_since, w->now);
	} else if (kind == PLAN_ON_LOSS) {
		expect_loss(o, w, lock == PLAN_RESET || lock == PLAN_LOST);
		o->freed |= lock == PLAN_RESET;
		o->reset |= !o->gone;
	} else if (lock != PLAN_HELD) {
		o->maybe_lost = o->gone = true;
		o->lost |= kind == PLAN_ON_RELEASED || guarded(o, w) != 0;
	}
}

/* design.md: mutual supervision */
void
oracle_note_front_death(struct oracle *o, const struct world *w)
{
	if (w->policy->foreground && !w->returns_early)
		expect_stop(o, ORACLE_FRONT, DEADLINE_NEVER, w->now);
}

/* A script's keeper is replaced, for as long as the lease allows it. */
void
oracle_note_keeper_death(struct oracle *o, const struct world *w, int status)
{
	o->takeover_status = status;
	if (!w->policy->foreground)
		return;
	/* What lingers is not killed, so its lease is left to expire. */
	if (w->sent_status != -1 && !w->returns_early)
		o->maybe_lost = o->gone = o->outage = true;
	o->takeover_certain = guarded(o, w) != 0;
	expect_stop(o, ORACLE_KEEPER, DEADLINE_NEVER, w->now);
}

static bool
is_at_risk(const struct oracle *o, const struct world *w)
{
	return o->gone || w->now >= w->lease.term_at;
}

/* With --on-lost warn, nobody supervises a script after a loss. */
static bool
is_abandoned(const struct oracle *o, const struct world *w)
{
	return w->policy->warn_only && !w->policy->foreground &&
	       is_at_risk(o, w);
}

/* design.md: an early result */
static bool
awaits_server(const struct world *w)
{
	return w->policy->records && w->recorded_status == -1 &&
	       (w->server.down || w->renewal_hangs);
}

void
oracle_check_actions(struct oracle *o, const struct world *w,
    const struct plan_actions *a, enum plan_renewal renew)
{
	o->reports |= a->todo & (PLAN_RECORD_LOSS | PLAN_SAY_UNRECORDED |
				    LOSS_MESSAGES | DETACHED_MESSAGES);
	if ((a->todo & PLAN_RETURN_EARLY) && w->policy->records)
		oracle_require(o,
		    w->recorded_status != -1 ||
			(o->reports & PLAN_SAY_UNRECORDED),
		    "a call returns only after its result is recorded");
	/* The keeper may hang before it has sent that TERM. */
	if ((a->todo & PLAN_TERMINATE) && w->now > o->term_at)
		o->term_delay = w->now - o->term_at;
	if (a->todo & PLAN_SAY_UNRECORDED)
		oracle_require(o, awaits_server(w) || o->waited || o->delayed,
		    "it gives that up only in an outage");
	if (renew == PLAN_RENEW_HOLD && a->renew == PLAN_RENEW_OFF)
		oracle_require(o, !needs_lock(o, w) || o->gone,
		    "the renewal is not cancelled under a job");
	if (a->request == PLAN_COLLECT || a->request == PLAN_RELEASE)
		oracle_require(o, a->until > w->now,
		    "the release has time for its requests");
}

/* A process that was spared gets a stop of its own, with the whole grace. */
static void
check_end_of_lingering(
    struct oracle *o, const struct world *w, int number, unsigned set)
{
	/* For a slow keeper, the lease can run out before it reads of a reset.
	 */
	if (o->was_slow && o->gone && (set & PROCESSES_DETACHED) == 0) {
		o->detached = ORACLE_STOPPED;
		o->term_at = w->now;
		o->kill_at = deadline_min(
		    w->now + w->policy->terms.kill_after, w->lease.kill_at);
		return;
	}
	oracle_require(o, !o->gone, "a loss leaves a detached process running");
	oracle_require(o, w->now >= lingering_ends_at(o, w),
	    "a detached process gets no signal");
	oracle_require(o, number == SIGTERM && guarded(o, w) == 0,
	    "a detached process gets TERM first, after the work");
	o->detached = ORACLE_STOPPED;
	o->term_at = w->now;
	o->kill_at = w->now + w->policy->stop_timeout;
	oracle_note_time(o, w);
}

/* design.md: a hung keeper */
static bool
is_lease_ending(const struct world *w)
{
	return !w->policy->warn_only && w->now >= w->lease.kill_at;
}

/* The front sends no TERM, so a grace begins when TERM has become due. */
static bool
is_kill_due(const struct oracle *o, const struct world *w)
{
	int64_t term_at = o->interrupted_at, limit = w->policy->max_runtime;

	if (limit > 0 && (!o->undisturbed || covers_all(w) || !w->relies))
		term_at = deadline_min(term_at, w->began + limit);
	if (w->policy->init && has_detached(o, w))
		term_at = deadline_min(term_at, o->blocked_at);
	return w->now >= o->kill_at || is_lease_ending(w) ||
	       w->now - w->policy->stop_timeout >= term_at ||
	       w->now - w->policy->shutdown_grace >= o->shutdown_at;
}

static void
check_backstop_signal(
    struct oracle *o, const struct world *w, int number, unsigned set)
{
	bool unreplaced = !w->policy->foreground && is_at_risk(o, w);

	if ((set & w->job.alive) == 0)
		return;
	oracle_require(o, number == SIGKILL, "the front sends only KILL");
	oracle_require(o, is_kill_due(o, w) || unreplaced,
	    "the front sends no KILL before it is due");
	o->cut_short |= guarded(o, w) != 0 && !was_signalled(w) &&
			o->interrupted_at == DEADLINE_NEVER;
}

void
oracle_check_signal(
    struct oracle *o, const struct world *w, int number, unsigned set)
{
	/* The front gives no grace and spares nothing when it takes over. */
	bool takeover = w->keeper == WORLD_KEEPER_GONE && is_at_risk(o, w) &&
			!w->policy->warn_only;
	bool reaches_nobody =
	    o->detached == ORACLE_SPARED && (set & w->job.alive) == 0;
	bool is_spared = o->detached == ORACLE_SPARED ||
			 (o->detached == ORACLE_UNDECIDED && has_failed(o, w) &&
			     (set & PROCESSES_DAEMON) == 0 &&
			     (o->reasons & SPARING_REASONS) == 0);
	bool ends_lingering = is_spared && (set & keepers(o, w)) != 0 &&
			      w->keeper != WORLD_KEEPER_GONE;

	oracle_require(o, w->relies, "only a job that has the lock is stopped");
	if (o->overdue && w->keeper == WORLD_KEEPER_GONE) {
		check_backstop_signal(o, w, number, set);
		return;
	}
	if (!is_spared && o->detached == ORACLE_UNDECIDED && has_failed(o, w))
		o->overtaken = true;
	if (ends_lingering)
		check_end_of_lingering(o, w, number, set);
	else if ((w->job.alive & ~set & keepers(o, w)) != 0)
		o->detached = ORACLE_SPARED;
	if (number == SIGTERM) {
		oracle_require(o,
		    w->now >= o->term_at || reaches_nobody ||
			(w->returned && o->was_slow),
		    "no TERM before it is due");
		oracle_require(o,
		    w->job.got_term == 0 || ends_lingering ||
			o->takeover_status != 0,
		    "a keeper sends TERM once");
	} else {
		/* Its predecessor may have begun to stop a detached process. */
		bool resumes = o->overdue && o->detached == ORACLE_STOPPED;

		oracle_require(o, w->now >= o->kill_at || takeover || resumes,
		    "no KILL before it is due");
	}
	if (!takeover && !covers_all(w) && (o->reasons & ~SPARING_REASONS) == 0)
		oracle_require(o, (set & PROCESSES_DAEMON) == 0,
		    "a daemon survives an interruption");
	if (!takeover && has_detached(o, w) && o->detached == ORACLE_UNDECIDED)
		oracle_require(o, (o->reasons & ~SPARING_REASONS) != 0,
		    "a detached process survives an interruption");
}

void
oracle_check_forwarding(struct oracle *o, const struct world *w, unsigned set)
{
	unsigned wanted = w->job.alive & PROCESSES_MAIN;

	if (wanted == 0 && w->policy->wait_all && !was_signalled(w))
		wanted = w->job.alive;
	oracle_require(o,
	    (set & w->job.alive) == wanted || w->job.got_kill != 0,
	    "a signal reaches the command, or else what is awaited");
}

/* design.md: a stopped keeper, a hung keeper */
void
oracle_check_keeper_kill(struct oracle *o, const struct world *w)
{
	bool has_ended = w->job.wstatus != -1 || w->returned ||
			 is_abandoned(o, w) ||
			 (!w->relies && !w->offered && !w->in_exec);
	bool has_hung = has_ended && w->now - BLOCKED_TIME >= o->blocked_at;

	if (w->keeper_stops > 1) {
		oracle_note_keeper_death(o, w, STATUS_LOST);
		return;
	}
	if (world_keeper_is_blocked(w))
		oracle_require(o, is_kill_due(o, w) || has_hung,
		    "a blocked keeper is killed only for KILL, or after the "
		    "job");
	else
		oracle_require(o, is_lease_ending(w),
		    "a slow keeper is killed only when the lease ends");
	o->overdue = o->delayed = true;
	o->cut_short |= (w->job.alive & PROCESSES_MAIN) != 0 || w->in_exec;
	if (!w->policy->foreground) { /* it may be replaced, like a dead one */
		o->takeover_status = STATUS_LOST;
		o->over_since = DEADLINE_NEVER;
	}
}

static int
own_status(const struct oracle *o, const struct world *w)
{
	int wstatus = w->job.wstatus;

	if (wstatus == 0 && w->output_lost &&
	    (o->release_sent || w->returns_early || w->sent_status != -1))
		return STATUS_OS;
	if (wstatus == -1)
		return -1;
	return WIFSIGNALED(wstatus) ? 128 + WTERMSIG(wstatus)
				    : WEXITSTATUS(wstatus);
}

/* The status if neither the lock nor the keeper has failed. */
static int
job_status(const struct oracle *o, const struct world *w)
{
	bool timed_out =
	    (o->reasons & ORACLE_TIMEOUT) && (was_signalled(w) || o->overdue);

	return timed_out ? STATUS_TIMEOUT : own_status(o, w);
}

/* Whether the front has cause to blame a keeper that was late. */
static bool
may_blame_keeper(const struct oracle *o, const struct world *w)
{
	if (o->cut_short && o->reasons != ORACLE_TIMEOUT)
		return true;
	/* Such a keeper may not have read that the script has its token. */
	return o->overdue && !w->policy->foreground && is_kill_due(o, w);
}

static bool
is_right_status(const struct oracle *o, const struct world *w, int status)
{
	if (w->recorded_status != -1 && status == w->recorded_status)
		return true;
	if (w->recorded_status != -1 && o->takeover_status == 0 && !o->overdue)
		return false;
	/* The server may get the result only after the call has returned it. */
	if ((o->reports & PLAN_SAY_UNRECORDED) && status == own_status(o, w))
		return true;
	if (o->takeover_status != 0 && status == o->takeover_status &&
	    (w->policy->foreground || is_at_risk(o, w)))
		return true;
	if (status == STATUS_LOST)
		return o->maybe_lost || may_blame_keeper(o, w);
	if (o->cut_short &&
	    (o->reasons & (ORACLE_TIMEOUT | ORACLE_SHUTDOWN)) == 0)
		return false;
	if (o->lost || o->takeover_certain)
		return false;
	/* A late netflock may notice these before the time limit. */
	if (o->delayed &&
	    ((o->reasons & (ORACLE_INTERRUPT | ORACLE_SHUTDOWN)) ||
		(w->job.got_term == 0 && o->overdue && !o->cut_short)) &&
	    status == own_status(o, w))
		return true;
	return status == job_status(o, w);
}

void
oracle_check_result(struct oracle *o, const struct world *w, int status)
{
	oracle_require(o, w->policy->records && status == job_status(o, w),
	    "an early result tells how the job has ended");
}

void
oracle_check_release(
    struct oracle *o, const struct world *w, struct plan_verdict v)
{
	o->release_sent = true;
	oracle_require(o, v.once == (w->policy->once && v.run_status == 0),
	    "a success is recorded as one, and nothing else");
	oracle_require(o, guarded(o, w) == 0 || !w->policy->locked,
	    "nothing is released under a job");
	oracle_require(o, !is_lingering(o, w),
	    "nothing is released under a detached process");
	if (w->relies && w->policy->foreground && w->job.wstatus != -1)
		oracle_require(o, is_right_status(o, w, v.run_status),
		    "the server records what has happened");
}

void
oracle_check_exit(
    struct oracle *o, const struct world *w, struct plan_verdict v)
{
	int status = v.status;
	bool right = is_right_status(o, w, status);

	if (w->keeper == WORLD_KEEPER_RUNS)
		oracle_require(o,
		    w->returns_early && !w->policy->init && guarded(o, w) == 0,
		    "a call leaves its keeper only a detached process");
	if (status == STATUS_OK && !w->returned && !w->returns_early)
		oracle_require(o, o->release_sent || o->hung,
		    "a success releases the lock");
	if (!w->policy->foreground && (!w->relies || w->returned))
		return; /* there is no run that a status could describe */
	if (w->start_status != 0)
		right = status == w->start_status;
	else if (!w->relies &&
		 (o->takeover_status == STATUS_LOST || o->overdue))
		right = status == STATUS_UNAVAILABLE;
	else if (!w->relies)
		right = status == STATUS_INTERNAL ||
			(o->reset && status == STATUS_UNAVAILABLE);
	else if (!w->policy->losable &&
		 (o->lost || (o->keeper_hangs && o->reset)) &&
		 !o->takeover_certain && w->job.wstatus == SIGTERM)
		/* A file lock was reset. */
		right = status == job_status(o, w) ||
			(o->keeper_hangs && status == own_status(o, w)) ||
			(right && o->takeover_status != 0);
	oracle_require(o, right, "the exit status tells what has happened");
	oracle_require(o,
	    (v.outcome == PLAN_TIMED_OUT) == (status == STATUS_TIMEOUT) ||
		status == own_status(o, w),
	    "a timeout is reported as one");
	if (status == STATUS_LOST && o->takeover_status == 0 && !o->cut_short)
		oracle_require(o,
		    v.outcome == PLAN_LOST_LOCK &&
			(o->reports & PLAN_RECORD_LOSS) &&
			((o->reports & (LOSS_MESSAGES | PLAN_SAY_ABANDONED)) ||
			    o->detached == ORACLE_STOPPED ||
			    w->job.got_kill != 0 || o->overdue),
		    "a loss is reported as one");
}

static void
check_stopping(struct oracle *o, const struct world *w, int64_t until)
{
	unsigned unkilled = guarded(o, w) & ~w->job.got_kill;

	if (unkilled == 0 || is_abandoned(o, w))
		return;
	oracle_require(o, until < w->lease.end || w->policy->warn_only,
	    "KILL comes before the lease ends");
	oracle_require(o, (o->reasons & ORACLE_KEEPER) == 0,
	    "a command is killed when its keeper dies");
	if (o->delayed)
		return;
	oracle_require(o, until <= o->kill_at, "KILL is sent when it is due");
	if ((unkilled & ~w->job.got_term) != 0)
		oracle_require(
		    o, until <= o->term_at, "TERM is sent when it is due");
	if (!o->gone)
		oracle_require(o, until <= w->lease.term_at,
		    "the keeper wakes up before the lease ends");
	if (w->policy->max_runtime > 0 && o->reasons == 0 &&
	    o->detached != ORACLE_STOPPED)
		oracle_require(o, until <= w->began + w->policy->max_runtime,
		    "the keeper wakes up for --max-runtime");
	if (w->now < o->shutdown_at && !w->returns_early)
		oracle_require(o, until <= o->shutdown_at,
		    "the keeper wakes up for a shutdown");
}

/* The server is reachable, and something needs the lock. */
static void
check_holding(struct oracle *o, const struct world *w, int64_t until)
{
	const struct terms *t = &w->policy->terms;
	bool lingers = has_detached(o, w) && until > o->return_at;

	/* design.md: what cannot be killed keeps the lock */
	if (server_excludes(&w->server) && !o->outage &&
	    !(w->policy->warn_only && o->gone) &&
	    !(o->was_slow && w->job.got_kill != 0))
		oracle_require(o, until < w->server.expires,
		    "the lease does not expire under a job");
	if (o->gone || (w->job.got_kill != 0 && !lingers) ||
	    !world_keeper_works(w))
		return;
	oracle_require(o,
	    until <= w->server.expires - t->ttl + t->renew ||
		(o->delayed && until <= w->began + REACTION_TIME),
	    "the lease is renewed at every interval");
	if (until > w->began + REACTION_TIME)
		oracle_require(o,
		    w->server.lock == SERVER_HELD ||
			(w->server.lock == SERVER_RESET &&
			    (o->lost || o->reset)),
		    "a reset or a loss is noticed");
}

/*
 * Whether the job has ended, and the front can know that.  It cannot tell a
 * daemon from a step, and only a new keeper finds a script's orphans.
 */
static bool
is_over(const struct oracle *o, const struct world *w)
{
	bool normal = o->undisturbed && o->reasons == 0 && !covers_all(w) &&
		      w->job.wstatus == 0;
	bool empty = w->job.wstatus != -1 && w->job.alive == 0 &&
		     (w->policy->foreground || !o->overdue);

	return (normal || empty) && !w->renewal_hangs && !w->returned;
}

/* design.md: a hung keeper */
static void
check_deadlines_of_hang(struct oracle *o, const struct world *w, int64_t until)
{
	const struct terms *t = &w->policy->terms;
	unsigned running =
	    w->in_exec ? PROCESSES_MAIN : guarded(o, w) & ~w->job.got_kill;
	/* The front needs two looks, and a moment for the keeper to die. */
	int64_t delay =
	    o->interrupted_at != DEADLINE_NEVER ? HANG_DELAY_AT_END : t->slack;

	if (!o->gone || !o->overdue)
		delay += o->term_delay;
	/* It may have seen the loss first, whose grace can be the longer. */
	if (o->gone && t->kill_after > w->policy->stop_timeout)
		delay += t->kill_after - w->policy->stop_timeout;
	o->over_since = is_over(o, w) ? deadline_min(o->over_since, w->now)
				      : DEADLINE_NEVER;
	oracle_require(o, until - HANG_DELAY_AT_END <= o->over_since,
	    "netflock ends although its keeper hangs");
	if (running != 0 && !is_abandoned(o, w) &&
	    (!world_keeper_works(w) || (o->gone && o->overdue)))
		oracle_require(o, until - delay <= o->kill_at,
		    "KILL is sent although the keeper hangs");
}

/* Whether netflock has nothing left to wait for, except a detached process. */
static bool
is_idle(const struct oracle *o, const struct world *w)
{
	unsigned signalled = w->job.got_term | w->job.got_kill;

	return guarded(o, w) == 0 && (w->job.alive & signalled) == 0 &&
	       !w->offered && !w->returned && world_keeper_works(w);
}

/* A detached process first has time to exit. */
static void
check_lingering(struct oracle *o, const struct world *w, int64_t until)
{
	o->return_at = deadline_min(o->return_at, w->now + PLAN_DETACH_TIME);
	if (until <= o->return_at || o->delayed)
		return;
	oracle_require(o, until <= lingering_ends_at(o, w),
	    "a detached process is stopped when that is due");
	oracle_require(o, until <= lingering_limit(o, w),
	    "the keeper wakes up for --max-runtime of a failed job");
	oracle_require(o,
	    !w->policy->foreground || !w->front_alive || awaits_server(w),
	    "the call does not wait for a detached process");
	oracle_require(o, (o->reports & PLAN_SAY_KEPT) != 0,
	    "a process that keeps the lock is named");
	oracle_require(o, until <= w->lease.term_at,
	    "the keeper wakes up before the lease ends");
}

void
oracle_check_sleep(struct oracle *o, const struct world *w, int64_t until)
{
	bool reachable = !w->server.down && !w->renewal_hangs;
	int64_t release_time =
	    w->renewal_hangs ? w->policy->terms.ttl : REACTION_TIME;

	if (!o->delayed && !w->fork_failed && w->job.got_kill == 0 &&
	    needs_lock(o, w))
		oracle_require(o, w->keeper != WORLD_KEEPER_GONE,
		    "a job that runs on gets a new keeper");
	o->delayed |= w->keeper != WORLD_KEEPER_RUNS;
	if (w->keeper == WORLD_KEEPER_HANGS || w->in_exec)
		o->keeper_hangs = o->delayed = true;
	if (o->keeper_hangs && !w->returned) /* the lease still counts */
		o->idle_since = DEADLINE_NEVER;
	if (world_keeper_is_blocked(w))
		o->blocked_at = deadline_min(o->blocked_at, w->now);
	else if (w->keeper != WORLD_KEEPER_GONE)
		o->blocked_at = DEADLINE_NEVER;
	o->frozen |= w->keeper == WORLD_KEEPER_FROZEN;
	o->was_slow |= w->keeper == WORLD_KEEPER_SLOW;
	if (o->keeper_hangs && (o->takeover_status == 0 || o->overdue) &&
	    !w->fork_failed && !o->frozen && !o->was_slow)
		check_deadlines_of_hang(o, w, until);
	o->hung = w->renewal_hangs || (o->hung && o->keeper_hangs) ||
		  w->keeper == WORLD_KEEPER_FROZEN;
	o->waited |= w->sent_status != -1 && awaits_server(w);
	o->outage |= !reachable && until >= w->lease.end;
	oracle_require(o, w->keeper != WORLD_KEEPER_STOPPED,
	    "a stopped keeper is continued or killed");
	check_stopping(o, w, until);
	if (reachable && (needs_lock(o, w) || w->offered || w->in_exec))
		check_holding(o, w, until);
	if (has_detached(o, w) && world_keeper_works(w))
		o->detached = ORACLE_SPARED;
	if (is_idle(o, w) && is_lingering(o, w))
		check_lingering(o, w, until);
	else if (is_idle(o, w))
		o->idle_since = deadline_min(o->idle_since, w->now);
	if (!o->delayed) /* rules.md: no idle lock */
		oracle_require(o, until - release_time <= o->idle_since,
		    "netflock ends when the job has ended");
}

void
oracle_check_end(struct oracle *o, const struct world *w)
{
	/* The front cannot name the process. */
	unsigned report = o->takeover_status != 0 || o->overdue
			      ? PLAN_RECORD_LOSS | PLAN_SAY_ABANDONED
			      : PLAN_SAY_ABANDONED;
	/* No keeper could be started for it before the lease ran out. */
	bool expires =
	    o->detached == ORACLE_SPARED && w->fork_failed && o->gone;

	/* Nobody watches a keeper whose call has returned. */
	if (w->returns_early && o->takeover_status != 0 && guarded(o, w) == 0)
		return;
	if (is_abandoned(o, w))
		return;
	oracle_require(o, (guarded(o, w) & ~w->job.got_kill) == 0,
	    "no job is left without a supervisor");
	if (has_detached(o, w) && w->policy->locked)
		oracle_require(o,
		    (o->gone || w->now >= lingering_limit(o, w)) &&
			(o->reports & report),
		    "a detached process is left only after a loss or at the "
		    "time limit, which is logged");
	if (o->outage || !server_excludes(&w->server) || !w->policy->locked)
		return;
	oracle_require(
	    o, guarded(o, w) == 0, "what cannot be killed keeps the lock");
	oracle_require(o, o->release_sent || o->hung || expires,
	    "the lock is released after the job");
}
