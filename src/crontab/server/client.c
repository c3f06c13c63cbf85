/* SPDX-License-Identifier: MIT */
#include "crontab/server/client.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/error/memory.h"
#include "crontab/plan/host.h"
#include "redis/session/session.h"

#define NOTIFY_PATIENCE (2000 * DEADLINE_MS)
/* With one request of the default I/O timeout, this is within the head start.
 */
#define HEARTBEAT_MS 1000

void
client_begin(struct client *client, const struct crontab *c, int64_t minute)
{
	const struct session *session = client->server.session;

	/* A loop, too, goes where the server's name leads now. */
	if (session != NULL && session_has_name(session))
		client_disconnect(client);
	client->began = deadline_now();
	client->self = host_describe(c, client->call);
	client->minute = minute;
	client->roster.name = client->call->name;
	roster_free(&client->roster);
	client->failed = false;
	client->failure.status = STATUS_OK;
}

static void
open_server(struct client *client)
{
	const struct job_spec *defaults = &client->call->defaults;
	struct session_settings settings =
	    connection_settings(&defaults->server, defaults->lock.terms.io);

	if (client->server.session != NULL)
		return;
	snprintf(client->pattern, sizeof(client->pattern), "%s/*",
	    client->call->name);
	settings.name = client->pattern;
	settings.with = defaults->lock.with;
	settings.with_count = defaults->lock.with_count;
	settings.globs = true;
	/* A slow lookup must not delay each heartbeat: one per pass will do. */
	settings.name_lifetime_ns =
	    deadline_now() - client->began + HEARTBEAT_MS * DEADLINE_MS;
	client->server =
	    (struct operator){ .backend = defaults->server.backend };
	operator_open(&client->server, &settings);
	operator_interrupt(&client->server, client->interrupt_fd);
}

static bool
record(struct client *client, enum result result, const struct failure *f)
{
	if (result != RESULT_OK && result != RESULT_INTERRUPTED)
		client->failure = *f;
	client->failed |= result != RESULT_OK;
	return result == RESULT_OK;
}

static enum result
send_request(struct client *client, struct roster_request q, struct failure *f)
{
	q.self = &client->self;
	q.minute = client->minute;
	return operator_roster(&client->server, &q, &client->roster, f);
}

bool
client_notify(struct client *client, struct roster_request q)
{
	struct failure ignored;
	enum result result;
	int64_t usual;

	open_server(client);
	usual = client->server.connect_ns;
	client->server.connect_ns = deadline_min(usual, NOTIFY_PATIENCE);
	result = send_request(client, q, &ignored);
	client->server.connect_ns = usual;
	if (result != RESULT_OK)
		client_disconnect(client);
	return result == RESULT_OK;
}

void
client_enable_heartbeat(struct client *client, bool enabled)
{
	client->heartbeat_ms = enabled ? HEARTBEAT_MS : 0;
	client->heartbeat_at = deadline_after_ms(HEARTBEAT_MS);
}

struct client
client_clone(const struct client *client)
{
	return (struct client){ .call = client->call,
		.interrupt_fd = client->interrupt_fd,
		.self = client->self,
		.minute = client->minute,
		.began = client->began,
		.roster.name = client->roster.name };
}

static bool
send_heartbeat(const struct client *client)
{
	struct client own = client_clone(client);
	bool answered = client_notify(
	    &own, (struct roster_request){ .operation = ROSTER_PROGRESS });

	client_free(&own);
	return answered;
}

void
client_heartbeat(struct client *client)
{
	bool answered;

	if (client->heartbeat_ms == 0 || deadline_now() < client->heartbeat_at)
		return;
	/*
	 * One lost heartbeat must not cost the crontab, and a roster that hangs
	 * must not keep delaying the jobs.
	 */
	answered = send_heartbeat(client);
	if (!answered && client->heartbeat_ms == HEARTBEAT_MS)
		answered = send_heartbeat(client);
	client->heartbeat_ms =
	    answered ? HEARTBEAT_MS : 4 * client->heartbeat_ms;
	client->heartbeat_at = deadline_after_ms(client->heartbeat_ms);
}

bool
client_ask(struct client *client, struct roster_request q)
{
	struct failure f;

	open_server(client);
	if (!record(client, send_request(client, q, &f), &f))
		return false;
	client_heartbeat(client);
	return true;
}

static void
on_batch(void *client)
{
	client_heartbeat(client);
}

/* In a cluster, the node that has failed may be the only one that is down. */
static bool
may_answer(const struct client *client)
{
	const struct session *s = client->server.session;

	return client->failure.status != STATUS_UNAVAILABLE ||
	       (session_may_move(s) && session_answered(s));
}

bool
client_enlist(struct client *client, struct roster_job *jobs, size_t count)
{
	struct roster_jobs requests = { .roster = &client->roster,
		.host = roster_host_name(&client->self),
		.minute = client->minute,
		.all = jobs,
		.count = count,
		.on_batch = on_batch,
		.arg = client };
	struct failure f;

	if (count == 0)
		return true;
	open_server(client);
	return may_answer(client) &&
	       record(
		   client, operator_enlist(&client->server, &requests, &f), &f);
}

bool
client_select(struct client *client, enum roster_action action,
    const struct strings *names, struct text *out)
{
	struct roster_job *jobs = memory_zeroed(names->count, sizeof(*jobs));
	bool answered;

	for (size_t i = 0; i < names->count; i++)
		jobs[i] = (struct roster_job){ .name = names->all[i],
			.action = action };
	answered = client_enlist(client, jobs, names->count);
	for (size_t i = 0; i < names->count; i++)
		if (jobs[i].state != ROSTER_DONE)
			text_format(out, "%s\n", jobs[i].name);
	free(jobs);
	return answered;
}

void
client_disconnect(struct client *client)
{
	operator_close(&client->server);
}

void
client_free(struct client *client)
{
	client_disconnect(client);
	roster_free(&client->roster);
}
