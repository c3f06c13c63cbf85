/* SPDX-License-Identifier: MIT */
/*
 * Servers that answer by rules, in simulated time, and the log of what they
 * were sent.  fake_session.h connects the backends to them.
 *
 * Steps of use: fake_reset(); ON() for each rule; run the code under test;
 * assert_sent() or assert_commands().
 */
#ifndef FAKE_SERVER_H
#define FAKE_SERVER_H

#include <stdio.h>
#include <string.h>

#include "cmocka/test.h"

#include "base/error/failure.h"
#include "base/time/deadline.h"
#include "redis/session/session.h"
#include "redis/url/url.h"
#include "cmocka/clock.h"

/* The instant MS after the beginning of a test. */
#define AT(ms) ((STARTED_MS + (int64_t)(ms)) * DEADLINE_MS)
#define HANGS (-1) /* as a delay */
#define MESSAGE_SIZE 2048

/* The oldest matching rule with "times" left applies, or else the newest. */
struct fake_rule {
	const char *request; /* how it begins */
	int server;	     /* from 1 on; 0: any */
	int times;	     /* 0: always */
	int64_t delay_ms;
	bool interrupts;   /* INTERRUPT_FD is readable from this request on */
	const char *reply; /* see fake_reply.h; or NULL */
	enum result result;
	const char *why; /* of a failure; NULL: "sN is down" */
	int status;	 /* of a failure; 0: STATUS_UNAVAILABLE */
};
#define ON(what, ...) \
	fake_on(&(struct fake_rule){ .request = (what), __VA_ARGS__ })

struct session {
	struct session_settings settings;
	char client_name[1024];
	struct session *root; /* that it shares with, or itself */
	bool freed, open, kept, answered, hung_up, holding, abandoned;
	int interrupt_fd;
	size_t cap;
	const char *route;
	int64_t ends_at; /* when the server closes the connection */
	/* The request under way: */
	bool pending;
	int steps;
	struct session_request request;
	struct fake_rule rule;
	int64_t reply_at;
	/* Its subscription: */
	char channel[1024];
	struct {
		char text[MESSAGE_SIZE];
		int64_t at;
	} messages[8];
	int message_count;
};

struct fake_request {
	struct session *session;
	struct session_request request; /* its words are gone */
	char text[MESSAGE_SIZE];	/* "key_renew(job) web1 30000 '' ''" */
	int64_t at;
};

struct fake {
	int64_t interrupt_at, event_at; /* see fake_session.h */
	int64_t hang_up_ms;		/* until a server has seen a hang-up */
	int64_t polled_at;
	int polls; /* at that instant */
	/* What all sessions report: */
	bool unsettled, sentinels, may_move, asking;
	unsigned server_id;
	int64_t promoted_at;
	/* Called for each request; it may change the rule. */
	void (*serve)(const struct session_request *, struct fake_rule *);
	struct url urls[8]; /* "s1", "s2", ... */
	struct session sessions[48];
	struct fake_rule rules[48];
	struct fake_request requests[512];
	char tokens[64][33];
	int session_count, rule_count, request_count, token_count;
	int checked; /* requests that assertions have seen */
} fake;

void fake_reset(int servers);
void fake_on(const struct fake_rule *rule);
/* Log the request Q of S, and return the rule for it. */
struct fake_rule fake_receive(
    struct session *s, const struct session_request *q);
/* Deliver TEXT to the subscribers of CHANNEL.  Returns their number. */
int fake_publish(const char *channel, const char *text, int64_t delay_ms);
int fake_subscribers(const char *channel);
/* The latest request that begins with PREFIX. */
const struct fake_request *fake_last(const char *prefix);
/* TEXT with "#1" for the first random token of the test, and so on. */
const char *fake_number_tokens(const char *text);
/* The requests since the last call of either, in full or by their names. */
const char *fake_sent(void);
const char *fake_commands(void);
void advance_to(int64_t ms);

/* "CLIENT ID; goodbye key_release(job) #1 0 '' ''" */
#define assert_sent(text) assert_string_equal(fake_sent(), text)
/* "key_acquire:123 goodbye:2", with the servers if there are several. */
#define assert_commands(text) assert_string_equal(fake_commands(), text)

void
fake_reset(int servers)
{
	memset(&fake, 0, sizeof(fake));
	clock_now = AT(0);
	fake.interrupt_at = fake.event_at = DEADLINE_NEVER;
	for (int i = 0; i < servers; i++) {
		snprintf(fake.urls[i].endpoint, sizeof(fake.urls[i].endpoint),
		    "s%d", i + 1);
		fake.urls[i].next = i + 1 < servers ? &fake.urls[i + 1] : NULL;
	}
	ON("", .reply = "OK");
	ON("SUBSCRIBE", .reply = NULL);
	ON("CLIENT ID", .reply = ":7");
	ON("BLPOP", .delay_ms = HANGS);
}

void
fake_on(const struct fake_rule *rule)
{
	assert_true(fake.rule_count < (int)COUNT(fake.rules));
	fake.rules[fake.rule_count++] = *rule;
}

static int
fake_server_of(const struct session *s)
{
	return (int)(s->settings.url - fake.urls) + 1;
}

