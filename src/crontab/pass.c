/* SPDX-License-Identifier: MIT */
#include "crontab/pass.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/message.h"
#include "crontab/jobs/former.h"
#include "crontab/jobs/overrun.h"
#include "crontab/jobs/room.h"
#include "crontab/parse/name.h"
#include "crontab/turn.h"

/* Twice this is still within the head start. */
#define PROGRESS_MS 2000
/* No event announces the end of a process that is not our child. */
#define ROOM_POLL_MS 100

struct pass {
	struct passes *all;
	struct client *client;
	const struct crontab *crontab;
	int64_t began; /* the instant at which the clock was read */
	struct turn turn;
	/* For each job of the file; one that is not asked about is DONE. */
	struct edit_job *jobs;
	struct roster_job *requests;
	int64_t progress_at; /* when the standbys need a sign of life */
	bool warned;	     /* of the zones */
	int64_t room_until;  /* the end of the wait for room */
	/* The jobs that have found none: */
	const char *first_unstarted;
	size_t unstarted;
};

static void
find_due_times(struct pass *p, struct due_clock clock)
{
	uint64_t host = name_hash(roster_host_name(&p->client->self));

	for (size_t i = 0; i < p->crontab->count; i++) {
		const struct crontab_job *job = p->crontab->jobs[i];
		struct schedule schedule = crontab_schedule(job);

		p->jobs[i].overlaps =
		    job->overlaps || start_overlaps(p->client->call, job);
		p->jobs[i].due = due_find(
		    &schedule, &job->terms, clock, name_hash(job->name) + host);
	}
}

/* rules.md: the active file is watched */
static enum roster_action
choose_action(const struct pass *p, const struct crontab_job *job)
{
	if (p->jobs[job->index].duty != DUE_OWN)
		return ROSTER_ASK;
	/* Without a name, a dropped job may be another one's counterpart. */
	if (p->turn.role == TURN_ALONE)
		return job->named ? ROSTER_KEEP : ROSTER_ASK;
	return job->has_bad_line || p->crontab->incomplete ? ROSTER_AMEND
							   : ROSTER_REPLACE;
}

static void
ask_jobs(struct pass *p)
{
	struct client *client = p->client;
	size_t count = 0;

	for (size_t i = 0; i < p->crontab->count; i++) {
		const struct crontab_job *job = p->crontab->jobs[i];
		const struct edit_job *own = &p->jobs[i];
		bool defines = p->turn.defines && own->duty == DUE_OWN &&
			       own->due.time != -1;

		p->requests[i].state = ROSTER_DONE;
		if (!defines &&
		    !due_needs_answer(&own->due, own->duty, &p->turn.fleet))
			continue;
		p->requests[i] = (struct roster_job){ .name = job->name,
			.action = choose_action(p, job),
			.schedule = job->schedule.data,
			.zone = job->zone,
			.due_ms = own->due.time,
			.grace_ms = job->terms.grace_ms,
			.attempts = job->terms.attempts };
		count = i + 1;
	}
	(void)client_enlist(client, p->requests, count);
	if (p->turn.role == TURN_ACTIVE && p->turn.defines &&
	    !p->turn.postponed && !client->failed)
		(void)client_ask(client,
		    (struct roster_request){ .operation = ROSTER_SYNCED });
}

/* The first part of a version covers all but the zone. */
static bool
have_same_jobs(const struct roster_host *a, const struct roster_host *b)
{
	return strncmp(a->version, b->version, strcspn(a->version, ".") + 1) ==
	       0;
}

static void
warn_of_zones(struct pass *p)
{
	const struct client *client = p->client;

	for (size_t i = 0; i < client->roster.host_count && !p->warned; i++) {
		const struct roster_host *h = &client->roster.hosts[i];

		p->warned = h->up && roster_zones_differ(h, &client->self) &&
			    have_same_jobs(h, &client->self);
		if (p->warned)
			message_say(MESSAGE_HAZARD, client->call->name,
			    "host %s is not in the time zone %s, so a takeover "
			    "can repeat or skip a run; give all hosts one TZ, "
			    "or set CRON_TZ in the file",
			    roster_host_name(h), client->self.zone);
	}
	p->warned = true;
}

/* Starting thousands of jobs takes longer than the head start. */
static void
show_progress(struct pass *p)
{
	if (p->turn.role != TURN_ACTIVE || deadline_now() < p->progress_at)
		return;
	p->progress_at = DEADLINE_NEVER;
	if (client_notify(p->client,
		(struct roster_request){ .operation = ROSTER_PROGRESS }))
		p->progress_at = deadline_after_ms(PROGRESS_MS);
}

static enum due_decision
decide(const struct pass *p, size_t i)
{
	return due_decide(&p->jobs[i].due, p->jobs[i].duty, &p->turn.fleet,
	    p->requests[i].state);
}

