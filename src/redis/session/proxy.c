/* SPDX-License-Identifier: MIT */
#include "redis/session/proxy.h"

#include "redis/session/refusal.h"
#include "redis/session/session_inner.h"
#include "redis/url/url.h"

/* A server that crashes can imitate a refusal once. */
#define ROUNDS 2

bool
proxy_suspected(const struct failure *f)
{
	return f->cause == FAILURE_CLOSED ||
	       f->cause == FAILURE_CLOSED_AT_SUBSCRIBE;
}

bool
proxy_closes_at(struct session *s, const struct session_request *q)
{
	const struct session_request ping = { .kind = SESSION_ASK,
		.argc = 1,
		.argv = (const char *const[]){ "PING" },
		.deadline = q->deadline };
	struct failure f = { .status = 0 };

	for (int round = 0; round < ROUNDS; round++)
		if (session_call(s, &ping, NULL, NULL) != RESULT_OK ||
		    session_call(s, q, NULL, &f) != RESULT_BROKEN ||
		    !proxy_suspected(&f))
			return false;
	return true;
}

bool
proxy_diagnose(const struct session_settings *settings, int64_t deadline,
    int interrupt_fd, struct failure *f)
{
	static const char *const setname[] = { "CLIENT", "SETNAME",
		"netflock" };
	static const char *const subscribe[] = { "SUBSCRIBE", "netflock:" };
	bool subscribed = f->cause == FAILURE_CLOSED_AT_SUBSCRIBE;
	const struct session_request q = { .kind = SESSION_ASK,
		.argc = subscribed ? 2 : 3,
		.argv = subscribed ? subscribe : setname,
		.deadline = deadline };
	struct session_settings plain = *settings;
	struct url url = *settings->url;
	struct session *s;
	bool confirmed;

	/* Such a proxy also closes at SELECT and HELLO. */
	url.db = 0;
	plain.url = &url;
	plain.client_name = NULL;
	plain.detects_cluster = false;
	if (!proxy_suspected(f))
		return false;
	s = session_new(&plain);
	session_interrupt(s, interrupt_fd);
	confirmed = proxy_closes_at(s, &q);
	session_free(s);
	if (confirmed)
		refusal_describe(f, STATUS_UNAVAILABLE, url.endpoint,
		    subscribed ? FAILURE_NO_SUBSCRIBE : FAILURE_NO_SETNAME,
		    "it closes the connection");
	return confirmed;
}
