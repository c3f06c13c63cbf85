/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=backends sanitized limit=60 */
#include "lock/portalocker/portalocker.h"

#include <stdio.h>
#include <string.h>

#include "cmocka/test.h"

/* ------------------------------------------------------------------ */
/* Texts */

TEST(pings_of_all_versions_are_answered)
{
	static const char *const texts[] = {
		"{\"response_channel\": \"ch-0.123\", \"message\": \"ping\"}",
		"{\"message\": \"ping\", \"response_channel\": \"ch-0.123\"}",
		" {\"n\":1.5e3,\"response_channel\":\"ch-0.123\",\"x\":null}\n",
	};
	struct portalocker_ping ping;

	for (size_t i = 0; i < COUNT(texts); i++) {
		assert_true(portalocker_read_ping(texts[i], "ch", &ping));
		assert_string_equal(ping.response, "ch-0.123");
		assert_int_equal(ping.number, 0);
	}
}

TEST(our_own_pings_come_back_as_they_were)
{
	struct portalocker_ping ping = { .message = "reset",
		.response = "a\"b\\c-1", .number = 7, .id = "abc",
		.by = " by ann@web1 (\"why\")" }, read;
	struct text text = { 0 };

	portalocker_put_ping(&text, &ping);
	assert_true(portalocker_read_ping(text_string(&text), "a\"b\\c", &read));
	assert_int_equal(read.number, 7);
	assert_string_equal(read.message, ping.message);
	assert_string_equal(read.response, ping.response);
	assert_string_equal(read.id, ping.id);
	assert_string_equal(read.by, ping.by);
	text_free(&text);
}

TEST(what_is_no_ping_is_not_answered)
{
	static const char *const texts[] = { "", "hello", "[]", "{}", "{", "{\"",
		"1795198851.3015952", "{\"response_channel\": 123}",
		"{\"response_channel\": \"\"}", "{\"response_channel\": null}",
		/* Its answer would kill who has that lock. */
		"{\"response_channel\": \"ch\"}",
		"{\"response_channel\": \"other\"}",
		"{\"response_channel\": \"cx-1\"}",
		"{\"response_channel\": \"ch-1\"} x",
		"{\"response_channel\": \"ch-1\"", "{\"response_channel\" \"ch-1\"}",
		"{\"a\": {\"response_channel\": \"ch-1\"}}" };
	struct portalocker_ping ping;

	for (size_t i = 0; i < COUNT(texts); i++)
		assert_false(portalocker_read_ping(texts[i], "ch", &ping));
}

static struct portalocker_answer
answer(const char *text)
{
	struct portalocker_answer a;

	portalocker_read_answer(text, &a);
	return a;
}

TEST(our_own_answers_come_back_as_they_were)
{
	static const struct portalocker_answer rows[] = {
		{ .mode = PORTALOCKER_PENDING, .elected = true, .replace_ms = 0 },
		{ .mode = PORTALOCKER_EXCLUSIVE, .claims = true, .replace_ms = 4 },
		{ .mode = PORTALOCKER_SHARED, .revoked = true, .replace_ms = -1 },
		{ .mode = PORTALOCKER_SHARED, .script = true, .replace_ms = -1 },
	};
	const struct owner ann = { .user = "ann", .host = "web1", .pid = "42",
		.command = "backup", .reason = "nightly" };
	struct text text = { 0 };

	for (size_t i = 0; i < COUNT(rows); i++) {
		struct portalocker_answer a = rows[i], b;

		snprintf(a.id, sizeof(a.id), "m");
		a.owner = ann;
		a.held_ms = 1, a.lease_ms = 2, a.ttl_ms = 3;
		portalocker_put_answer(&text, &a);
		b = answer(text_string(&text));
		assert_true(b.known && !b.legacy && !b.guard && b.mode == a.mode);
		assert_true(b.elected == a.elected && b.claims == a.claims);
		assert_true(b.revoked == a.revoked && b.script == a.script);
		assert_true(b.held_ms == 1 && b.lease_ms == 2 && b.ttl_ms == 3);
		assert_int_equal(b.replace_ms, a.replace_ms);
		assert_int_equal(
		    strstr(text_string(&text), "elected") != NULL, a.elected);
		assert_int_equal(strstr(text_string(&text), "replace") != NULL,
		    a.replace_ms >= 0);
		assert_string_equal(b.owner.user, "ann");
		assert_string_equal(b.owner.host, "web1");
		assert_string_equal(b.owner.pid, "42");
		assert_string_equal(b.owner.command, "backup");
		assert_string_equal(b.owner.reason, "nightly");
	}
	text_free(&text);
}