/* rules.md: a change of server */
static void
respect_former_server(struct pass *p, size_t i)
{
	const struct crontab_call *call = p->client->call;
	const struct crontab_job *job = p->crontab->jobs[i];
	const struct due *due = &p->jobs[i].due;
	enum roster_state *state = &p->requests[i].state;
	const char *rival;

	if (*state == ROSTER_UNCLAIMED && due->phase == DUE_GRACE &&
	    due->time <= p->all->former_minute)
		*state = ROSTER_DONE;
	if (*state == ROSTER_PAUSED || decide(p, i) == DUE_NOTHING)
		return;
	rival = former_find_rival(&p->all->children, call, job);
	if (rival == NULL)
		return;
	*state = ROSTER_OPEN;
	if (due->phase == DUE_FIRST)
		message_say(MESSAGE_WARNING, call->name,
		    "%s is not started while a run of %s still uses the "
		    "previous server",
		    job->name, rival);
}

/* Whether the standbys wait until this start has claimed its due time. */
static bool
is_awaited(const struct pass *p, size_t i)
{
	return p->requests[i].state == ROSTER_UNCLAIMED &&
	       decide(p, i) == DUE_START && p->jobs[i].due.delay_ms == 0;
}

/* Returns false if no room has come in time.  S asks at the instant ASK_AT. */
static bool
start_with_room(struct pass *p, struct start *s, int64_t ask_at)
{
	struct children *c = &p->all->children;

	for (;;) {
		show_progress(p);
		/* The child must not inherit the connection. */
		client_disconnect(p->client);
		s->delay_ms = (ask_at - deadline_now()) / DEADLINE_MS;
		if (children_start(c, s))
			return true;
		if (deadline_now() >= p->room_until)
			return false;
		children_wait(c, deadline_after_ms(ROOM_POLL_MS));
	}
}

static bool
start_run(struct pass *p, struct start *s, int64_t ask_at)
{
	if (start_with_room(p, s, ask_at))
		return true;
	children_give_up(&p->all->children, s);
	if (p->unstarted++ == 0)
		p->first_unstarted = s->job->name;
	return false;
}

static struct start
describe_start(const struct pass *p, size_t i)
{
	const struct due *due = &p->jobs[i].due;
	const struct schedule schedule = crontab_schedule(p->crontab->jobs[i]);
	struct start s = { .call = p->client->call,
		.job = p->crontab->jobs[i],
		.due_ms = due->time,
		.repeated = due->phase != DUE_FIRST,
		.last_chance = due_is_timely(due) &&
			       due_expires(due, &schedule, p->client->minute),
		.awaited = is_awaited(p, i) };

	snprintf(s.name, sizeof(s.name), "%s/%s", s.call->name, s.job->name);
	return s;
}

static void
start_job(struct pass *p, size_t i, int64_t ask_at)
{
	bool is_first_attempt = p->requests[i].state == ROSTER_UNCLAIMED ||
				p->requests[i].state == ROSTER_UNKNOWN;
	struct start s = describe_start(p, i);
	bool started;

	s.last_chance &= is_first_attempt && p->jobs[i].duty == DUE_OWN;
	warn_of_zones(p);
	if (is_first_attempt && start_overlaps(s.call, s.job) &&
	    copies_open(&s.copies, s.job, s.due_ms) == -1)
		message_error(s.name, "cannot start it more than once: %m");
	started = start_run(p, &s, ask_at);
	copies_follow(&s.copies);
	s.awaited = s.last_chance = false;
	for (size_t n = 0; started && n < s.copies.count; n++)
		(void)start_run(p, &s, 0);
	copies_close(&s.copies);
}

static void
report_unstarted(struct pass *p)
{
	const char *name = p->client->call->name;
	char more[40] = "";

	if (p->unstarted > 1)
		snprintf(more, sizeof(more), " and %zu more", p->unstarted - 1);
	message_say(MESSAGE_FAILED, name,
	    "no room under the process limit (raise ulimit -u or pids.max); "
	    "not started by this pass: %s/%s%s",
	    name, p->first_unstarted, more);
}

/* FIRST is the first of UNASKED jobs that are due. */
static void
report_failure(struct pass *p, const char *first, size_t unasked)
{
	const struct failure *f = &p->client->failure;
	const struct crontab_call *call = p->client->call;
	const char *name = call->name;
	char more[40] = "";

	if (unasked > 1)
		snprintf(more, sizeof(more), " and %zu more", unasked - 1);
	if (unasked > 0)
		message_say(MESSAGE_FAILED, name,
		    "%s; not checked or started: %s/%s%s", f->text, name, first,
		    more);
	else if (f->status != STATUS_UNAVAILABLE)
		message_error(name, "%s", f->text);
	else if (call->loop && !p->all->outage)
		message_say(MESSAGE_OUTAGE, name, "%s; still trying", f->text);
	else if (!call->loop)
		message_note(name, "%s", f->text);
	if (unasked > 0 || f->status != STATUS_UNAVAILABLE)
		children_fail(&p->all->children, f->status);
}

