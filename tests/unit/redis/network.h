/* SPDX-License-Identifier: MIT */
/*
 * Simulated servers.  This file replaces connect(2) and getaddrinfo(3): a
 * connection is a socket pair, and the servers run while the client waits in
 * simulated time.  So no packet leaves the process, and durations are exact.
 *
 * A server is named by its port, or 0 for a unix socket.  It answers by the
 * first rule that matches, or else with +OK.  Replies are written as:
 *
 *     +OK   -ERR text   :1     that line
 *     $text                    a bulk string
 *     [word :1 '' [word]]      an array of bulk strings, integers and arrays
 *     !bytes                   exactly these bytes
 */
#ifndef NETWORK_H
#define NETWORK_H

#include <arpa/inet.h>
#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "cmocka/test.h"

#include "base/text/text.h"
#include "base/time/deadline.h"
#include "redis/session/reply.h"
#include "cmocka/wait.h"

#define ANY_SERVER (-1)
#define CONNECT "<connect>"	     /* as the request of a rule */
#define FOR_EVER 1000000000	     /* as a delay */
#define THREE_ADDRESSES "three.test" /* a host name */

struct rule {
	int port;	   /* 0: any server */
	const char *to;	   /* how the request begins; NULL ends a list */
	const char *reply; /* NULL: none */
	int error;	   /* of CONNECT */
	int delay_ms;
	bool once;
	bool closes; /* after the reply */
};

struct link {
	int fd, client_fd; /* FD is -1 after either side has closed */
	int port;
	bool connecting, closing;
	int64_t due; /* of OUT, or of the connection */
	struct text in, out;
};

static struct {
	int polls;
	struct rule rules[64]; /* the last one goes first */
	struct link links[256];
	struct {
		int port;
		struct text text;
	} log[2048];
	size_t rule_count, link_count, log_count;
} network;

/* Add RULES in front of the earlier ones. */
static inline void
network_add(const struct rule *rules)
{
	size_t count = 0;

	while (rules[count].to != NULL)
		count++;
	assert_true(network.rule_count + count <= COUNT(network.rules));
	while (count > 0)
		network.rules[network.rule_count++] = rules[--count];
}
#define RULES(...) \
	network_add((const struct rule[]){ __VA_ARGS__, { .to = NULL } })

/* Log the REQUEST, and return the rule for it. */
static inline struct rule
network_match(int port, const char *request)
{
	assert_true(network.log_count < COUNT(network.log));
	network.log[network.log_count].port = port;
	if (strcmp(request, CONNECT) == 0)
		text_format(
		    &network.log[network.log_count++].text, "<%d>", port);
	else
		text_put(&network.log[network.log_count++].text, request);
	for (size_t i = network.rule_count; i-- > 0;) {
		struct rule rule = network.rules[i];

		if (rule.to == NULL || (rule.port != 0 && rule.port != port) ||
		    strncmp(request, rule.to, strlen(rule.to)) != 0)
			continue;
		if (rule.once)
			network.rules[i].to = NULL;
		return rule;
	}
	return (struct rule){ .reply = "+OK" };
}

/* Encode the array or the element at AT, and return what follows it. */
static inline const char *
network_encode_value(struct text *out, const char *at)
{
	int len = (int)strcspn(at, " ]"), count = 0;
	struct text items = { 0 };

	if (*at == ':')
		text_format(out, "%.*s\r\n", len, at);
	else if (*at == '\'')
		text_put(out, "$0\r\n\r\n");
	else if (*at != '[')
		text_format(out, "$%d\r\n%.*s\r\n", len, len, at);
	if (*at != '[')
		return at + len;
	for (at++; *(at += strspn(at, " ")) != ']'; count++)
		at = network_encode_value(&items, at);
	text_format(out, "*%d\r\n%s", count, text_string(&items));
	text_free(&items);
	return at + 1;
}

static inline void
network_encode(struct text *out, const char *reply)
{
	if (*reply == '[')
		(void)network_encode_value(out, reply);
	else if (*reply == '$')
		text_format(
		    out, "$%zu\r\n%s\r\n", strlen(reply + 1), reply + 1);
	else if (*reply == '!')
		text_put(out, reply + 1);
	else
		text_format(out, "%s\r\n", reply);
}