TEST(an_answer_that_is_not_understood_yields_nothing)
{
	struct portalocker_answer a = answer("{\"holder_id\": \"1\", "
	    "\"elected\": true, \"claims\": true, \"user\": \"ann\"}");

	assert_false(a.elected || a.claims || a.known);
	assert_true(answer("{\"holder_id\": \"1\", \"mode\": \"shared\", "
	    "\"protocol\": 1} x").legacy);
	assert_string_equal(answer("{\"command\": \"a\\").owner.command, "");
}

TEST(what_is_not_understood_counts_as_somebody_who_has_it)
{
	static const char *const texts[] = { "1795198851.3015952", "", "{}", "[1]",
		"{\"holder_id\": \"1\", \"mode\": \"shared\", \"protocol\": 2}",
		"{\"holder_id\": \"1\", \"mode\": \"other\", \"protocol\": 1}",
		"{\"holder_id\": 1, \"mode\": \"shared\", \"protocol\": 1}",
		"{\"holder_id\": \"1\", \"mode\": 1, \"protocol\": 1}",
		"{\"holder_id\": \"1\", \"mode\": \"shared\", \"protocol\": \"1\"}" };

	for (size_t i = 0; i < COUNT(texts); i++) {
		struct portalocker_answer a = answer(texts[i]);

		assert_int_equal(a.mode, PORTALOCKER_EXCLUSIVE);
		assert_true(a.legacy);
		assert_false(a.claims);
	}
}

/* ------------------------------------------------------------------ */
/* Decisions */

/* "5 pending elected" ... as answers; OTHERS of them were asked for. */
static enum portalocker_advice
decide(const struct portalocker_stand *stand, int others, const char *const *who)
{
	struct portalocker_round round = { .others = others };
	char mode[16], text[200];

	for (; *who != NULL; who++) {
		int id = 0;

		assert_int_equal(sscanf(*who, "%d %15s", &id, mode), 2);
		snprintf(text, sizeof(text), "{\"holder_id\":\"%d\",\"mode\":"
		    "\"%s\",\"protocol\":1,\"elected\":%s,\"claims\":%s}", id,
		    mode, strstr(*who, "elected") ? "true" : "false",
		    strstr(*who, "claims") ? "true" : "false");
		struct portalocker_answer a = answer(
		    strcmp(mode, "legacy") == 0 ? "17.5" : text);
		portalocker_count(&round, stand, &a);
	}
	return portalocker_decide(&round, stand);
}

#define WHO(...) (const char *const[]){ __VA_ARGS__, NULL }
static const char *const nobody[] = { NULL };

TEST(who_wants_it_alone)
{
	const struct portalocker_stand out = { .id = "5" },
	    in = { .id = "5", .inside = true },
	    proven = { .id = "5", .inside = true, .proven = true };

	assert_int_equal(decide(&out, 0, nobody), PORTALOCKER_TAKE);
	assert_int_equal(decide(&in, 0, nobody), PORTALOCKER_TAKE);
	/* Somebody has it, whoever else answers. */
	assert_int_equal(decide(&out, 1, WHO("1 exclusive")), PORTALOCKER_WAIT);
	assert_int_equal(decide(&proven, 2, WHO("9 exclusive")), PORTALOCKER_WAIT);
	assert_int_equal(decide(&proven, 1, WHO("1 legacy")), PORTALOCKER_WAIT);
	/* A 4.2 that has it may still say that it was elected. */
	assert_int_equal(decide(&proven, 1, WHO("9 exclusive elected")),
	    PORTALOCKER_WAIT);
	/* Who does not answer may have it. */
	assert_int_equal(decide(&out, 1, nobody), PORTALOCKER_UNSURE);
	assert_int_equal(decide(&proven, 2, WHO("9 pending")), PORTALOCKER_UNSURE);
	/* Readers have it: wait inside, so that no more of them come. */
	assert_int_equal(decide(&out, 2, WHO("1 shared", "9 shared")),
	    PORTALOCKER_QUEUE);
	/* Those who come and go. */
	assert_int_equal(decide(&in, 1, WHO("9 pending")), PORTALOCKER_UNSURE);
	assert_int_equal(decide(&proven, 1, WHO("9 pending")), PORTALOCKER_TAKE);
	assert_int_equal(decide(&proven, 1, WHO("1 pending")), PORTALOCKER_TAKE);
}

