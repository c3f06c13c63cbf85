/* SPDX-License-Identifier: MIT */
/*
 * Fake Redis servers that answer by rules, in simulated time.
 *
 *	server_reset();
 *	ON("key_acquire", "[busy 500 web1]", .delay_ms = 30);
 *	... call the code, with a URL such as redis://127.0.0.1:7001 ...
 *	assert_string_equal(server_requests(ANY_SERVER),
 *	    "<7001>, key_acquire(job) web2 30000 1 ''");
 *	assert_int_equal(elapsed_ms(), 30);
 *
 * The servers stand behind connect(2), so the real session runs.  A connection
 * is a socket pair, and no packet leaves the process.  There is a server at
 * every port; that of a unix socket has the port 0.  They work while the client
 * waits in poll(2), and in each function below.  The clock (clock.h) advances
 * only when all wait, so durations are exact and take no time.
 *
 * Rules and the log write a request as one line of words:
 *
 *	SET key ''           an empty word; "|" stands for NUL
 *	renew(k l) a b       EVALSHA of a script of netflock, with two keys
 *	EVAL renew(k l) a b  the same, sent with its source
 *	EVAL ... 1 k         another source of netflock, or a word of over 4 KiB
 *	<7001>               a connection, in the log; a rule says CONNECT
 *
 * Replies are written as notation.h says.  A program includes this file once.
 */
#ifndef TESTS_SERVER_H
#define TESTS_SERVER_H

#include <assert.h>

#include "cmocka/notation.h"
#include "cmocka/wait.h"

#define ANY_SERVER (-1)	    /* as a port */
#define CONNECT "<connect>" /* as the request of a rule */
#define SUBSCRIBED                                                  \
	"[subscribe c 1]"   /* as a reply: it subscribes the client \
			     */
#define FOR_EVER 1000000000 /* as a delay */
/* The only host name that is resolved: to 192.0.2.1, 192.0.2.2, 192.0.2.3. */
#define THREE_ADDRESSES "three.test"
/* These poll as readable from server.interrupt_at and server.event_at on. */
#define INTERRUPT_FD 998
#define EVENT_FD 999

struct request;

/*
 * What a server does with a request.  The latest rule that matches applies.
 * Without one, a connection is accepted and a request gets server.otherwise.
 */
struct rule {
	const char *to;	   /* how the request begins; null ends a list */
	const char *reply; /* null: none, so the client times out */
	int port;	   /* 0: any server */
	int delay_ms;	   /* later replies on the connection wait behind it */
	int error;	   /* the errno of a CONNECT */
	bool once;
	bool closes;	 /* the connection, after the delay and the reply */
	bool interrupts; /* INTERRUPT_FD is readable from this request on */
	bool quiet;	 /* server_requests() omits the request */
	/* Called for each request that matches.  It may change its RULE. */
	void (*serve)(const struct request *request, struct rule *rule);
};

/* The server's end of a connection. */
struct link {
	int fd; /* -1 after either side has closed */
	int client_fd, port;
	struct text channels; /* that it has subscribed to: " a b " */
	/* The rest belongs to server/link.h. */
	bool connecting; /* until connected_at */
	bool closing;	 /* after the delayed bytes */
	int64_t connected_at;
	struct text in, out;
	struct {
		int64_t due;
		struct text bytes;
	} delayed[8];
	size_t delayed_count;
};

/* An entry of the log. */
struct request {
	struct text line;
	const struct reply *words; /* only during rule.serve */
	struct link *link;	   /* null for a connection */
	int port;
	int64_t at;
	bool quiet;
};

static struct {
	/* A test may set these after server_reset(): */
	int64_t interrupt_at, event_at;
	struct rule otherwise; /* at first, it replies +OK */
	int hang_up_ms; /* until a server reacts to a client's shutdown(2) */
	/* It may read these: */
	struct link links[256]; /* in the order of their connections */
	struct request log[2048];
	size_t link_count, log_count;
	size_t reported; /* server_requests() continues at this entry */

	struct rule rules[64];
	size_t rule_count;
	int polls;
	bool serving; /* so that a rule.serve may call the functions below */
} server;

/* Close all connections, forget the rules and the log, and reset the clock. */
void server_reset(void);
/* Add a list of RULES.  Among themselves, the first one that matches applies.
 */
void server_add(const struct rule *rules);
#define RULES(...) \
	server_add((const struct rule[]){ __VA_ARGS__, { .to = nullptr } })
/* The same for one rule: ON(request, reply, other members...). */
#define ON(...) RULES({ .to = __VA_ARGS__ })

/* Advance the clock by MS, which may be 0, and let the servers work. */
void server_pass(int64_t ms);
/* Follow RULE without a request, on LINK or on all connections to its port. */
void server_push_to(struct link *link, struct rule rule);
void server_push(struct rule rule);
/* Send MESSAGE to the subscribers of CHANNEL, and return their number. */
int server_publish(const char *channel, const char *message, int delay_ms);

/* What PORT has received since the last call for any port: "<7001>, PING". */
const char *server_requests(int port);
/* The latest request that begins with PREFIX.  There must be one. */
const struct request *server_last(const char *prefix);
/* How many connections are open or being opened. */
int server_connections(int port);
int server_subscribers(const char *channel);
bool server_is_subscriber(const struct link *link, const char *channel);

/* Each of these uses the ones before it. */
#include "cmocka/server/link.h"
#include "cmocka/server/log.h"
#include "cmocka/server/rules.h"
#include "cmocka/server/sockets.h"

#endif
