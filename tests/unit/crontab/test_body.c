/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=crontab sanitized limit=60 */
/* The gap in the body of a mail. */
#include "crontab/mail/body.h"

#include <stdlib.h>
#include <string.h>

#include "cmocka/test.h"

#define LIMIT 400

static void
check_excerpt(const struct text *kept, const struct text *all, size_t width)
{
	const char *gap = strstr(kept->data, "netflock: "), *tail;
	size_t head;

	assert_true(kept->len <= LIMIT);
	assert_int_equal(gap != NULL, all->len > LIMIT);
	if (gap == NULL)
		return;
	head = (size_t)(gap - kept->data) - (width > LIMIT);
	tail = strchr(gap, '\n') + 1;
	assert_true(head > 0 && gap[-1] == '\n' && strlen(tail) > LIMIT / 4);
	assert_true(strncmp(kept->data, all->data, head) == 0);
	head += strtoul(strchr(gap, ' '), NULL, 10);
	assert_string_equal(tail, all->data + head);
	assert_true(width > LIMIT || head % width == 0);
}

TEST(beginning_gap_and_end_add_up_to_the_output)
{
	static const size_t widths[] = { 1, 7, 20, 100000 };

	for (size_t i = 0; i < COUNT(widths); i++) {
		struct body b = { 0 };
		struct text all = { 0 };

		for (size_t n = 1; n < 3000; n++) {
			const char *byte =
			    n % widths[i] == 0 ? "\n" : &"abcdefghijk"[n % 11];

			text_add(&all, byte, 1);
			body_add(&b, byte, 1);
			body_shorten(&b, LIMIT);
			check_excerpt(&b.text, &all, widths[i]);
		}
		text_free(&all);
		text_free(&b.text);
	}
}

TEST(a_body_is_split_after_a_line_unless_that_halves_it)
{
	static const struct {
		const char *text;
		size_t limit, split;
	} rows[] = {
		{ .text = "", .limit = 8, .split = 0 },
		{ .text = "abcd\nf\nh\n", .limit = 8, .split = 7 },
		{ .text = "abcd\nfghi", .limit = 8, .split = 5 },
		{ .text = "abc\nefghi", .limit = 8, .split = 8 },
		{ .text = "abcd\nfg\ni", .limit = 8, .split = 8 },
		{ .text = "ab\nd", .limit = 8, .split = 3 },
		{ .text = "abcd", .limit = 8, .split = 4 },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		struct body b = { 0 };

		text_put(&b.text, rows[i].text);
		assert_int_equal(body_split(&b, rows[i].limit), rows[i].split);
		text_free(&b.text);
	}
}

TEST(an_eighth_is_kept_of_the_beginning_and_each_mail_has_its_own_gap)
{
	struct body b = { 0 };

	for (int mail = 0; mail < 2; mail++) {
		text_pad(&b.text, 1000);
		body_shorten(&b, 64); /* which leaves no room for the gap */
		assert_int_equal(b.text.len, 1000);
		body_shorten(&b, LIMIT);
		assert_int_equal(strspn(b.text.data, " "), LIMIT / 8);
		assert_int_equal(
		    b.omitted + LIMIT / 8 + b.text.len - b.gap_end, 1000);
		body_consume(&b, b.text.len);
		assert_int_equal(b.text.len + b.omitted, 0);
	}
	text_free(&b.text);
}

RUN_TESTS()