/* A delay also holds back the other replies that have not been sent. */
static inline void
network_reply(struct link *link, struct rule rule)
{
	if (rule.delay_ms > 0)
		link->due = clock_now + rule.delay_ms * DEADLINE_MS;
	if (rule.reply != NULL)
		network_encode(&link->out, rule.reply);
	link->closing = rule.closes;
}

/* Answer the next request, if it is complete.  Long words are written "...". */
static inline bool
network_answer(struct link *link)
{
	struct redisReader *reader = NULL;
	struct reply_scan scan = { 0 };
	struct text line = { 0 };
	struct reply *words;

	if (link->closing || reply_scan(&scan, link->in.data, link->in.len,
				 1 << 24) != REPLY_WHOLE)
		return false;
	words = reply_parse(&reader, link->in.data, scan.at);
	for (size_t i = 0; i < reply_count(words); i++) {
		const struct reply *word = reply_at(words, i);

		text_format(&line, "%s%s", i > 0 ? " " : "",
		    reply_length(word) > 40 ? "..." : reply_text(word));
	}
	network_reply(link, network_match(link->port, text_string(&line)));
	text_remove(&link->in, 0, scan.at);
	text_free(&line);
	reply_free(words);
	reply_forget(&reader);
	return true;
}

static inline void
network_close(struct link *link)
{
	if (link->fd != -1)
		(void)close(link->fd);
	link->fd = -1;
	text_free(&link->in);
	text_free(&link->out);
}

static inline void
network_serve_link(struct link *link)
{
	struct pollfd end = { .fd = link->fd, .events = POLLIN };
	char bytes[16384];
	ssize_t n;

	if (link->connecting && clock_now < link->due) {
		(void)wait_really(&end, 1, 0);
		if ((end.revents & POLLHUP) != 0)
			network_close(link);
		return;
	}
	while ((n = read(link->fd, bytes, sizeof(bytes))) > 0)
		if (!link->connecting)
			text_add(&link->in, bytes, (size_t)n);
	if (n == -1 && errno != EAGAIN)
		n = 0;
	while (network_answer(link))
		;
	if (clock_now >= link->due && link->out.len > 0) {
		(void)send(
		    link->fd, link->out.data, link->out.len, MSG_NOSIGNAL);
		text_empty(&link->out);
	}
	if (n == 0 || (link->closing && clock_now >= link->due))
		network_close(link);
}

/* Let all servers work, and return when the next one has something to do. */
static inline int64_t
network_serve(void)
{
	int64_t next = DEADLINE_NEVER;

	for (size_t i = 0; i < network.link_count; i++) {
		struct link *link = &network.links[i];

		if (link->fd != -1)
			network_serve_link(link);
		if (link->fd != -1 && link->due > clock_now)
			next = deadline_min(next, link->due);
	}
	return next;
}

/* The server of the RULE follows it on all connections, without a request. */
static inline void
network_push(struct rule rule)
{
	for (size_t i = 0; i < network.link_count; i++)
		if (network.links[i].fd != -1 &&
		    (rule.port == 0 || rule.port == network.links[i].port))
			network_reply(&network.links[i], rule);
	(void)network_serve();
}

/* How many connections to PORT are open, or being opened. */
static inline int
network_connections(int port)
{
	int count = 0;

	(void)network_serve();
	for (size_t i = 0; i < network.link_count; i++)
		count += network.links[i].fd != -1 &&
			 (port == ANY_SERVER || port == network.links[i].port);
	return count;
}

/* What PORT has received since the last call for any: "<7001>, PING". */
static inline const char *
network_requests(int port)
{
	static struct text all;

	(void)network_serve();
	text_empty(&all);
	for (size_t i = 0; i < network.log_count; i++) {
		if (port == ANY_SERVER || port == network.log[i].port)
			text_format(&all, "%s%s", all.len > 0 ? ", " : "",
			    text_string(&network.log[i].text));
		text_free(&network.log[i].text);
	}
	network.log_count = 0;
	return text_string(&all);
}

