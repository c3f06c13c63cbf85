/* SPDX-License-Identifier: MIT */
/* A part of server.h: what the servers do with requests, and without any. */
#include "cmocka/server.h"

#ifndef TESTS_SERVER_RULES_H
#define TESTS_SERVER_RULES_H

void
server_add(const struct rule *rules)
{
	size_t count = 0;

	while (rules[count].to != nullptr)
		count++;
	assert(server.rule_count + count <= COUNT(server.rules));
	while (count > 0)
		server.rules[server.rule_count++] = rules[--count];
}

static struct rule
rules_find(int port, const char *line)
{
	for (size_t i = server.rule_count; i-- > 0;) {
		struct rule rule = server.rules[i];

		if (rule.to == nullptr || !log_begins(line, rule.to) ||
		    (rule.port != 0 && rule.port != port))
			continue;
		if (rule.once)
			server.rules[i].to = nullptr;
		return rule;
	}
	return strcmp(line, CONNECT) != 0 ? server.otherwise : (struct rule){};
}

/* The rule for REQUEST.  The caller carries out its reply or its error. */
static struct rule
rules_apply(struct request *request)
{
	struct rule rule = rules_find(request->port,
	    request->link != nullptr ? request->line.data : CONNECT);

	if (rule.serve != nullptr)
		rule.serve(request, &rule);
	if (rule.interrupts)
		server.interrupt_at = clock_now;
	request->quiet = rule.quiet;
	request->words = nullptr;
	return rule;
}

/* Answer the next request of LINK.  Returns false if none is complete. */
static bool
rules_answer(struct link *link)
{
	struct redisReader *reader = nullptr;
	struct reply_scan scan = {};

	if (link->closing || reply_scan(&scan, link->in.data, link->in.len,
				 1 << 24) != REPLY_WHOLE)
		return false;
	struct reply *words = reply_parse(&reader, link->in.data, scan.at);

	reply_forget(&reader);
	text_remove(&link->in, 0, scan.at);
	struct request *request = log_add(link->port, link, words);
	struct rule rule = rules_apply(request);

	if (rule.reply != nullptr && strcmp(rule.reply, SUBSCRIBED) == 0)
		text_format(
		    &link->channels, "%s ", strchr(request->line.data, ' '));
	link_follow(link, rule);
	reply_free(words);
	return true;
}

static void
rules_serve_link(struct link *link)
{
	if (link->connecting && clock_now < link->connected_at) {
		if (link_is_deserted(link))
			link_close(link);
		return;
	}
	bool has_ended = !link_read(link);

	while (rules_answer(link))
		;
	if (has_ended && (server.hang_up_ms == 0 || link_is_deserted(link)))
		link_close(link);
	else if (has_ended && !link->closing)
		link_follow(link, (struct rule){ .closes = true,
				      .delay_ms = server.hang_up_ms });
}

/*
 * The order of requests that are waiting at the same time.  Subscribers go
 * first, so that no request finds one that has left before it.
 */
static int
rules_compare_links(const void *left, const void *right)
{
	const struct link *a = *(struct link *const *)left;
	const struct link *b = *(struct link *const *)right;

	if ((a->channels.len > 0) != (b->channels.len > 0))
		return a->channels.len > 0 ? -1 : 1;
	return a->port != b->port ? a->port - b->port : (int)(a - b);
}

/* Let all servers work, and return when the next one has something to do. */
static int64_t
rules_serve(void)
{
	struct link *open[COUNT(server.links)];
	int64_t next = DEADLINE_NEVER;
	size_t count = 0;

	if (server.serving)
		return next;
	server.serving = true;
	for (size_t i = 0; i < server.link_count; i++)
		if (server.links[i].fd != -1)
			open[count++] = &server.links[i];
	qsort(open, count, sizeof(struct link *), rules_compare_links);
	for (size_t i = 0; i < count; i++)
		rules_serve_link(open[i]);
	for (size_t i = 0; i < count; i++) {
		if (open[i]->fd != -1)
			next = deadline_min(next, link_flush(open[i]));
		if (open[i]->fd != -1 && open[i]->connected_at > clock_now)
			next = deadline_min(next, open[i]->connected_at);
	}
	server.serving = false;
	return next;
}

void
server_pass(int64_t ms)
{
	assert_true(ms >= 0);
	(void)rules_serve();
	clock_now += ms * DEADLINE_MS;
	if (ms > 0)
		(void)rules_serve();
}

void
server_push_to(struct link *link, struct rule rule)
{
	assert_int_not_equal(link->fd, -1);
	link_follow(link, rule);
	server_pass(0);
}

void
server_push(struct rule rule)
{
	for (size_t i = 0; i < server.link_count; i++)
		if (server.links[i].fd != -1 &&
		    (rule.port == 0 || rule.port == server.links[i].port))
			link_follow(&server.links[i], rule);
	server_pass(0);
}

int
server_publish(const char *channel, const char *message, int delay_ms)
{
	int count = server_subscribers(channel);
	struct text bytes = {};

	text_format(&bytes, "!*3\r\n+message\r\n+%s\r\n$%zu\r\n%s\r\n", channel,
	    strlen(message), message);
	for (size_t i = 0; i < server.link_count; i++)
		if (server_is_subscriber(&server.links[i], channel))
			link_follow(&server.links[i],
			    (struct rule){
				.reply = bytes.data, .delay_ms = delay_ms });
	text_free(&bytes);
	server_pass(0);
	return count;
}

int
server_subscribers(const char *channel)
{
	int count = 0;

	server_pass(0);
	for (size_t i = 0; i < server.link_count; i++)
		count += server_is_subscriber(&server.links[i], channel);
	return count;
}

int
server_connections(int port)
{
	int count = 0;

	server_pass(0);
	for (size_t i = 0; i < server.link_count; i++)
		count += server.links[i].fd != -1 &&
			 (port == ANY_SERVER || port == server.links[i].port);
	return count;
}

void
server_reset(void)
{
	while (server.link_count > 0)
		link_close(&server.links[--server.link_count]);
	while (server.log_count > 0)
		text_free(&server.log[--server.log_count].line);
	server.rule_count = server.reported = 0;
	server.polls = server.hang_up_ms = 0;
	server.otherwise = (struct rule){ .reply = "+OK" };
	server.serving = false;
	server.interrupt_at = server.event_at = DEADLINE_NEVER;
	set_elapsed_ms(0);
}

#endif
