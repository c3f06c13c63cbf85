/* SPDX-License-Identifier: MIT */
/*
 * A session with the servers of server.h, and what its requests must come to.
 * The hooks client_set_up and client_tear_down check that nothing is left over.
 */
#ifndef CLIENT_H
#define CLIENT_H

#include "cmocka/reply_leaks.h"
#include "cmocka/server.h"

#include <fcntl.h>
#include <stdio.h>

#include "redis/session/session_inner.h"
#include "redis/url/url.h"

#define FIRST "127.0.0.1:7001"
#define SECOND "127.0.0.1:7002"
#define THIRD "127.0.0.1:7003"
#define ANY_TIME (-1)

#define WORDS(...)                                             \
	.argc = COUNT(((const char *const[]){ __VA_ARGS__ })), \
	.argv = ((const char *const[]){ __VA_ARGS__ })

/* Rules that answer a REQUEST once, or close its connection. */
#define ONCE(request, text) { .to = (request), .reply = (text), .once = true }
#define CLOSES(request) { .to = (request), .closes = true }

/* Outcomes that end the connection. */
#define BREAKS .result = RESULT_BROKEN, .closed = true
#define RETRIES .result = RESULT_RETRY, .closed = true
#define TIMES_OUT .result = RESULT_TIMEOUT, .closed = true

/* A request, and its outcome.  A text that is NULL must be absent. */
struct step {
	struct rule rules[7]; /* added first */
	/* Its words default to PING, or for a script to the key k and v. */
	struct session_request request;
	int timeout_ms; /* 0: 2000 */

	enum result result;
	int status; /* 0: STATUS_UNAVAILABLE, if there is a failure */
	const char *failure;
	const char *reply; /* its text, or that of its first element */
	int ms;		   /* how long it takes */
	bool closed;	   /* the session, afterwards */
	/* These are not checked if they are NULL. */
	const char *server;   /* the endpoint, afterwards */
	const char *requests; /* received since the last step ... */
	int at;		      /* ... by this server; 0: by all */

	/* In a table, each step has a session of its own: */
	const char *url; /* NULL: the first server */
	struct session_settings settings;
};

static const struct script client_script = { .source = "source",
	.sha1 = "sha" };
#define SCRIPT .script = (&client_script)
#define BY_SHA "EVALSHA sha 1 k v"
#define BY_SOURCE "EVAL source 1 k v"

static struct {
	struct url url;
	struct session *session;
	int descriptors; /* before the test */
} client;

static inline void
client_close(void)
{
	session_free(client.session);
	client.session = NULL;
	url_free(&client.url);
}

/* Start afresh, with a session for URL.  SETTINGS may be NULL. */
static inline struct session *
client_open(const char *url, const struct session_settings *settings)
{
	struct session_settings own = { 0 };

	client_close();
	server_reset();
	if (settings != NULL)
		own = *settings;
	assert_int_equal(
	    url_parse(url != NULL ? url : "redis://" FIRST, &client.url, NULL),
	    0);
	own.url = &client.url;
	client.session = session_new(&own);
	assert_non_null(client.session);
	return client.session;
}

static inline struct session_request
client_request(const struct step *step)
{
	static const char *const ping[] = { "PING" };
	static const char *const arguments[] = { "k", "v" };
	struct session_request q = step->request;

	if (q.argv == NULL) {
		q.argv = q.script != NULL ? arguments : ping;
		q.argc = q.script != NULL ? 2 : 1;
		q.nkeys = q.argc - 1;
	}
	q.deadline =
	    deadline_after_ms(step->timeout_ms != 0 ? step->timeout_ms : 2000);
	return q;
}

/* Write an outcome as a text, so that a difference is shown in its context. */
static inline void
client_describe(struct text *out, const struct step *step, int number)
{
	text_format(out, "\nstep %d: result %d, %d ms, %s\n", number,
	    (int)step->result, step->ms, step->closed ? "closed" : "open");
	if (step->failure != NULL)
		text_format(out, "failure %d: %s\n",
		    step->status != 0 ? step->status : STATUS_UNAVAILABLE,
		    step->failure);
	if (step->reply != NULL)
		text_format(out, "reply: %s\n", step->reply);
	if (step->server != NULL)
		text_format(out, "server: %s\n", step->server);
	if (step->requests != NULL)
		text_format(out, "requests: %s\n", step->requests);
}

/* NUMBER identifies the STEP if it fails. */
static inline void
client_check(struct session *s, const struct step *step, int number)
{
	const struct session_request q = client_request(step);
	struct text actual = { 0 }, expected = { 0 };
	struct failure f = { .status = -1 };
	int64_t began = clock_now;
	struct step seen = { 0 };
	struct reply *reply;

	server_add(step->rules);
	seen.result = session_call(s, &q, &reply, &f);
	seen.status = f.status != 0 ? f.status : -1;
	seen.failure = f.status != -1 ? f.text : NULL;
	if (reply != NULL)
		seen.reply = reply_count(reply) > 0 ? reply_word(reply)
						    : reply_text(reply);
	seen.ms = step->ms == ANY_TIME
		      ? ANY_TIME
		      : (int)((clock_now - began) / DEADLINE_MS);
	seen.closed = !session_is_open(s);
	seen.server = step->server != NULL ? session_endpoint(s) : NULL;
	seen.requests = server_requests(step->at != 0 ? step->at : ANY_SERVER);
	if (step->requests == NULL)
		seen.requests = NULL;
	client_describe(&actual, &seen, number);
	client_describe(&expected, step, number);
	assert_string_equal(text_string(&actual), text_string(&expected));
	text_free(&actual);
	text_free(&expected);
	reply_free(reply);
}
#define STEP(s, ...) \
	client_check(s, &(const struct step){ __VA_ARGS__ }, __LINE__)

/* Define the test NAME, which takes each step of TABLE on a new session. */
#define TABLE_TEST(name, table)                                                \
	TEST(name)                                                             \
	{                                                                      \
		for (size_t i = 0; i < COUNT(table); i++)                      \
			client_check(                                          \
			    client_open((table)[i].url, &(table)[i].settings), \
			    &(table)[i], (int)i);                              \
	}

static inline int
client_count_descriptors(void)
{
	int count = 0;

	for (int fd = 0; fd < 128; fd++)
		count += fcntl(fd, F_GETFD) != -1;
	return count;
}

static inline int
client_set_up(void **state)
{
	(void)state;
	server_reset();
	reply_leaks = 0;
	client.descriptors = client_count_descriptors();
	return 0;
}

static inline int
client_tear_down(void **state)
{
	(void)state;
	client_close();
	server_reset();
	return reply_leaks != 0 ||
	       client_count_descriptors() != client.descriptors;
}

#endif
