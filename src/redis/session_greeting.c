/* SPDX-License-Identifier: MIT */
/* Who we are and where we work: said in front of the first request. */
#include <stdio.h>
#include <string.h>

#include "redis/cluster.h"
#include "redis/session_inner.h"
#include "redis/url.h"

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

int
session_greet_node(struct session *s)
{
	if (s->greetings_heard == s->greeting_count)
		s->greeting_count = s->greetings_heard = 0;
	return s->where->asking
		   ? greet(s, TOPIC_ASKING, 1, (const char *[]){ "ASKING" })
		   : 0;
}

int
session_greet(struct session *s)
{
	const char *user = s->settings.user, *password = s->settings.password;
	const char *name = s->settings.client_name;
	char db[16];
	int bad = 0;

	s->greeting_count = s->greetings_heard = 0;
	if (*user != '\0')
		bad |= greet(s, TOPIC_AUTH, 3,
		    (const char *[]){ "AUTH", user, password });
	else if (*password != '\0')
		bad |= greet(
		    s, TOPIC_AUTH, 2, (const char *[]){ "AUTH", password });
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

/* What the greeting TOPIC has come to. */
static enum result
judge_greeting(struct session *s, enum session_topic topic,
    const struct reply *reply)
{
	const char *role = reply_hello(reply, "role");
	bool cluster = strcmp(reply_hello(reply, "mode"), "cluster") == 0;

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
