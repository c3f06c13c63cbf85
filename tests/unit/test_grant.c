/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=connection sanitized limit=60 */
#include "redis/session/grant.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static const char *
command(const char *user, const char *rule)
{
	static struct grant g;

	grant_begin(&g, user);
	grant_add(&g, rule);
	return g.text;
}

static void
a_shell_reads_it_as_it_is_meant(void **state)
{
	(void)state;
	assert_string_equal(command("jobs", "+hset"),
	    "redis-cli ACL SETUSER jobs +hset && redis-cli ACL SAVE");
	assert_string_equal(command("", "+client|setname"),
	    "redis-cli ACL SETUSER default '+client|setname' && "
	    "redis-cli ACL SAVE");
	assert_string_equal(command("it's", "~netflock:*"),
	    "redis-cli ACL SETUSER 'it'\"'\"'s' '~netflock:*' && "
	    "redis-cli ACL SAVE");
}

static void
rules_are_for_one_lock_if_there_is_but_one(void **state)
{
	char rule[GRANT_RULE];

	(void)state;
	assert_string_equal(
	    grant_rule(rule, '~', "jobs", "nightly"), "~jobs:{nightly}*");
	assert_string_equal(grant_rule(rule, '&', NULL, NULL), "&netflock:*");
	assert_string_equal(grant_rule(rule, '~', NULL, "a*b?c[d]\\"),
	    "~netflock:{a[*]b[?]c[[]d]?}*");
}

static void
what_somebody_would_change_is_any_character(void **state)
{
	char rule[GRANT_RULE];

	(void)state;
	assert_string_equal(grant_rule(rule, '~', NULL, "my \t\n\x01lock"),
	    "~netflock:{my????lock}*");
	assert_string_equal(
	    grant_rule(rule, '~', "a'b", "it's \"so\""), "~a?b:{it?s??so?}*");
	/* UTF-8 that shows, that does not, and what is none. */
	assert_string_equal(
	    grant_rule(rule, '&', NULL, "\xc3\xbc\xe2\x80\xae\xff"),
	    "&netflock:{\xc3\xbc????}*");
}

static void
a_long_name_is_cut_but_not_forgotten(void **state)
{
	char rule[GRANT_RULE], name[300], most[150];

	(void)state;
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

static void
what_has_no_room_is_left_out_as_a_whole(void **state)
{
	struct grant g;
	const char *end, *text;

	(void)state;
	grant_begin(&g, "jobs");
	for (int i = 0; i < 100; i++)
		grant_add(&g, "+pubsub|numsub");
	text = g.text;
	assert_true(strlen(text) < sizeof(g.text));
	end = strstr(text, " && redis-cli ACL SAVE");
	assert_non_null(end);
	assert_memory_equal(end - 17, " '+pubsub|numsub'", 17);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_shell_reads_it_as_it_is_meant),
		cmocka_unit_test(rules_are_for_one_lock_if_there_is_but_one),
		cmocka_unit_test(what_somebody_would_change_is_any_character),
		cmocka_unit_test(a_long_name_is_cut_but_not_forgotten),
		cmocka_unit_test(what_has_no_room_is_left_out_as_a_whole),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
