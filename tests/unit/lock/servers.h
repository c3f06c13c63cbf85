/* SPDX-License-Identifier: MIT */
/*
 * The servers "s1", "s2", ... of cmocka/server.h, at the ports 1, 2, ..., as
 * all tests of locks have them.  Their log omits connections and greetings.
 */
#ifndef SERVERS_H
#define SERVERS_H

#include <stdio.h>

#include "cmocka/reply_leaks.h"
#include "cmocka/server.h"

#include "redis/session/session_inner.h"
#include "redis/url/url.h"

/* The instant MS after the beginning of a test. */
#define AT(ms) ((STARTED_MS + (int64_t)(ms)) * DEADLINE_MS)
#define IO_MS 2000

/* Replies, and the failures that come of them. */
#define ASK_S1 "-ASK 1 127.0.0.1:1"
#define DENIED "-DENIED no"
#define S1_DENIED "'s1' refused: DENIED no"
#define S1_SLOW "no reply from 's1' within 2s"
#define S1_CLOSED "'s1' closed the connection"

static struct url urls[8];
static struct session_settings settings; /* for the next lock or operator */

/* Start afresh with COUNT servers.  Everything must have been closed. */
void servers_reset(int count);
/* Whether no connection is open, and no session or reply is left. */
bool servers_are_unused(void);
/* Make s1 refuse the login of new connections, but execute their requests. */
void servers_refuse_login(void);
/* Open the connection of S, unnoticed by the log. */
void servers_connect(struct session *s);
/* Close LINK from the server's side, in DELAY_MS. */
void servers_close(struct link *link, int delay_ms);
void advance_to(int64_t ms);

void
servers_reset(int count)
{
	server_reset();
	memset(urls, 0, sizeof(urls));
	for (int i = 0; i < count; i++) {
		strcpy(urls[i].host, "127.0.0.1");
		urls[i].port[0] = urls[i].endpoint[1] = (char)('1' + i);
		urls[i].endpoint[0] = 's';
		urls[i].next = i + 1 < count ? &urls[i + 1] : nullptr;
	}
	settings = (struct session_settings){ .url = urls,
		.client_name = "netflock",
		.connect_ns = 5000 * DEADLINE_MS,
		.attempt_ns = IO_MS * DEADLINE_MS };
	RULES({ .to = CONNECT, .quiet = true },
	    { .to = "CLIENT SETNAME", .reply = "+OK", .quiet = true },
	    { .to = "HELLO", .reply = "[mode standalone]", .quiet = true },
	    { .to = "ECHO", .reply = "+OK", .quiet = true },
	    /* The probe of a request that yields after a restart. */
	    { .to = "EVAL ...", .reply = "1", .quiet = true });
}

bool
servers_are_unused(void)
{
	server.serving = false; /* a rule may have failed the test */
	server.otherwise = (struct rule){};
	server.rule_count = 0;
	bool unused = server_connections(ANY_SERVER) == 0 && reply_leaks == 0;

	reply_leaks = 0;
	return unused;
}

void
servers_refuse_login(void)
{
	urls[0].login.password = "secret";
	ON("AUTH", DENIED, .quiet = true);
}

void
servers_connect(struct session *s)
{
	const struct session_request echo = { .argc = 1,
		.argv = (const char *const[]){ "ECHO" },
		.deadline = DEADLINE_NEVER };

	assert_int_equal(session_call(s, &echo, nullptr, nullptr), RESULT_OK);
}

void
servers_close(struct link *link, int delay_ms)
{
	server_push_to(
	    link, (struct rule){ .closes = true, .delay_ms = delay_ms });
}

void
advance_to(int64_t ms)
{
	server_pass(ms - elapsed_ms());
}

#endif
