/* SPDX-License-Identifier: MIT */
#include "run/supervise/notice.h"

#include <stdarg.h>
#include <stdio.h>

#include "base/duration.h"
#include "lock/lock.h"
#include "run/workload/clients.h"
#include "run/workload/workload.h"

#define OVERDUE "it could not be renewed in time"
#define RAN_LONGER "the command ran longer than %s"
#define TIME_SIZE 24
#define END_SIZE 40
#define LINE_SIZE (sizeof(struct page_message) - 1)
/*
 * The host is searched this long for the holders of a descriptor, to name them.
 */
#define SEARCH_TIME (50 * DEADLINE_MS)

void
notice_say(struct loop *l, enum message_event event, const char *format, ...)
{
	char text[LINE_SIZE];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	if (l->role->say(l, event, text) && l->plan.cause < PLAN_KEEPER_DIED)
		l->job.page->said |=
		    event == MESSAGE_LOST || event == MESSAGE_RESET ||
		    event == MESSAGE_TIMED_OUT || event == MESSAGE_ERROR;
}

static const char *
format_time(char text[static TIME_SIZE], int64_t time)
{
	return duration_format(
	    text, TIME_SIZE, time > 0 ? time / DEADLINE_MS : 0);
}

/* What becomes of the lock if nobody can reach the server. */
static const char *
describe_end(const struct loop *l, char text[static END_SIZE])
{
	int64_t end = deadline_cell_end(&l->job.page->lease);
	char left[TIME_SIZE];

	if (l->job.lock->want.endless)
		return "it stays until 'netflock reset'";
	snprintf(text, END_SIZE, "it expires in %s",
	    format_time(left, end - deadline_now()));
	return text;
}

static const char *
why(const struct loop *l)
{
	return l->why.status != 0 ? l->why.text : OVERDUE;
}

void
notice_record_loss(struct loop *l)
{
	failure_set(l->failure, STATUS_LOST, "lock lost: %s", why(l));
}

/* rules.md: measured stop time */
static void
warn_if_slow(struct loop *l)
{
	int64_t ttl = deadline_cell_needs_ttl_ms(&l->job.page->lease);
	char enough[TIME_SIZE];

	if (ttl > 0 && !l->slow)
		notice_say(l, MESSAGE_WARNING,
		    "if the lock is lost, the %s cannot be stopped in time: it "
		    "has too many processes, or the host is too busy; --ttl %s "
		    "would be enough",
		    l->job.work->kind->noun,
		    format_time(enough, ttl * DEADLINE_MS));
	l->slow = ttl > 0;
}

static void
say_lost(struct loop *l)
{
	const struct plan *p = &l->plan;
	enum message_event event =
	    p->lock == PLAN_LOST ? MESSAGE_LOST : MESSAGE_RESET;

	if (l->actions.todo & PLAN_SAY_LOST_AT_END)
		notice_say(l, event,
		    "%s; the command has ended, but did not hold it throughout",
		    l->failure->text);
	else
		notice_say(l, event,
		    p->policy->warn_only && p->lock >= PLAN_RESET
			? "%s; the %s continues without it"
			: "%s; stopping the %s",
		    l->failure->text, l->job.work->kind->noun);
}

static void
say_survivors(struct loop *l, int count)
{
	const struct workload *w = l->job.work;
	const char *many = count == 1 ? "" : "es";
	const char *const fates[] = { [PLAN_UNNEEDED] = "",
		[PLAN_KEPT] = "; the lock is kept until they have ended",
		[PLAN_DROPPED] = "; the lock cannot be kept for them: " };
	char what[160];

	if (w->unseen)
		snprintf(what, sizeof(what),
		    "cannot find all processes in /proc: processes of the %s "
		    "may survive",
		    w->kind->noun);
	else if ((l->actions.todo & PLAN_SAY_STUCK) == 0)
		snprintf(what, sizeof(what),
		    "%d process%s of the %s did not die in time", count, many,
		    w->kind->noun);
	else
		snprintf(what, sizeof(what),
		    "%d process%s of the %s cannot be killed (%s)", count, many,
		    w->kind->noun,
		    w->denied > 0 ? "owned by another user: stop them as that "
				    "user; next time, put sudo before netflock"
				  : "blocked in the kernel: check for a failed "
				    "disk or NFS mount");
	notice_say(l, MESSAGE_ERROR, "%s%s%.300s", what, fates[l->plan.keeping],
	    l->plan.keeping == PLAN_DROPPED ? why(l) : "");
}

