/* SPDX-License-Identifier: MIT */
/*
 * A server that expects certain requests, in their order, and no others.
 *
 * Steps of use: exchanges_reset(); EXCHANGE() for each request that is to be
 * sent; call the code; assert_all_sent().
 *
 * A request is written as cmocka/server.h says, with TAIL for a tail and ID for
 * a random id.  What the code has told its session is written around that:
 * "NUMBER KIND: REQUEST +FLAG".  A plain call has no KIND, and the first
 * session no NUMBER.
 */
#ifndef EXCHANGES_H
#define EXCHANGES_H

#include "lock/servers.h"
#include "rows.h"

#define MS DEADLINE_MS
#define MOVING "-TRYAGAIN later"
#define S1_MOVING "RETRY 's1' says: TRYAGAIN later"

static struct {
	struct session *sessions[3]; /* the test fills these in */
	char tail[512];		     /* the last one sent */
	int64_t timeout_ms;	     /* that the last request had */
	struct rule expected[1024];
	size_t count, sent;
} exchanges;

static const char *const results[] = { [RESULT_OK] = "OK",
	[RESULT_PENDING] = "PENDING",
	[RESULT_RETRY] = "RETRY",
	[RESULT_BROKEN] = "BROKEN",
	[RESULT_TIMEOUT] = "TIMEOUT",
	[RESULT_REFUSED] = "REFUSED",
	[RESULT_FAILED] = "FAILED",
	[RESULT_INTERRUPTED] = "INTERRUPTED",
	[RESULT_GRANTED] = "GRANTED",
	[RESULT_WAITING] = "WAITING",
	[RESULT_BUSY] = "BUSY",
	[RESULT_CROWDED] = "CROWDED",
	[RESULT_SENT_HOME] = "SENT_HOME",
	[RESULT_NEEDLESS] = "NEEDLESS",
	[RESULT_LOST] = "LOST" };

void exchanges_reset(void);
/* The next request must be rule.to as a whole, unless that is null. */
HELPER void exchange(struct rule rule);
#define EXCHANGE(...) exchange((struct rule){ .to = __VA_ARGS__ })
HELPER void assert_all_sent(void);

void
exchange(struct rule rule)
{
	assert(exchanges.count < COUNT(exchanges.expected));
	exchanges.expected[exchanges.count++] = rule;
}

void
assert_all_sent(void)
{
	size_t sent;

	server_pass(0);
	sent = exchanges.sent;
	exchanges.sent = 0;
	if (sent < exchanges.count)
		fail_msg("not sent: %s", exchanges.expected[sent].to);
	exchanges.count = 0;
}

/* Append the line of REQUEST, with TAIL and ID. */
static void
abbreviate(struct text *out, const struct request *request)
{
	const char *line = request->line.data, *tail = nullptr;

	for (size_t i = 0; i < reply_count(request->words); i++) {
		const struct reply *word = reply_at(request->words, i);
		const char *text = reply_text(word);
		size_t len = reply_length(word);

		if (memmem(text, len, "\0ann\0web1\0", 10) == nullptr)
			continue;
		tail = strstr(line, text);
		snprintf(exchanges.tail, sizeof(exchanges.tail), "%.*s",
		    (int)len, tail);
	}
	while (*line != '\0') {
		if (line == tail) {
			text_put(out, "TAIL");
			line += strlen(exchanges.tail);
		} else if (strspn(line, "0123456789abcdef") == 32) {
			text_put(out, "ID");
			line += 32;
		} else {
			text_add(out, line++, 1);
		}
	}
}

static void
describe(struct text *out, const struct request *request)
{
	static const char *const kinds[] = { [SESSION_CALL] = "",
		[SESSION_ASK] = "ask: ",
		[SESSION_SUBSCRIBE] = "",
		[SESSION_UNDO] = "undo: ",
		[SESSION_GOODBYE] = "goodbye: " };
	const struct session *s = exchanges.sessions[0];

	for (size_t i = 1; i < COUNT(exchanges.sessions); i++) {
		if (exchanges.sessions[i] == nullptr ||
		    exchanges.sessions[i]->transport.fd !=
			request->link->client_fd)
			continue;
		s = exchanges.sessions[i];
		text_format(out, "%zu ", i);
	}
	text_put(out, kinds[s->request.kind]);
	abbreviate(out, request);
	text_format(out, "%s%s%s", s->request.lasting ? " +lasting" : "",
	    s->request.acquires ? " +acquires" : "",
	    s->settings.no_redirects ? " +here" : "");
	exchanges.timeout_ms = (s->request.deadline - clock_now) / MS;
}

static void
serve_next(const struct request *request, struct rule *rule)
{
	static struct text found;

	text_empty(&found);
	if (strcmp(request->line.data, "ASKING") == 0)
		text_put(&found, "ASKING");
	else
		describe(&found, request);
	if (exchanges.sent == exchanges.count)
		fail_msg("not expected: %s", found.data);
	*rule = exchanges.expected[exchanges.sent++];
	if (rule->to != nullptr)
		assert_string_equal(found.data, rule->to);
	else
		assert_string_not_equal(found.data, "ASKING");
}

void
exchanges_reset(void)
{
	servers_reset(1);
	exchanges.count = exchanges.sent = 0;
	server.otherwise = (struct rule){ .serve = serve_next };
	ON("EVAL release"); /* the second half of a goodbye */
}

#endif
