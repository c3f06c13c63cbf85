/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=base sanitized limit=60 */
#include "base/programs.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define COUNT(array) (sizeof(array) / sizeof(*(array)))

static const char *
of_script(const char *text)
{
	static char list[PROGRAMS_SIZE], script[4096];
	char shell[] = "/bin/sh", option[] = "-c";

	snprintf(script, sizeof(script), "%s", text);
	return programs_list(
	    list, (char *[]){ shell, option, script, NULL }, text);
}

static void
programs_are_found_and_arguments_are_not(void **state)
{
	static const char *const rows[][2] = {
		{ "backup 2026-03-02", "backup\t" },
		{ "cd /srv && ./dump db | gzip >out.gz 2>&1",
		    "./dump\tgzip\t" },
		{ "2>log >> out PASSWORD='a b' \"/my dir/job\"",
		    "/my dir/job\t" },
		{ "report 'a; b' \"c | d\" e\\;f # g; h", "report\t" },
		{ "DAY=$(date -d $(cat x) +%F) report `a; b`", "report\t" },
		{ "if test -x job; then \\\n exec job; fi", "job\t" },
		{ "nice -n 5 timeout -s KILL 1h env A=1 job x", "job\t" },
		{ "sudo -u postgres flock -w 5 /run/x vacuumdb", "vacuumdb\t" },
		{ "/usr/bin/python3.11 -u a.py monday", "a.py\t" },
		{ "php -d x=1 a.php; java -cp lib -jar b.jar",
		    "a.php\tb.jar\t" },
		{ "bash -o pipefail -lc 'a | b' c", "a\tb\t" },
		{ "python3 -c 'secret'; perl -e x; ruby - y", "" },
		{ "mysql <<END\nsecret\nEND", "mysql\t" },
		{ "'' x; echo 'unfinished", "" },
		{ "bash -ce 'a monday'; flock f --command 'b monday'",
		    "a\tb\t" },
		{ "sudo --user x timeout --signal KILL 1h -- a", "a\t" },
		{ "env -S 'a monday'; $(b monday); c=(monday)", "" },
		{ "(a <(x) monday) && b &>log monday", "a\tb\t" },
		{ "bash -es x; sh -s -- x; php -- x; flock -s f a", "a\t" },
		{ "job \\", "job\t" },
	};

	(void)state;
	for (size_t i = 0; i < COUNT(rows); i++)
		assert_string_equal(of_script(rows[i][0]), rows[i][1]);
}

static void
a_program_that_does_not_fit_is_left_out(void **state)
{
	char text[3000];

	(void)state;
	snprintf(text, sizeof(text), "a; x%02000d; b", 0);
	assert_string_equal(of_script(text), "a\tb\t");
}

static void
another_path_to_a_program_is_the_same_program(void **state)
{
	static const char *const rows[][3] = {
		{ "./dump\t", "/srv/dump\t", "" },
		{ "/bin/true\t", "/usr/bin/true\t", "" },
		{ "/app/r41/bin/job\t", "/app/r42/bin/job\t", "" },
		{ "/srv/shop/run\t", "/srv/blog/run\t", "/srv/shop/run" },
		{ "app1/run\t", "app2/run\t", "app1/run" },
		{ "job1\t", "job2\t", "job1" },
		{ "gzip\tdump\t", "vacuum\tgzip\t", "dump" },
		{ "", "dump\t", "" },
	};

	(void)state;
	for (size_t i = 0; i < COUNT(rows); i++)
		if (!span_is(programs_missing(
				 span_of(rows[i][0]), span_of(rows[i][1])),
			rows[i][2]))
			fail_msg("'%s', '%s'\n", rows[i][0], rows[i][1]);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(programs_are_found_and_arguments_are_not),
		cmocka_unit_test(a_program_that_does_not_fit_is_left_out),
		cmocka_unit_test(another_path_to_a_program_is_the_same_program),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