static bool
fake_begins(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0;
}

static void
fake_describe(char text[static MESSAGE_SIZE], const struct session_request *q)
{
	FILE *out = fmemopen(text, MESSAGE_SIZE - 1, "w");

	assert_non_null(out);
	if (q->kind == SESSION_SUBSCRIBE)
		fputs("SUBSCRIBE ", out);
	if (q->script != NULL)
		fprintf(out, "%s(", q->script->name);
	for (size_t i = 0; i < q->argc; i++)
		fprintf(out, "%s%s%s", i > 0 ? " " : "",
		    q->argv[i][0] != '\0' ? q->argv[i] : "''",
		    i + 1 == q->nkeys ? ")" : "");
	fclose(out);
}

struct fake_rule
fake_receive(struct session *s, const struct session_request *q)
{
	struct fake_request *logged = &fake.requests[fake.request_count++];
	struct fake_rule rule = { .times = 0 };

	assert_true(fake.request_count < (int)COUNT(fake.requests));
	*logged = (struct fake_request){
		.session = s, .request = *q, .at = clock_now
	};
	fake_describe(logged->text, q);
	for (int i = 0; i < fake.rule_count && rule.times == 0; i++) {
		struct fake_rule *r = &fake.rules[i];

		if (r->times < 0 || !fake_begins(logged->text, r->request) ||
		    (r->server != 0 && r->server != fake_server_of(s)))
			continue;
		rule = *r;
		if (r->times > 0 && --r->times == 0)
			r->times = -1;
	}
	if (fake.serve != NULL)
		fake.serve(q, &rule);
	if (rule.interrupts)
		fake.interrupt_at = clock_now;
	return rule;
}

static bool
fake_listens(const struct session *s, const char *channel)
{
	return s->open && clock_now < s->ends_at &&
	       strcmp(s->channel, channel) == 0;
}

int
fake_subscribers(const char *channel)
{
	int count = 0;

	for (int i = 0; i < fake.session_count; i++)
		count += fake_listens(&fake.sessions[i], channel);
	return count;
}

int
fake_publish(const char *channel, const char *text, int64_t delay_ms)
{
	for (int i = 0; i < fake.session_count; i++) {
		struct session *s = &fake.sessions[i];

		if (!fake_listens(s, channel) ||
		    s->message_count == (int)COUNT(s->messages))
			continue;
		snprintf(s->messages[s->message_count].text, MESSAGE_SIZE, "%s",
		    text);
		s->messages[s->message_count++].at =
		    deadline_after_ms(delay_ms);
	}
	return fake_subscribers(channel);
}

const struct fake_request *
fake_last(const char *prefix)
{
	int i = fake.request_count - 1;

	while (i > 0 && !fake_begins(fake.requests[i].text, prefix))
		i--;
	assert_true(i >= 0 && fake_begins(fake.requests[i].text, prefix));
	return &fake.requests[i];
}

const char *
fake_number_tokens(const char *text)
{
	static char result[8192];
	char *to = result;

	while (*text != '\0') {
		int n = 0;

		if (strspn(text, "0123456789abcdef") != 32) {
			*to++ = *text++;
			continue;
		}
		while (n < fake.token_count &&
		       memcmp(fake.tokens[n], text, 32) != 0)
			n++;
		assert_true(n < (int)COUNT(fake.tokens));
		fake.token_count += n == fake.token_count;
		memcpy(fake.tokens[n], text, 32);
		to += snprintf(to, 16, "#%d", n + 1);
		text += 32;
	}
	*to = '\0';
	return result;
}

const char *
fake_sent(void)
{
	char all[8192] = "";
	FILE *out = fmemopen(all, sizeof(all) - 1, "w");

	assert_non_null(out);
	for (const char *gap = ""; fake.checked < fake.request_count;
	    gap = "; ") {
		const struct fake_request *r = &fake.requests[fake.checked++];

		fprintf(out, "%s%s%s", gap,
		    r->request.kind == SESSION_GOODBYE ? "goodbye "
		    : r->request.kind == SESSION_UNDO  ? "undo "
						       : "",
		    r->text);
	}
	fclose(out);
	return fake_number_tokens(all);
}

const char *
fake_commands(void)
{
	static char all[8192];
	char last[32] = "", name[32];
	FILE *out = fmemopen(memset(all, 0, sizeof(all)), sizeof(all) - 1, "w");
	bool several = fake.urls[0].next != NULL;

	assert_non_null(out);
	while (fake.checked < fake.request_count) {
		const struct fake_request *r = &fake.requests[fake.checked++];
		const char *text =
		    r->request.kind == SESSION_GOODBYE ? "goodbye" : r->text;

		snprintf(
		    name, sizeof(name), "%.*s", (int)strcspn(text, " ("), text);
		if (!several || strcmp(name, last) != 0)
			fprintf(out, "%s%s%s", last[0] != '\0' ? " " : "", name,
			    several ? ":" : "");
		if (several)
			fprintf(out, "%d", fake_server_of(r->session));
		memcpy(last, name, sizeof(last));
	}
	fclose(out);
	return all;
}

void
advance_to(int64_t ms)
{
	assert_true(AT(ms) >= clock_now);
	clock_now = AT(ms);
}

#endif