void
notice_actions(struct loop *l, const struct plan_event *event)
{
	unsigned todo = l->actions.todo;
	char text[END_SIZE];

	if (todo & PLAN_SAY_SLOW)
		warn_if_slow(l);
	if (todo & (PLAN_SAY_LOST | PLAN_SAY_LOST_AT_END))
		say_lost(l);
	if (todo & PLAN_SAY_TIMEOUT)
		notice_say(l, MESSAGE_TIMED_OUT, RAN_LONGER "; stopping it",
		    format_time(text, l->plan.policy->max_runtime));
	if (todo & PLAN_SAY_LEFT_BEHIND)
		notice_say(l, MESSAGE_NOTE,
		    "the command ended and left processes behind; they run "
		    "without the lock");
	if (todo & PLAN_SAY_WAITING)
		notice_waiting(l);
	if (todo & PLAN_SAY_SURVIVORS)
		say_survivors(l, event->number);
	if (todo & PLAN_SAY_RENEWAL_HANGS)
		notice_say(l, MESSAGE_WARNING,
		    "cannot release the lock: the renewal hangs; %s",
		    describe_end(l, text));
}

void
notice_renewal(struct loop *l, enum message_event event, const char *text)
{
	char end[END_SIZE];

	if (event == MESSAGE_OUTAGE) {
		notice_say(l, event,
		    "cannot renew the lock: %s; still trying, %s", text,
		    describe_end(l, end));
		warn_if_slow(l);
	} else if (*text != '\0') {
		notice_say(l, event, "%s", text);
	}
}

void
notice_unreleased(struct loop *l, bool unreplicated)
{
	const char *how = l->job.lock->want.schedule != NULL ? "as a success"
							     : "for --once-per";
	bool once = plan_verdict(&l->plan).once;
	char end[END_SIZE];

	if (unreplicated)
		notice_say(l, MESSAGE_WARNING,
		    "the lock is released, but %s; after a failover this run "
		    "may not count %s",
		    l->why.text, how);
	else
		notice_say(l, MESSAGE_WARNING,
		    "cannot release the lock: %s; %s%s%s", l->why.text,
		    describe_end(l, end),
		    once ? ", and this run does not count " : "",
		    once ? how : "");
}

static void
describe_takeover(const struct loop *l, struct failure *f)
{
	const struct plan *p = &l->plan;
	int status = plan_verdict(p).status;
	bool dropped = p->keeping == PLAN_DROPPED;
	const char *cause = p->cause == PLAN_KEEPER_DIED
				? "the lock's keeper process was killed"
				: "the lock's keeper process was stopped";

	if (p->ran && p->lock != PLAN_HELD && !l->job.page->said)
		cause = f->text;
	else if (p->ran && p->lock == PLAN_HELD && p->cause == PLAN_KEEPER_LATE)
		cause = "lock lost: " OVERDUE;
	failure_set(f, status, "%s%s%s", cause,
	    p->ran ? "; the command was killed" : "",
	    dropped ? ", but some of its processes survived: the lock is left "
		      "to expire"
		    : "");
	if (!dropped && status == STATUS_INTERNAL && l->why.status != 0)
		failure_set(f, status, "%s; the lock was not released: %s",
		    f->text, l->why.text);
}

void
notice_failure(const struct loop *l, struct failure *f)
{
	const struct plan *p = &l->plan;
	char limit[TIME_SIZE];

	*f = l->failure->status != 0 ? *l->failure : l->job.page->failure;
	if (p->cause == PLAN_KEEPER_SLOW && p->lock == PLAN_HELD)
		failure_set(f, STATUS_LOST, "lock lost: " OVERDUE);
	else if (p->cause >= PLAN_KEEPER_DIED && p->cause != PLAN_KEEPER_SLOW)
		describe_takeover(l, f);
	else if (plan_verdict(p).outcome == PLAN_TIMED_OUT)
		failure_set(f, STATUS_TIMEOUT, RAN_LONGER,
		    format_time(limit, p->policy->max_runtime));
}

/* Why processes are stopped or awaited. */
static void
describe_cause(const struct loop *l, struct failure *f)
{
	const struct plan *p = &l->plan;
	const char *what = "was interrupted";

	if (p->cause == PLAN_FRONT_DIED) {
		failure_set(f, STATUS_OK, "netflock was killed");
		return;
	}
	if (p->cause > PLAN_INTERRUPTED) {
		notice_failure(l, f);
		return;
	}
	if (deadline_now() >= p->shutdown_at)
		what = "did not end within --stop-timeout";
	else if (p->policy->kill_all)
		what = "has ended, and --kill-all is set";
	else if (p->stage == PLAN_RUNNING)
		what = "has ended, but its descriptor is still open";
	else if (p->cause == PLAN_NO_CAUSE)
		what = p->policy->wait_all ? "has ended, and --wait-all is set"
					   : "seems to have been interrupted";
	failure_set(f, STATUS_OK, "the %s %s", l->job.work->kind->noun, what);
}