TEST(of_those_who_want_it_the_lowest_goes_first)
{
	const struct portalocker_stand out = { .id = "5" },
	    in = { .id = "5", .inside = true, .proven = true };
	const char *const *low = WHO("1 exclusive elected claims"),
	    *const *high = WHO("9 exclusive elected claims");

	assert_int_equal(decide(&in, 1, low), PORTALOCKER_WAIT);
	assert_int_equal(decide(&in, 1, high), PORTALOCKER_UNSURE);
	/* Who is about to get it is not disturbed. */
	assert_int_equal(decide(&out, 1, high), PORTALOCKER_WAIT);
	assert_int_equal(decide(&out, 1, WHO("1 pending")), PORTALOCKER_WAIT);
	assert_int_equal(decide(&out, 1, WHO("9 pending")), PORTALOCKER_TAKE);
}

TEST(of_two_with_the_same_token_one_goes_first)
{
	const struct owner none = { .host = "" }, web1 = { .host = "web1" };
	const struct portalocker_stand first = { .id = "5", .owner = &none,
		.inside = true, .proven = true }, second = { .id = "5",
		.owner = &web1, .inside = true, .proven = true };
	const char *const *same = WHO("5 exclusive elected claims");

	assert_int_equal(decide(&first, 1, same), PORTALOCKER_UNSURE);
	assert_int_equal(decide(&second, 1, same), PORTALOCKER_WAIT);
}

TEST(the_pid_decides_between_two_with_one_token_on_one_host)
{
	const struct owner us = { .host = "web1", .pid = "5" };
	const struct portalocker_stand in = { .id = "m", .owner = &us,
		.inside = true };
	struct portalocker_answer a = { .id = "m", .mode = PORTALOCKER_PENDING,
		.elected = true, .owner = { .host = "web1", .pid = "4" } };
	struct portalocker_round round = { .others = 3 };

	for (; a.owner.pid[0] <= '6'; a.owner.pid[0]++) {
		portalocker_count(&round, &in, &a);
		assert_int_equal(round.ahead, 1);
	}
}

TEST(the_first_holder_that_says_who_it_is_is_named)
{
	const struct owner us = { .host = "" };
	const struct portalocker_stand out = { .id = "b", .owner = &us };
	const struct portalocker_answer answers[] = { { .id = "a" },
		{ .id = "b", .known = true }, { .id = "c", .known = true } };
	struct portalocker_round round = { .others = 3 };

	for (size_t i = 0; i < 3; i++)
		portalocker_count(&round, &out, &answers[i]);
	assert_string_equal(round.holder.id, "b");
	assert_true(round.answers == 3 && round.readers == 3);
}

TEST(who_wants_it_with_others)
{
	const struct portalocker_stand out = { .id = "5", .shared = true },
	    in = { .id = "5", .shared = true, .inside = true };

	assert_int_equal(decide(&in, 0, nobody), PORTALOCKER_TAKE);
	assert_int_equal(decide(&in, 2, WHO("1 shared", "9 shared")),
	    PORTALOCKER_TAKE);
	assert_int_equal(decide(&in, 2, WHO("1 shared")), PORTALOCKER_UNSURE);
	assert_int_equal(decide(&out, 1, WHO("9 exclusive")), PORTALOCKER_WAIT);
	/* A writer that waits is not to wait for ever. */
	assert_int_equal(decide(&out, 2, WHO("1 shared", "9 pending")),
	    PORTALOCKER_WAIT);
	assert_int_equal(decide(&in, 1, WHO("9 exclusive claims")),
	    PORTALOCKER_WAIT);
}

/* While exec is slow, two of its processes may follow a new master. */
TEST(a_holder_does_not_conflict_with_itself)
{
	static const struct owner owner;
	const struct portalocker_stand holder = { .id = "5", .owner = &owner,
	    .inside = true, .held = true };

	assert_int_not_equal(decide(&holder, 1, WHO("5 exclusive")),
	    PORTALOCKER_WAIT);
	assert_int_equal(decide(&holder, 1, WHO("9 exclusive")),
	    PORTALOCKER_WAIT);
}

RUN_TESTS()
