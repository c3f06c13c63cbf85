/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=connection sanitized limit=60 */
#include "redis/session/grant.h"

#include <stdio.h>
#include <string.h>

#include "cmocka/test.h"

static const char *
command(const char *user, const char *rule)
{
	static struct grant g;

	grant_begin(&g, user);
	grant_add(&g, rule);
	return g.text;
}

TEST(a_shell_reads_it_as_it_is_meant)
{
	assert_string_equal(command("jobs", "+hset"),
	    "redis-cli ACL SETUSER jobs +hset && redis-cli ACL SAVE");
	assert_string_equal(command("", "+client|setname"),
	    "redis-cli ACL SETUSER default '+client|setname' && "
	    "redis-cli ACL SAVE");
	assert_string_equal(command("it's", "~netflock:*"),
	    "redis-cli ACL SETUSER 'it'\"'\"'s' '~netflock:*' && "
	    "redis-cli ACL SAVE");
}

TEST(rules_are_for_one_lock_if_there_is_but_one)
{
	char rule[GRANT_RULE];

	assert_string_equal(
	    grant_rule(rule, '~', "jobs", "nightly"), "~jobs:{nightly}*");
	assert_string_equal(grant_rule(rule, '&', NULL, NULL), "&netflock:*");
	assert_string_equal(grant_rule(rule, '~', NULL, "a*b?c[d]\\"),
	    "~netflock:{a[*]b[?]c[[]d]?}*");
}

TEST(what_somebody_would_change_is_any_character)
{
	char rule[GRANT_RULE];

	assert_string_equal(grant_rule(rule, '~', NULL, "my \t\n\x01lock"),
	    "~netflock:{my????lock}*");
	assert_string_equal(
	    grant_rule(rule, '~', "a'b", "it's \"so\""), "~a?b:{it?s??so?}*");
	/* UTF-8 that shows, that does not, and what is none. */
	assert_string_equal(
	    grant_rule(rule, '&', NULL, "\xc3\xbc\xe2\x80\xae\xff"),
	    "&netflock:{\xc3\xbc????}*");
}

TEST(a_long_name_is_cut_but_not_forgotten)
{
	char rule[GRANT_RULE], name[300], most[150];

	memset(name, '*', sizeof(name));
	memset(name, 'n', sizeof(most));
	name[sizeof(name) - 1] = '\0';
	memcpy(most, name, sizeof(most));
	most[sizeof(most) - 1] = '\0';
	grant_rule(rule, '~', NULL, name);
	assert_true(strlen(rule) < sizeof(rule));
	assert_memory_equal(rule, "~netflock:{", 11);
	assert_memory_equal(rule + 11, most, strlen(most));
	assert_string_equal(rule + strlen(rule) - 4, "[*]*");
}

TEST(what_has_no_room_is_left_out_as_a_whole)
{
	struct grant g;
	const char *end, *text;

	grant_begin(&g, "jobs");
	for (int i = 0; i < 100; i++)
		grant_add(&g, "+pubsub|numsub");
	text = g.text;
	assert_true(strlen(text) < sizeof(g.text));
	end = strstr(text, " && redis-cli ACL SAVE");
	assert_non_null(end);
	assert_memory_equal(end - 17, " '+pubsub|numsub'", 17);
}

TEST(only_what_a_shell_would_change_is_quoted)
{
	assert_string_equal(command(NULL, "azAZ09+-_.:@/,%"),
	    "redis-cli ACL SETUSER default azAZ09+-_.:@/,% && "
	    "redis-cli ACL SAVE");
	for (const char *c = " \"$&()*;<>?[\\`{|~"; *c != '\0'; c++) {
		const char rule[] = { 'a', *c, '\0' };

		assert_non_null(strchr(command("u", rule), '\''));
	}
}

TEST(keys_without_a_prefix_are_granted_by_the_name_alone)
{
	char rule[GRANT_RULE], name[300];

	assert_string_equal(grant_rule(rule, '~', "", "a"), "~*a*");
	assert_string_equal(grant_rule(rule, '&', "", NULL), "&*");
	/* The longest character still fits at the end. */
	for (int len = 180; len < 200; len++) {
		snprintf(name, sizeof(name), "%0*d\xf0\x9f\x94\x92yyyyyyyyyyyy",
		    len, 0);
		size_t used = strlen(grant_rule(rule, '~', "", name));

		assert_true(used >= GRANT_RULE - 5 && used < GRANT_RULE);
	}
}

TEST(a_rule_is_added_exactly_if_it_fits)
{
	static const char start[] = "redis-cli ACL SETUSER u";
	static const char end[] = " && redis-cli ACL SAVE";
	struct grant g;
	char rule[sizeof(g.text)];
	/* A space, two quotes and a '~'; one byte of the text is spare. */
	int most = (int)(sizeof(g.text) - sizeof(start) - sizeof(end)) - 4;

	for (int len = most - 1; len < most + 5; len++) {
		snprintf(rule, sizeof(rule), "~%0*d", len, 0);
		grant_begin(&g, "u");
		grant_add(&g, rule);
		assert_int_equal(g.len,
		    strlen(start) + (len <= most ? (size_t)len + 4 : 0));
		assert_string_equal(g.text + g.len, end);
	}
}

RUN_TESTS()
