/* SPDX-License-Identifier: MIT */
#include "crontab/turn.h"

#include "base/message.h"
#include "crontab/listing.h"
#include "crontab/role.h"

/* Each conflict means that another host has made progress. */
#define CONFLICTS_MAX 8

struct search {
	struct member *member;
	struct children *children;
	const struct crontab *file;
	struct edit_job *jobs;
	int64_t arrived; /* the instant of the first answer, or 0 */
	bool waited;
};

static bool
visit(struct search *s)
{
	struct roster_request q = { .operation = ROSTER_VISIT,
		.ms = listing_life_ms(s->file),
		.latest_due = -1,
		.latest_retryable = -1 };

	for (size_t i = 0; i < s->file->count; i++) {
		const struct due *d = &s->jobs[i].due;

		if (due_is_timely(d) && d->time > q.latest_due)
			q.latest_due = d->time;
		if (d->terms->attempts > 1 && d->time > q.latest_retryable)
			q.latest_retryable = d->time;
	}
	s->member->self.clock = deadline_wall_us() / 1000;
	if (!member_ask(s->member, q))
		return false;
	if (s->arrived == 0)
		s->arrived = deadline_now();
	return !s->member->roster.stale;
}

static struct role
decide(const struct search *s)
{
	const struct member *m = s->member;
	struct role_facts facts = { .roster = &m->roster,
		.self = m->self.id,
		.minute = m->minute,
		.waited_ms = (deadline_now() - s->arrived) / DEADLINE_MS };

	for (size_t i = 0; i < s->file->count && !facts.due; i++)
		facts.due = due_needs_active_host(&s->jobs[i].due, &m->roster);
	return role_decide(&facts);
}

/* Returns false at a shutdown. */
static bool
sleep_for(struct search *s, int64_t ms)
{
	int64_t until = deadline_after_ms(ms);

	s->waited = true;
	while (s->children->ended_by == 0 && deadline_now() < until)
		children_wait(s->children, until);
	return s->children->ended_by == 0;
}

static enum turn_role
await_role(struct search *s)
{
	struct member *m = s->member;
	bool answered = visit(s);

	while (answered) {
		struct role role = decide(s);
		struct roster_request q = { .operation = ROSTER_READ };

		if (role.kind == ROLE_ACTIVE)
			return TURN_ACTIVE;
		if (role.kind == ROLE_TAKE_OVER)
			q.operation = ROSTER_TAKE;
		else if (role.kind == ROLE_STANDBY ||
			 !sleep_for(s, role.wait_ms))
			return TURN_STANDBY;
		answered = member_ask(m, q);
		if (answered && m->roster.revision == 0)
			answered = visit(s); /* the server has lost its data */
		else if (answered && q.operation == ROSTER_TAKE &&
			 !m->roster.stale)
			message_note(m->call->name, "this host is active now");
	}
	return TURN_ALONE;
}

static void
assign_all(const struct search *s, enum due_duty duty)
{
	for (size_t i = 0; i < s->file->count; i++)
		s->jobs[i].duty = duty;
}

static struct due_fleet
known_fleet(const struct search *s)
{
	const struct member *m = s->member;
	struct due_fleet fleet = { m->roster.progress, s->waited };

	fleet.progress.served &= role_is_claimed(&m->roster, m->minute);
	return fleet;
}

/*
 * With a variable of its own, a standby is never in sync.  It can do without
 * the catalog if the active host runs the same commands at the same times.
 */
static bool
needs_catalog(const struct search *s)
{
	const struct roster *r = &s->member->roster;
	const struct roster_host *active = roster_find(r, r->active);
	struct due_fleet fleet = known_fleet(s);
	bool needs = !r->listed || r->has_extras || active == NULL ||
		     active->content != s->member->self.content;

	for (size_t i = 0; i < s->file->count && !needs; i++)
		needs = due_needs_answer(&s->jobs[i].due, DUE_BACKUP, &fleet);
	return needs;
}

/* Returns false after a conflict. */
static bool
try_turn(struct search *s, struct turn *t)
{
	enum edit_result result;

	*t = (struct turn){ .role = await_role(s) };
	if (s->children->ended_by != 0 || t->role == TURN_ALONE)
		return true;
	if (s->member->roster.in_sync) {
		assign_all(s, t->role == TURN_ACTIVE ? DUE_OWN : DUE_BACKUP);
		return true;
	}
	if (t->role == TURN_STANDBY && !needs_catalog(s))
		return true;
	result =
	    edit_apply(s->member, s->file, s->jobs, t->role == TURN_ACTIVE);
	if (result == EDIT_FAILED)
		t->role = TURN_ALONE;
	else if (result == EDIT_CONFLICT)
		t->role = TURN_STANDBY;
	else
		t->defines = true;
	t->postponed = result == EDIT_POSTPONED;
	return result != EDIT_CONFLICT;
}

struct turn
turn_find(struct member *m, struct children *children,
    const struct crontab *file, struct edit_job *jobs)
{
	struct search s = {
		.member = m, .children = children, .file = file, .jobs = jobs
	};
	struct turn t;

	assign_all(&s, DUE_NONE);
	for (int i = 0; !try_turn(&s, &t) && i < CONFLICTS_MAX; i++)
		continue;
	t.fleet = known_fleet(&s);
	if (t.role == TURN_ALONE) {
		assign_all(&s, DUE_OWN);
		/* Only the roster knows which old failures are final. */
		t.fleet.progress.settled = INT64_MAX;
	}
	return t;
}
