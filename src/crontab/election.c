/* SPDX-License-Identifier: MIT */
#include "crontab/election.h"

#include "base/message.h"

static bool
visit(struct election *e)
{
	e->client->self.clock = deadline_wall_us() / 1000;
	if (!client_ask(e->client, planner_visit(e->planner)))
		return false;
	if (e->arrived == 0)
		e->arrived = deadline_now();
	return !e->client->roster.stale;
}

static struct role
decide(const struct election *e)
{
	const struct client *client = e->client;
	const struct role_facts facts = { .roster = &client->roster,
		.self = client->self.id,
		.minute = client->minute,
		.due = planner_needs_active_host(e->planner, &client->roster),
		.after_outage = e->after_outage,
		.waited_ms = (deadline_now() - e->arrived) / DEADLINE_MS };

	return role_decide(&facts);
}

enum role_kind
election_hold(struct election *e)
{
	struct client *client = e->client;
	bool answered = visit(e);

	while (answered) {
		struct role role = decide(e);
		struct roster_request q = { .operation = ROSTER_READ };

		if (role.kind == ROLE_TAKE_OVER)
			q.operation = ROSTER_TAKE;
		else if (role.kind != ROLE_WAIT)
			return role.kind;
		else if (!children_sleep(e->children, role.wait_ms))
			return ROLE_STANDBY;
		e->waited |= role.kind == ROLE_WAIT;
		answered = client_ask(client, q);
		if (answered && client->roster.revision == 0)
			answered = visit(e); /* the server has lost its data */
		else if (answered && q.operation == ROSTER_TAKE &&
			 !client->roster.stale)
			message_note(
			    client->call->name, "this host is active now");
	}
	return ROLE_ISOLATED;
}