static inline void
network_reset(void)
{
	(void)network_requests(ANY_SERVER);
	while (network.link_count > 0)
		network_close(&network.links[--network.link_count]);
	network.rule_count = 0;
	network.polls = 0;
	set_elapsed_ms(0);
	clock_booted_ms = 0;
}

/* Replace FD by a connection to PORT. */
static inline struct link *
network_accept(int fd, int port)
{
	struct link *link = &network.links[network.link_count++];
	int ends[2];

	assert_true(network.link_count < COUNT(network.links));
	assert_int_equal(
	    socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends), 0);
	assert_int_equal(dup2(ends[0], fd), fd);
	(void)close(ends[0]);
	*link = (struct link){ .fd = ends[1], .client_fd = fd, .port = port };
	return link;
}

/* The connection that FD is waiting for, or NULL. */
static inline struct link *
network_find_connecting(int fd)
{
	for (size_t i = 0; i < network.link_count; i++) {
		struct link *link = &network.links[i];

		if (link->fd != -1 && link->connecting)
			network_serve_link(link);
		if (link->fd != -1 && link->connecting && link->client_fd == fd)
			return link;
	}
	return NULL;
}

/* Only IPv4 addresses in digits are resolved, and THREE_ADDRESSES. */
int
getaddrinfo(const char *restrict host, const char *restrict port,
    const struct addrinfo *restrict hints, struct addrinfo **restrict found)
{
	static const char *const three[] = { "192.0.2.1", "192.0.2.2",
		"192.0.2.3" };
	static struct sockaddr_in in[COUNT(three)];
	static struct addrinfo list[COUNT(three)];
	size_t count = strcmp(host, THREE_ADDRESSES) == 0 ? COUNT(three) : 1;

	(void)hints;
	*found = list;
	for (size_t i = 0; i < count; i++) {
		in[i] = (struct sockaddr_in){ .sin_family = AF_INET,
			.sin_port = htons((uint16_t)strtol(port, NULL, 10)) };
		list[i] = (struct addrinfo){ .ai_addrlen = sizeof(in[i]),
			.ai_addr = (struct sockaddr *)&in[i],
			.ai_next = i + 1 < count ? &list[i + 1] : NULL };
		if (inet_pton(AF_INET, count > 1 ? three[i] : host,
			&in[i].sin_addr) != 1)
			return EAI_FAIL;
	}
	return 0;
}

void
freeaddrinfo(struct addrinfo *found)
{
	(void)found;
}

/* While it is in progress, the socket is kept full, so it is not writable. */
int
connect(int fd, const struct sockaddr *address, socklen_t len)
{
	static const char filler[16384];
	struct link *link = network_find_connecting(fd);
	struct sockaddr_in in = { 0 };
	struct rule rule;

	if (link != NULL) {
		link->connecting = clock_now < link->due;
		errno = EALREADY;
		return link->connecting ? -1 : 0;
	}
	if (address->sa_family != AF_UNIX && len >= sizeof(in))
		memcpy(&in, address, sizeof(in));
	rule = network_match(ntohs(in.sin_port), CONNECT);
	if (rule.error != 0) {
		errno = rule.error;
		return -1;
	}
	link = network_accept(fd, ntohs(in.sin_port));
	if (rule.delay_ms == 0)
		return 0;
	link->connecting = true;
	link->due = clock_now + rule.delay_ms * DEADLINE_MS;
	while (write(fd, filler, sizeof(filler)) > 0)
		;
	errno = EINPROGRESS;
	return -1;
}

int
wait_check(struct wait *w)
{
	assert_true(w->timeout_ms >= 0);
	if (++network.polls > 5000)
		fail_msg("the client polls without waiting");
	w->next_event = network_serve();
	return wait_really(w->fds, w->count, 0);
}

static inline void
network_pass(int ms)
{
	clock_now += ms * DEADLINE_MS;
	(void)network_serve();
}

#endif
