/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=backends sanitized limit=60 */
#include "lock/portalocker/portalocker.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

/* ------------------------------------------------------------------ */
/* Texts */

static void
pings_of_all_versions_are_answered(void **state)
{
	static const char *const texts[] = {
		"{\"response_channel\": \"ch-0.123\", \"message\": \"ping\"}",
		"{\"message\": \"ping\", \"response_channel\": \"ch-0.123\"}",
		" {\"n\":1.5e3,\"response_channel\":\"ch-0.123\",\"x\":null}\n",
	};
	struct portalocker_ping ping;

	(void)state;
	for (size_t i = 0; i < sizeof(texts) / sizeof(*texts); i++) {
		assert_true(portalocker_read_ping(texts[i], "ch", &ping));
		assert_string_equal(ping.response, "ch-0.123");
		assert_int_equal(ping.number, 0);
	}
}

static void
our_own_pings_come_back_as_they_were(void **state)
{
	struct portalocker_ping ping = { .message = "reset",
		.response = "a\"b\\c-1", .number = 7, .id = "abc",
		.by = " by ann@web1 (\"why\")" }, read;
	struct text text = { 0 };

	(void)state;
	portalocker_put_ping(&text, &ping);
	assert_true(portalocker_read_ping(text_string(&text), "a\"b\\c", &read));
	assert_int_equal(read.number, 7);
	assert_string_equal(read.message, ping.message);
	assert_string_equal(read.response, ping.response);
	assert_string_equal(read.id, ping.id);
	assert_string_equal(read.by, ping.by);
	text_free(&text);
}

static void
what_is_no_ping_is_not_answered(void **state)
{
	static const char *const texts[] = { "", "hello", "[]", "{}", "{", "{\"",
		"1795198851.3015952", "{\"response_channel\": 123}",
		"{\"response_channel\": \"\"}", "{\"response_channel\": null}",
		/* Its answer would kill who has that lock. */
		"{\"response_channel\": \"ch\"}",
		"{\"response_channel\": \"other\"}",
		"{\"response_channel\": \"ch-1\"} x",
		"{\"response_channel\": \"ch-1\"", "{\"response_channel\" \"ch-1\"}",
		"{\"a\": {\"response_channel\": \"ch-1\"}}" };
	struct portalocker_ping ping;

	(void)state;
	for (size_t i = 0; i < sizeof(texts) / sizeof(*texts); i++)
		assert_false(portalocker_read_ping(texts[i], "ch", &ping));
}

static struct portalocker_answer
answer(const char *text)
{
	struct portalocker_answer a;

	portalocker_read_answer(text, &a);
	return a;
}

static void
answers_say_who_it_is_and_what_he_has(void **state)
{
	struct portalocker_answer a = answer("{\"holder_id\": \"5765\", "
	    "\"mode\": \"shared\", \"protocol\": 1}");

	(void)state;
	assert_string_equal(a.id, "5765");
	assert_int_equal(a.mode, PORTALOCKER_SHARED);
	assert_false(a.legacy || a.elected || a.claims || a.known);
	a = answer("{\"holder_id\": \"1\", \"mode\": \"pending\", "
	    "\"protocol\": 1, \"elected\": true}");
	assert_int_equal(a.mode, PORTALOCKER_PENDING);
	assert_true(a.elected);
}

static void
escapes_in_an_answer_are_decoded(void **state)
{
	struct portalocker_answer a = answer("{\"command\": "
	    "\"a\\n\\\"\\/\\u00e9\\u202e\\ud83d\\ude00\\ud800\\u0000z\"}");

	(void)state;
	assert_string_equal(a.owner.command, "a\n\"/\xc3\xa9\xe2\x80\xae"
	    "\xf0\x9f\x98\x80\xef\xbf\xbd\xef\xbf\xbdz");
	assert_string_equal(answer("{\"command\": \"a\\").owner.command, "");
}

