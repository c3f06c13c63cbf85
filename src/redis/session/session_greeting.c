/* SPDX-License-Identifier: MIT */
/* Who we are and where we work: said in front of the first request. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/secrets/password.h"
#include "redis/session/cluster.h"
#include "redis/session/session_inner.h"
#include "redis/session/session_login.h"
#include "redis/session/session_optional.h"
#include "redis/url/url.h"

static void
greet(struct session *s, enum session_topic topic, size_t argc,
    const char *const *argv)
{
	const struct session_request q = { .argc = argc, .argv = argv };

	if (s->greeting_count > TOPIC_REQUEST)
		abort(); /* no connection has so many: see struct session */
	s->greetings[s->greeting_count++] = topic;
	session_put(s, &q, false);
}

static void
authenticate(struct session *s, enum session_topic topic, const char *password)
{
	const char *user = s->settings.url->login.user;

	if (user != NULL)
		greet(s, topic, 3, (const char *[]){ "AUTH", user, password });
	else if (*password != '\0')
		greet(s, topic, 2, (const char *[]){ "AUTH", password });
}

void
session_greet_node(struct session *s)
{
	struct password *file = s->settings.url->login.file;

	if (s->greetings_heard == s->greeting_count)
		s->greeting_count = s->greetings_heard = 0;
	if (s->greeting_count == 0 && s->request.kind < SESSION_UNDO &&
	    file != NULL && session_login_again(s, file))
		authenticate(s, TOPIC_REAUTH, file->current);
	if (s->locator->route == LOCATOR_ASKING)
		greet(s, TOPIC_ASKING, 1, (const char *[]){ "ASKING" });
}

bool
session_greet_default(struct session *s)
{
	const struct url_login *login = &s->settings.url->login;

	s->greeting_count = s->greetings_heard = 0;
	s->login_refused = false;
	s->optional.allowed = login->optional == URL_OPTIONAL_ALL;
	s->optional.refusal = RESULT_OK;
	if (login->optional == URL_OPTIONAL_USER && login->user != NULL)
		greet(s, TOPIC_DEFAULT_AUTH, 2,
		    (const char *[]){ "AUTH", login->password });
	return s->greeting_count > 0;
}

void
session_greet(struct session *s)
{
	const char *name = s->settings.client_name;
	char db[16];

	authenticate(s, TOPIC_AUTH, session_login_first(s));
	snprintf(db, sizeof(db), "%d", s->settings.url->db);
	if (s->settings.url->db != 0)
		greet(s, TOPIC_SELECT, 2, (const char *[]){ "SELECT", db });
	if (name != NULL)
		greet(s, TOPIC_NAME, 3,
		    (const char *[]){ "CLIENT", "SETNAME", name });
	/* Who found it may be behind the times. */
	if (s->locator->finder != NULL ||
	    (s->settings.detects_cluster && s->primary == s &&
		!s->settings.url->unix_socket))
		greet(s, TOPIC_ROLE, 2, (const char *[]){ "HELLO", "2" });
	/* Any command with a key gets MOVED from the wrong node. */
	if (s->route != NULL && *s->route != '\0' &&
	    s->locator->route == LOCATOR_DIRECT)
		greet(s, TOPIC_ROUTE, 2, (const char *[]){ "TYPE", s->route });
}

/*
 * A name is nice to have, and so is the role: a server that does not want to hear
 * of them is good enough.  But what it says to the first greeting may be meant for
 * the connection: too many clients, protected mode.
 */
static bool
greeting_failed(enum session_topic topic, const struct reply *reply)
{
	if (reply_kind(reply) != REPLY_ERROR || topic == TOPIC_ROUTE)
		return false;

	struct reply_verdict v = reply_judge(reply_text(reply));

	if (topic == TOPIC_DEFAULT_AUTH)
		return v.result != RESULT_FAILED &&
		       v.cause != FAILURE_WRONG_PASSWORD;
	return topic < TOPIC_NAME ||
	       (v.result != RESULT_FAILED && v.cause != FAILURE_NO_PERMISSION);
}

/* A connection stays logged in when a second AUTH fails. */
static enum result
judge_login(struct session *s, enum session_topic topic,
    const struct reply *reply)
{
	struct password *file = s->settings.url->login.file;
	enum result r;

	if (reply_kind(reply) != REPLY_ERROR)
		s->optional.refusal = RESULT_OK;
	if (reply_kind(reply) != REPLY_ERROR && file != NULL)
		session_login_accepted(s, file);
	if (reply_kind(reply) != REPLY_ERROR || topic == TOPIC_REAUTH)
		return RESULT_OK;
	r = session_judge(s, reply_text(reply), topic, &s->why).result;
	if (r != RESULT_REFUSED)
		return r;
	return session_optional_defer(
	    s, session_login_refused(s, file) ? RESULT_RETRY : r);
}

/* What the greeting TOPIC has come to. */
static enum result
judge_greeting(struct session *s, enum session_topic topic,
    const struct reply *reply)
{
	if (topic == TOPIC_DEFAULT_AUTH)
		s->optional.allowed = reply_kind(reply) != REPLY_ERROR;
	if (topic == TOPIC_AUTH || topic == TOPIC_REAUTH)
		return judge_login(s, topic, reply);
	if (greeting_failed(topic, reply))
		return session_judge(s, reply_text(reply), topic, &s->why)
		    .result;
	/* If the slot has moved by now, the request succeeds without it. */
	if (topic == TOPIC_ASKING && reply_kind(reply) == REPLY_ERROR)
		snprintf(s->asking_error, sizeof(s->asking_error), "%s",
		    reply_text(reply));
	if (strcmp(reply_hello(reply, "mode"), "cluster") == 0)
		locator_note_cluster(s->locator);
	if (topic != TOPIC_ROLE || !reply_is_from_replica(reply) ||
	    s->locator->finder == NULL)
		return RESULT_OK;
	locator_wrong_server(s->locator, s->generation);
	return session_fail(s, RESULT_RETRY, "'%s' is not the master any more",
	    session_endpoint(s));
}

enum result
session_hear_greetings(struct session *s)
{
	while (s->greetings_heard < s->greeting_count) {
		struct reply *reply = NULL;
		enum result r = session_take(s, &reply);
		enum session_topic topic;

		if (r != RESULT_OK)
			return r;
		topic = s->greetings[s->greetings_heard++];
		s->primary->down |= reply_cause(reply) == FAILURE_LOADING;
		if (s->verdict == RESULT_OK)
			s->verdict = judge_greeting(s, topic, reply);
		if (s->verdict == RESULT_REFUSED)
			session_optional_fail(s);
		if (topic == TOPIC_ROUTE && s->verdict == RESULT_OK &&
		    reply_cause(reply) == FAILURE_MOVED &&
		    cluster_redirect(s->locator, reply_text(reply)))
			r = RESULT_RETRY;
		reply_free(reply);
		if (r != RESULT_OK)
			return r;
	}
	return RESULT_OK;
}
