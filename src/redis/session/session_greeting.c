/* SPDX-License-Identifier: MIT */
/* Who we are and where we work: said in front of the first request. */
#include <stdio.h>
#include <string.h>

#include "redis/session/cluster.h"
#include "redis/session/session_inner.h"
#include "redis/url/url.h"

static int
greet(struct session *s, enum session_topic topic, size_t argc,
    const char *const *argv)
{
	const struct session_request q = { .argc = argc, .argv = argv };

	if (s->greeting_count > TOPIC_REQUEST)
		return -1;
	s->greetings[s->greeting_count++] = topic;
	return session_put(s, &q, false);
}

static int
authenticate(struct session *s, enum session_topic topic, const char *password)
{
	const char *user = s->settings.url->login.user;

	if (user != NULL)
		return greet(
		    s, topic, 3, (const char *[]){ "AUTH", user, password });
	return *password != '\0'
		   ? greet(s, topic, 2, (const char *[]){ "AUTH", password })
		   : 0;
}

int
session_greet_node(struct session *s)
{
	const char *password = NULL;

	if (s->greetings_heard == s->greeting_count)
		s->greeting_count = s->greetings_heard = 0;
	if (s->greeting_count == 0 && s->request.kind < SESSION_UNDO)
		password = session_login_again(s);
	if (password != NULL && authenticate(s, TOPIC_REAUTH, password) != 0)
		return -1;
	return s->where->asking
		   ? greet(s, TOPIC_ASKING, 1, (const char *[]){ "ASKING" })
		   : 0;
}

int
session_greet(struct session *s)
{
	const char *name = s->settings.client_name;
	char db[16];
	int bad;

	s->greeting_count = s->greetings_heard = 0;
	bad = authenticate(s, TOPIC_AUTH, session_login_first(s));
	snprintf(db, sizeof(db), "%d", s->settings.url->db);
	if (s->settings.url->db != 0)
		bad |=
		    greet(s, TOPIC_SELECT, 2, (const char *[]){ "SELECT", db });
	if (name != NULL)
		bad |= greet(s, TOPIC_NAME, 3,
		    (const char *[]){ "CLIENT", "SETNAME", name });
	/* Who found it may be behind the times. */
	if (s->where->finder != NULL ||
	    (s->settings.detects_cluster && s->where == &s->own &&
		!s->settings.url->unix_socket))
		bad |= greet(
		    s, TOPIC_ROLE, 2, (const char *[]){ "HELLO", "2" });
	/* Any command with a key gets MOVED from the wrong node. */
	if (s->route != NULL && *s->route != '\0' &&
	    s->where->server != s->where->redirected)
		bad |= greet(
		    s, TOPIC_ROUTE, 2, (const char *[]){ "TYPE", s->route });
	return bad;
}

/*
 * A name is nice to have, and so is the role: a server that does not want to hear
 * of them is good enough.  But what it says to the first greeting may be meant for
 * the connection: too many clients, protected mode.
 */
static bool
greeting_failed(enum session_topic topic, const struct reply *reply)
{
	const char *text = reply_text(reply);

	if (reply_kind(reply) != REPLY_ERROR || topic == TOPIC_ROUTE)
		return false;
	return topic < TOPIC_NAME ||
	       (reply_judge(text).result != RESULT_FAILED &&
		   strncmp(text, "NOPERM", 6) != 0);
}

/* A connection stays logged in when a second AUTH fails. */
static enum result
judge_login(struct session *s, enum session_topic topic,
    const struct reply *reply)
{
	enum result r;

	if (reply_kind(reply) != REPLY_ERROR)
		session_login_accepted(s);
	if (reply_kind(reply) != REPLY_ERROR || topic == TOPIC_REAUTH)
		return RESULT_OK;
	r = session_judge(s, reply_text(reply), topic, &s->why).result;
	return r == RESULT_REFUSED && session_login_refused(s) ? RESULT_RETRY : r;
}

/* What the greeting TOPIC has come to. */
static enum result
judge_greeting(struct session *s, enum session_topic topic,
    const struct reply *reply)
{
	const char *role = reply_hello(reply, "role");
	bool cluster = strcmp(reply_hello(reply, "mode"), "cluster") == 0;

	if (topic == TOPIC_AUTH || topic == TOPIC_REAUTH)
		return judge_login(s, topic, reply);
	if (greeting_failed(topic, reply))
		return session_judge(s, reply_text(reply), topic, &s->why)
		    .result;
	/* If the slot has moved by now, the request succeeds without it. */
	if (topic == TOPIC_ASKING && reply_kind(reply) == REPLY_ERROR)
		snprintf(s->asking_error, sizeof(s->asking_error), "%s",
		    reply_text(reply));
	s->where->cluster |= cluster;
	/* A replica in a cluster knows who has the keys. */
	if (topic != TOPIC_ROLE || *role == '\0' || strcmp(role, "master") == 0 ||
	    cluster || s->where->finder == NULL)
		return RESULT_OK;
	where_elsewhere(s->where, s->generation);
	(void)session_broken(s, &s->why, "is not the master any more");
	return RESULT_RETRY;
}

enum result
session_hear_greetings(struct session *s)
{
	while (s->greetings_heard < s->greeting_count) {
		struct reply *reply = NULL;
		enum result r = session_take(s, &reply, session_reason(s));
		enum session_topic topic;

		if (r != RESULT_OK)
			return r;
		topic = s->greetings[s->greetings_heard++];
		if (reply_kind(reply) == REPLY_ERROR)
			session_note_reply(s, reply);
		if (s->verdict == RESULT_OK)
			s->verdict = judge_greeting(s, topic, reply);
		if (topic == TOPIC_ROUTE && s->verdict == RESULT_OK &&
		    strncmp(reply_text(reply), "MOVED ", 6) == 0 &&
		    cluster_redirect(s->where, reply_text(reply)))
			r = RESULT_RETRY;
		reply_free(reply);
		if (r != RESULT_OK)
			return r;
	}
	return RESULT_OK;
}