static void
what_is_not_understood_counts_as_somebody_who_has_it(void **state)
{
	static const char *const texts[] = { "1795198851.3015952", "", "{}", "[1]",
		"{\"holder_id\": \"1\", \"mode\": \"shared\", \"protocol\": 2}",
		"{\"holder_id\": \"1\", \"mode\": \"other\", \"protocol\": 1}",
		"{\"holder_id\": 1, \"mode\": \"shared\", \"protocol\": 1}",
		"{\"holder_id\": \"1\", \"mode\": 1, \"protocol\": 1}",
		"{\"holder_id\": \"1\", \"mode\": \"shared\", \"protocol\": \"1\"}" };

	(void)state;
	for (size_t i = 0; i < sizeof(texts) / sizeof(*texts); i++) {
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

static void
who_wants_it_alone(void **state)
{
	const struct portalocker_stand out = { .id = "5" },
	    in = { .id = "5", .inside = true },
	    proven = { .id = "5", .inside = true, .proven = true };

	(void)state;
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

static void
of_those_who_want_it_the_lowest_goes_first(void **state)
{
	const struct portalocker_stand out = { .id = "5" },
	    in = { .id = "5", .inside = true, .proven = true };
	const char *const *low = WHO("1 exclusive elected claims"),
	    *const *high = WHO("9 exclusive elected claims");

	(void)state;
	assert_int_equal(decide(&in, 1, low), PORTALOCKER_WAIT);
	assert_int_equal(decide(&in, 1, high), PORTALOCKER_UNSURE);
	/* Who is about to get it is not disturbed. */
	assert_int_equal(decide(&out, 1, high), PORTALOCKER_WAIT);
	assert_int_equal(decide(&out, 1, WHO("1 pending")), PORTALOCKER_WAIT);
	assert_int_equal(decide(&out, 1, WHO("9 pending")), PORTALOCKER_TAKE);
}

static void
of_two_with_the_same_token_one_goes_first(void **state)
{
	const struct owner none = { .host = "" }, web1 = { .host = "web1" };
	const struct portalocker_stand first = { .id = "5", .owner = &none,
		.inside = true, .proven = true }, second = { .id = "5",
		.owner = &web1, .inside = true, .proven = true };
	const char *const *same = WHO("5 exclusive elected claims");

	(void)state;
	assert_int_equal(decide(&first, 1, same), PORTALOCKER_UNSURE);
	assert_int_equal(decide(&second, 1, same), PORTALOCKER_WAIT);
}

static void
who_wants_it_with_others(void **state)
{
	const struct portalocker_stand out = { .id = "5", .shared = true },
	    in = { .id = "5", .shared = true, .inside = true };

	(void)state;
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
static void
a_holder_does_not_conflict_with_itself(void **state)
{
	static const struct owner owner;
	const struct portalocker_stand holder = { .id = "5", .owner = &owner,
	    .inside = true, .held = true };

	(void)state;
	assert_int_not_equal(decide(&holder, 1, WHO("5 exclusive")),
	    PORTALOCKER_WAIT);
	assert_int_equal(decide(&holder, 1, WHO("9 exclusive")),
	    PORTALOCKER_WAIT);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(pings_of_all_versions_are_answered),
		cmocka_unit_test(our_own_pings_come_back_as_they_were),
		cmocka_unit_test(what_is_no_ping_is_not_answered),
		cmocka_unit_test(answers_say_who_it_is_and_what_he_has),
		cmocka_unit_test(escapes_in_an_answer_are_decoded),
		cmocka_unit_test(what_is_not_understood_counts_as_somebody_who_has_it),
		cmocka_unit_test(who_wants_it_alone),
		cmocka_unit_test(of_those_who_want_it_the_lowest_goes_first),
		cmocka_unit_test(of_two_with_the_same_token_one_goes_first),
		cmocka_unit_test(who_wants_it_with_others),
		cmocka_unit_test(a_holder_does_not_conflict_with_itself),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
