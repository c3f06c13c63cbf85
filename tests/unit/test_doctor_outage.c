/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=connection sanitized limit=60 */
#include "doctor/outage.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define SURVIVES "a job survives an outage of 21s (lease 30s)"
#define TAKES ", and a failover takes up to "

static const struct row {
	int64_t failover_ms;
	const char *text, *advice; /* advice makes it a warning */
	bool endless, needs_connection, assumed, sentinels;
} rows[] = {
	{ .text = SURVIVES },
	{ .needs_connection = true,
	    .text = SURVIVES " if its connection stays open" },
	{ .failover_ms = 21000, .text = SURVIVES TAKES "21s (timeout 9)" },
	{ .failover_ms = 22000,
	    .text = SURVIVES TAKES "22s (timeout 9)",
	    .advice = "it would stop running jobs: use --ttl 31s, or lower "
		      "timeout" },
	{ .failover_ms = 22000,
	    .endless = true,
	    .text = "a job survives any outage (--ttl none)" TAKES
		    "22s (timeout 9)" },
	{ .failover_ms = 5000,
	    .assumed = true,
	    .text = SURVIVES TAKES "5s (timeout 9, assumed)" },
	{ .failover_ms = 5000,
	    .sentinels = true,
	    .text = SURVIVES TAKES "5s (timeout 9)" },
	{ .failover_ms = 5000,
	    .assumed = true,
	    .sentinels = true,
	    .text = SURVIVES TAKES "5s (timeout 9, assumed)",
	    .advice = "jobs can overlap in a planned failover: allow "
		      "+sentinel|master on the Sentinels" },
};

static void
check_row(const struct row *row)
{
	struct doctor_facts facts = { .endless = row->endless,
		.needs_connection = row->needs_connection,
		.sentinels = row->sentinels,
		.failover = { .outage_ms = row->failover_ms,
		    .setting = "timeout",
		    .setting_ms = 9,
		    .assumed = row->assumed } };
	struct doctor_finding finding = { 0 };
	bool warns = row->advice != NULL;

	deadline_terms(&facts.terms, 30000, -1, -1);
	doctor_judge_outage(&facts, &finding);
	assert_string_equal(finding.text, row->text);
	assert_string_equal(finding.advice, warns ? row->advice : "");
	assert_int_equal(finding.level, warns ? DOCTOR_WARNING : DOCTOR_OK);
}

static void
a_failover_that_endangers_jobs_is_a_warning(void **state)
{
	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++)
		check_row(&rows[i]);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_failover_that_endangers_jobs_is_a_warning),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
