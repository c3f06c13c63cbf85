/* SPDX-License-Identifier: MIT */
#include "crontab/turn.h"

#include "base/message.h"
#include "crontab/plan/host.h"
#include "crontab/plan/role.h"

/* Each conflict means that another host has made progress. */
#define CONFLICTS_MAX 8

struct search {
	struct client *client;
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
		.ms = host_ttl_ms(s->file),
		.latest_due = -1,
		.latest_retryable = -1 };

	for (size_t i = 0; i < s->file->count; i++) {
		const struct due *d = &s->jobs[i].due;

		if (due_is_timely(d) && d->time > q.latest_due)
			q.latest_due = d->time;
		if (d->terms->attempts > 1 && d->time > q.latest_retryable)
			q.latest_retryable = d->time;
	}
	s->client->self.clock = deadline_wall_us() / 1000;
	if (!client_ask(s->client, q))
		return false;
	if (s->arrived == 0)
		s->arrived = deadline_now();
	return !s->client->roster.stale;
}

static struct role
decide(const struct search *s)
{
	const struct client *client = s->client;
	struct role_facts facts = { .roster = &client->roster,
		.self = client->self.id,
		.minute = client->minute,
		.waited_ms = (deadline_now() - s->arrived) / DEADLINE_MS };

	for (size_t i = 0; i < s->file->count && !facts.due; i++)
		facts.due =
		    due_needs_active_host(&s->jobs[i].due, &client->roster);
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
	struct client *client = s->client;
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
		answered = client_ask(client, q);
		if (answered && client->roster.revision == 0)
			answered = visit(s); /* the server has lost its data */
		else if (answered && q.operation == ROSTER_TAKE &&
			 !client->roster.stale)
			message_note(
			    client->call->name, "this host is active now");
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
	const struct client *client = s->client;
	struct due_fleet fleet = { client->roster.progress, s->waited };

	fleet.progress.dispatched &=
	    role_is_claimed(&client->roster, client->minute);
	return fleet;
}

/*
 * With a variable of its own, a standby is never in sync.  It can do without
 * the catalog if the active host runs the same commands at the same times.
 */
static bool
needs_catalog(const struct search *s)
{
	const struct roster *r = &s->client->roster;
	const struct roster_host *active = roster_find(r, r->active);
	struct due_fleet fleet = known_fleet(s);
	bool needs = !r->listed || r->has_extras || active == NULL ||
		     active->content != s->client->self.content;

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
	if (s->client->roster.in_sync) {
		assign_all(s, t->role == TURN_ACTIVE ? DUE_OWN : DUE_BACKUP);
		return true;
	}
	if (t->role == TURN_STANDBY && !needs_catalog(s))
		return true;
	result =
	    edit_apply(s->client, s->file, s->jobs, t->role == TURN_ACTIVE);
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
turn_find(struct client *client, struct children *children,
    const struct crontab *file, struct edit_job *jobs)
{
	struct search s = { .client = client,
		.children = children,
		.file = file,
		.jobs = jobs };
	struct turn t;

	assign_all(&s, DUE_NONE);
	for (int i = 0; !try_turn(&s, &t) && i < CONFLICTS_MAX; i++)
		continue;
	t.fleet = known_fleet(&s);
	if (t.role == TURN_ALONE) {
		assign_all(&s, DUE_OWN);
		/* Only the roster knows which old failures are final. */
		t.fleet.progress.retry_from = INT64_MAX;
	}
	return t;
}
