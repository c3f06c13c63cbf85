/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=base sanitized limit=60 */
#include "base/text/json.h"

#include <stdio.h>
#include <string.h>

#include "cmocka/test.h"

#include "base/text/text.h"

TEST(objects_and_arrays_have_commas_where_they_belong)
{
	struct text out = { 0 };
	struct json j = { .out = &out };

	json_open(&j, NULL, '[');
	json_open(&j, NULL, '{');
	json_text(&j, "a", "x", 1);
	json_open(&j, "b", '[');
	json_close(&j, '[');
	json_number(&j, "c", 9007199254740991);
	json_number(&j, "d", -1);
	json_bool(&j, "e", true);
	json_null(&j, "f");
	json_close(&j, '{');
	json_open(&j, NULL, '{');
	json_close(&j, '{');
	json_close(&j, '[');
	assert_string_equal(text_string(&out),
	    "[{\"a\":\"x\",\"b\":[],\"c\":9007199254740991,\"d\":null,"
	    "\"e\":true,\"f\":null},{}]");
	text_free(&out);
}

static void
check_text(const char *bytes, size_t len, const char *want)
{
	struct text out = { 0 };
	struct json j = { .out = &out };

	json_text(&j, NULL, bytes, len);
	assert_string_equal(text_string(&out), want);
	text_free(&out);
}

TEST(text_from_outside_becomes_valid_and_harmless)
{
	check_text("a\"\\\n", 4, "\"a\\\"\\\\\\u000a\"");
	check_text("\x1b\x7f", 2, "\"\\u001b\\u007f\"");
	check_text("\xc2\x9b", 2, "\"\\u009b\"");
	check_text("\xe2\x80\xae", 3, "\"\\u202e\"");
	check_text("\xf3\xa0\x81\x81", 4, "\"\\udb40\\udc41\"");
	check_text("a\0b", 3, "\"a\\u0000b\"");
	check_text("\xff\xc3\xbc", 3, "\"\xef\xbf\xbd\xc3\xbc\"");
	check_text("\xe2\x82", 2, "\"\xef\xbf\xbd\xef\xbf\xbd\"");
}

TEST(what_is_no_utf8_is_there_in_hex)
{
	struct text out = { 0 };
	struct json j = { .out = &out };

	json_hex(&j, NULL, "a\xff", 2);
	json_hex(&j, NULL, "abc", 3);
	assert_string_equal(text_string(&out), "\"61ff\",null");
	text_free(&out);
}

TEST(times_are_rfc_3339_in_utc)
{
	char text[64];

	assert_string_equal(json_time_text(text, sizeof(text), 0),
	    "1970-01-01T00:00:00.000Z");
	assert_string_equal(json_time_text(text, sizeof(text), 1795254095042),
	    "2026-11-21T09:41:35.042Z");
	assert_string_equal(json_time_text(text, sizeof(text), -1), "");
	/* The largest that a reply can hold: no year of four digits, no crash. */
	json_time_text(text, sizeof(text), (INT64_C(1) << 53) - 1);
}

TEST(zero_and_false_are_values_and_what_is_missing_is_null)
{
	struct text out = { 0 };
	struct json j = { .out = &out };

	json_number(&j, NULL, 0);
	json_bool(&j, NULL, false);
	json_text(&j, NULL, "x", 0);
	json_string(&j, NULL, "");
	json_string(&j, NULL, NULL);
	json_string(&j, NULL, "x");
	json_time(&j, "t", 1999);
	json_time(&j, "u", -1);
	json_hex(&j, "h", "\x01\x80", 2);
	assert_string_equal(
	    text_string(&out), "0,false,\"\",null,null,\"x\",\"t\":\"1970-01-"
			       "01T00:00:01.999Z\",\"u\":null,\"h\":\"0180\"");
	text_free(&out);
	check_text("\xf0\x9f\x94\x92", 4, "\"\xf0\x9f\x94\x92\"");
	check_text("\xef\xbb\xbf", 3, "\"\\ufeff\"");
}