/* Returns the place in R that follows the last one in TEXT. */
static size_t
describe_processes(const struct loop *l, const struct workload_stopped *r,
    const char *action, char text[static LINE_SIZE])
{
	const size_t room = 48; /* for one process, and the ending */
	size_t at = r->logged, len;
	struct failure cause;

	describe_cause(l, &cause);
	len =
	    (size_t)snprintf(text, LINE_SIZE, "%.300s; %s", cause.text, action);
	for (; at < r->count && len + room < LINE_SIZE; at++)
		len += (size_t)snprintf(text + len, LINE_SIZE - len,
		    "%s %d (%s)", at > r->logged ? "," : "",
		    (int)r->all[at].pid, r->all[at].name);
	if (at == WORKLOAD_STOPPED_MAX)
		snprintf(text + len, LINE_SIZE - len, ", and any others");
	return at;
}

/*
 * The log can block, so a keeper without a front writes only at its end.
 * Returns false if TEXT must be offered again.
 */
static bool
say_or_log(struct loop *l, enum message_event event, const char *text)
{
	if (l->role->say(l, event, text))
		return true;
	if (l->plan.stage == PLAN_DONE)
		message_say(
		    MESSAGE_STOPPED, l->job.lock->want.name, "%s", text);
	return l->plan.stage == PLAN_DONE;
}

static void
name_processes(struct loop *l, struct workload_stopped *r, const char *action)
{
	enum message_event event = l->plan.policy->foreground ? MESSAGE_WARNING
				   : l->plan.sparing ? MESSAGE_LEFT_OVER
						     : MESSAGE_STOPPED;
	char text[LINE_SIZE];

	while (r != NULL && r->logged < r->count) {
		size_t next = describe_processes(l, r, action, text);

		if (!say_or_log(l, event, text))
			return;
		r->logged = next;
	}
}

/* Whether processes may have died without being in the workload's record. */
static bool
was_interrupted(const struct loop *l)
{
	const struct plan *p = &l->plan;
	const struct interrupt_facts facts = { .wstatus = p->wstatus,
		.received = atomic_load(&l->job.page->received) };

	if (p->cause == PLAN_TIMEOUT || p->cause == PLAN_LOCK_LOSS)
		return false;
	if (p->cause >= PLAN_KEEPER_DIED || p->sparing)
		return true;
	return p->policy->foreground &&
	       interrupt_decide(&facts) != INTERRUPT_LEAVE;
}

static unsigned
clients_in(const struct workload_stopped *r)
{
	unsigned set = 0;

	for (size_t i = 0; r != NULL && i < r->count; i++)
		set |= clients_named(r->all[i].name);
	return set;
}

/* design.md: clients of daemons */
static void
warn_of_clients(struct loop *l)
{
	struct page *page = l->job.page;
	enum message_event event =
	    l->plan.policy->foreground ? MESSAGE_WARNING : MESSAGE_LEFT_OVER;
	unsigned set = l->job.work->clients | clients_in(l->job.work->record);
	const struct client *c;
	char text[LINE_SIZE];

	if (was_interrupted(l))
		set |= atomic_load(&page->clients);
	while ((c = clients_first(set & ~page->warned_clients)) != NULL) {
		snprintf(text, sizeof(text),
		    "the job was stopped while running %s, whose work "
		    "may go on without the lock: stop it %s, and next time "
		    "run netflock there",
		    c->name, c->place);
		if (!say_or_log(l, event, text))
			return;
		page->warned_clients |= clients_named(c->name);
	}
}

void
notice_stopped(struct loop *l)
{
	/* Otherwise the user is told that the whole command is stopped. */
	if (!l->plan.policy->foreground || l->plan.cause == PLAN_INTERRUPTED ||
	    l->plan.cause == PLAN_FRONT_DIED)
		name_processes(l, l->job.work->record, "stopped");
	if (l->plan.stage == PLAN_RELEASING || l->plan.stage == PLAN_DONE)
		warn_of_clients(l);
}

void
notice_waiting(struct loop *l)
{
	static struct workload_stopped awaited;

	workload_list(l->job.work, &awaited,
	    deadline_min(deadline_now() + SEARCH_TIME, l->actions.wake_at));
	if (l->plan.cause == PLAN_NO_CAUSE) /* these may finish their work */
		l->job.page->clients &= ~clients_in(&awaited);
	name_processes(l, &awaited, "keeping the lock for");
}
