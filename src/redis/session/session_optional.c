/* SPDX-License-Identifier: MIT */
#include "redis/session/session_optional.h"

#include "redis/session/session_inner.h"
#include "redis/url/url.h"

enum result
session_optional_defer(struct session *s, enum result r)
{
	if (!s->optional.allowed)
		return r;
	s->optional.refusal = r;
	s->optional.why = s->why;
	return RESULT_OK;
}

void
session_optional_fail(struct session *s)
{
	if (s->optional.refusal == RESULT_OK)
		return;
	s->verdict = s->optional.refusal;
	s->why = s->optional.why;
}

void
session_optional_check(struct session *s, const struct reply *reply)
{
	const char *text = reply_text(reply);

	if (reply_kind(reply) != REPLY_ERROR ||
	    reply_judge(text).result != RESULT_REFUSED)
		return;
	/* The caller of SESSION_ASK handles a missing permission itself. */
	if (s->request.kind != SESSION_ASK ||
	    reply_denied(text).right == REPLY_RIGHT_UNKNOWN)
		session_optional_fail(s);
}

void
session_optional_closed(struct session *s)
{
	if (s->greetings_heard > 0 &&
	    s->greetings[s->greetings_heard - 1] == TOPIC_AUTH)
		session_optional_fail(s);
}

struct url_login
session_effective_login(const struct session *s)
{
	const struct url_login *login = &s->settings.url->login;

	if (s->optional.refusal == RESULT_OK)
		return *login;
	if (login->optional == URL_OPTIONAL_USER)
		return (struct url_login){ .password = login->password };
	return (struct url_login){ 0 };
}