/* WANT is "BARE|STRING|PROSE", or NULL if TEXT is refused. */
static void
check_object(const char *text, const char *want)
{
	char bare[6] = "old", string[8] = "old", prose[6] = "old", all[32];
	const struct json_member members[] = {
		{ .key = "n",
		    .value = bare,
		    .size = sizeof(bare),
		    .type = JSON_BARE },
		{ .key = "s",
		    .value = string,
		    .size = sizeof(string),
		    .type = JSON_STRING },
		{ .key = "p",
		    .value = prose,
		    .size = sizeof(prose),
		    .type = JSON_PROSE },
		{ .key = NULL },
	};

	if (json_read_object(text, members) != (want != NULL))
		fail_msg("%s\n", text);
	snprintf(all, sizeof(all), "%s|%s|%s", bare, string, prose);
	if (want != NULL)
		assert_string_equal(all, want);
}

TEST(members_are_read_by_their_key_and_their_type)
{
	check_object("{\"p\":\"c\",\"n\":1,\"s\":\"b\"}", "1|b|c");
	check_object(" \t{\r\n\"n\" : true , \"s\" : \"\" }\n", "true||");
	check_object("{\"nn\":1,\"\":2,\"S\":\"x\"}", "||");
	check_object("{\"n\":\"1\",\"s\":2,\"p\":null}", "||");
	check_object("{\"n\":-1E+9}", "-1E+9||");
	check_object("{\"n\":0.5e3}", "0.5e3||");
}

TEST(a_long_value_is_dropped_and_only_prose_is_truncated)
{
	static char text[5000];

	check_object("{\"n\":12345,\"s\":\"1234567\",\"p\":\"12345\"}",
	    "12345|1234567|12345");
	check_object(
	    "{\"n\":123456,\"s\":\"12345678\",\"p\":\"123456\"}", "||12345");
	snprintf(text, sizeof(text), "{\"p\":\"%04095d\"}", 0);
	check_object(text, "||00000");
	snprintf(text, sizeof(text), "{\"p\":\"%04096d\"}", 0);
	check_object(text, "||");
	snprintf(text, sizeof(text), "{\"s\":\"%04096d\",\"n\":1}", 0);
	check_object(text, "1||");
	snprintf(text, sizeof(text), "{\"n%031d\":2,\"s\":\"b\"}", 0);
	check_object(text, "|b|");
}

static void
check_string(const char *escaped, const char *want)
{
	char text[64], all[32];

	snprintf(text, sizeof(text), "{\"s\":\"%s\"}", escaped);
	snprintf(all, sizeof(all), "|%s|", want);
	check_object(text, all);
}

#define REPLACEMENT "\xef\xbf\xbd"

TEST(escapes_are_decoded_and_lone_surrogates_are_replaced)
{
	check_string("\\b\\f\\n\\r\\t", "\b\f\n\r\t");
	check_string("\\\"\\\\\\/", "\"\\/");
	check_string("\\u00411", "A1");
	check_string("\\u00fc\\u20AC", "\xc3\xbc\xe2\x82\xac");
	check_string("\\ud83d\\udd12x", "\xf0\x9f\x94\x92x");
	check_string("\\udbff\\udfff", "\xf4\x8f\xbf\xbf");
	check_string("\\ud800\\udc00", "\xf0\x90\x80\x80");
	check_string("\\ud83d\\u0041", REPLACEMENT "A");
	check_string("\\udc00\\udc00", REPLACEMENT REPLACEMENT);
	check_string("\\ud7ff\\ue000", "\xed\x9f\xbf\xee\x80\x80");
	check_string("x\\u0000y", "x" REPLACEMENT "y");
	check_string("\\u004x", "u004x");
	check_string("\\n0041", "\n0041");
}

TEST(what_is_not_one_flat_object_is_refused)
{
	static const char *const texts[] = { "", "{}", "[\"n\":1}", "{n:1}",
		"{\"n\"=1}", "{\"n\":}", "{\"n\":1", "{\"n\":1]", "{\"n\":1,}",
		"{\"n\":1 \"s\":\"\"}", "{\"n\":1}x", "{\"n\":[1]}",
		"{\"n\":{\"n\":1}}", "{\"s\":\"a}", "{\"s\":\"a\\", "{\"s",
		"{n\":1}" };

	for (size_t i = 0; i < COUNT(texts); i++)
		check_object(texts[i], NULL);
}

RUN_TESTS()