static void
start_jobs(struct pass *p)
{
	const struct client *client = p->client;
	const char *first = NULL;
	size_t unasked = 0;

	if (p->all->outage && !client->failed)
		message_say(MESSAGE_RECOVERED, client->call->name,
		    "the server answers again");
	children_reset_tally(&p->all->children);
	for (size_t i = 0; i < p->crontab->count; i++) {
		enum due_decision decision = decide(p, i);

		if (p->jobs[i].duty == DUE_NONE &&
		    p->jobs[i].due.phase == DUE_FIRST)
			warn_of_zones(p);
		if (p->jobs[i].duty == DUE_NONE && p->jobs[i].blocked &&
		    !client->roster.pause.current) {
			struct start s = describe_start(p, i);

			overrun_report_counterpart(&s);
		}
		if (decision == DUE_START)
			start_job(p, i,
			    p->began + p->jobs[i].due.delay_ms * DEADLINE_MS);
		else if (decision == DUE_YIELD)
			start_job(p, i, deadline_after_ms(DUE_YIELD_MS));
		else if (decision == DUE_UNASKED && unasked++ == 0)
			first = p->crontab->jobs[i]->name;
	}
	if (p->unstarted > 0)
		report_unstarted(p);
	if (client->failure.status != 0)
		report_failure(p, first, unasked);
	p->all->outage = client->failed;
}

/* A run may wait for its lock for long, so give up when none gets further. */
static void
await_claims(struct pass *p)
{
	struct children *c = &p->all->children;
	int64_t until = deadline_after_ms(PROGRESS_MS);

	while (c->tally.pending > 0 && c->ended_by == 0 &&
	       deadline_now() < until) {
		size_t pending = c->tally.pending;

		show_progress(p);
		children_wait(c, until);
		if (c->tally.pending < pending)
			until = deadline_after_ms(PROGRESS_MS);
	}
}

static struct roster_progress
progress_of(const struct pass *p)
{
	const struct children_tally *tally = &p->all->children.tally;
	struct roster_progress progress = { .dispatched = true,
		.leftovers = tally->pending > 0 || tally->failed > 0,
		.start_from = p->client->minute + 1,
		.retry_from = p->client->minute + 1 };
	bool all_started = !progress.leftovers && tally->skipped == 0;

	for (size_t i = 0; i < p->crontab->count; i++) {
		enum roster_state state = p->requests[i].state;

		if (p->jobs[i].duty != DUE_OWN)
			state = ROSTER_UNCLAIMED; /* it is postponed */
		else if (all_started && is_awaited(p, i))
			state = ROSTER_OPEN;
		due_limit_progress(&p->jobs[i].due, state, &progress);
	}
	return progress;
}

/* The visit of an idle pass has done this already. */
static void
serve_minute(struct pass *p)
{
	struct roster_request q = { .operation = ROSTER_PROGRESS };

	await_claims(p);
	q.progress = progress_of(p);
	if (p->all->children.ended_by != 0)
		return;
	if (!p->turn.fleet.progress.dispatched || q.progress.retries ||
	    q.progress.leftovers)
		(void)client_notify(p->client, q);
}

void
pass_make(struct passes *all, const struct crontab *c, struct due_clock clock)
{
	struct pass p = { .all = all,
		.client = &all->client,
		.crontab = c,
		.began = deadline_now(),
		.jobs = calloc(c->count + 1, sizeof(*p.jobs)),
		.requests = calloc(c->count + 1, sizeof(*p.requests)),
		.room_until = deadline_after_ms(
		    room_patience_ms(clock.now - clock.minute)),
		.progress_at = deadline_after_ms(PROGRESS_MS) };

	client_begin(p.client, c, clock.minute);
	if (p.jobs != NULL && p.requests != NULL) {
		find_due_times(&p, clock);
		p.turn = turn_find(p.client, &all->children, c, p.jobs);
		all->has_roster = p.turn.role != TURN_ALONE;
		ask_jobs(&p);
		for (size_t i = 0; i < c->count; i++)
			respect_former_server(&p, i);
		start_jobs(&p);
		if (p.turn.role == TURN_ACTIVE)
			serve_minute(&p);
	} else {
		(void)client_lacks_memory(p.client);
		report_failure(&p, NULL, 0);
	}
	if (p.client->failed)
		client_disconnect(p.client);
	free(p.jobs);
	free(p.requests);
}
