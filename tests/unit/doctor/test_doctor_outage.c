/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=connection sanitized limit=60 */
#include "doctor/outage.h"

#include <string.h>

#include "cmocka/test.h"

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
	    .advice =
		"jobs can overlap in a planned failover, and stop if most "
		"Sentinels do: allow +sentinel|master on the Sentinels" },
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

	terms_init(&facts.terms, 30000, -1, -1);
	doctor_judge_outage(&facts, &finding);
	assert_string_equal(finding.text, row->text);
	assert_string_equal(finding.advice, warns ? row->advice : "");
	assert_int_equal(finding.level, warns ? DOCTOR_WARNING : DOCTOR_OK);
}

TEST(a_failover_that_endangers_jobs_is_a_warning)
{
	for (size_t i = 0; i < COUNT(rows); i++)
		check_row(&rows[i]);
}

static struct doctor_finding
outage_finding(struct doctor_facts facts, int64_t ttl_ms, int64_t kill_after_ms,
    int64_t failover_ms)
{
	struct doctor_finding finding;

	facts.failover = (struct failover){
		.outage_ms = failover_ms, .setting = "timeout", .setting_ms = 9
	};
	terms_init(&facts.terms, ttl_ms, kill_after_ms, -1);
	doctor_judge_outage(&facts, &finding);
	assert_string_equal(finding.check, "outage");
	return finding;
}

TEST(the_default_lease_grows_to_cover_a_failover)
{
	const struct doctor_facts facts = { .default_ttl = true };
	struct doctor_finding f = outage_finding(facts, 30000, -1, 35000);

	assert_string_equal(f.text,
	    "a job survives an outage of 35s (lease 44s)" TAKES
	    "35s (timeout 9)");
	assert_int_equal(f.level, DOCTOR_OK);
}

TEST(the_advised_ttl_is_the_shortest_that_survives_the_failover)
{
	const struct doctor_facts facts = { 0 };
	struct doctor_finding f = outage_finding(facts, 30000, -1, 21398);

	assert_int_equal(f.level, DOCTOR_OK);
	f = outage_finding(facts, 30000, -1, 21399);
	assert_non_null(strstr(f.advice, " --ttl 31s,"));
	f = outage_finding(facts, 20000, -1, 21398);
	assert_non_null(strstr(f.advice, " --ttl 30s,"));
	/* 35 s less 0.702 s of drift and slack, 3.5 s and 10 s is too little.
	 */
	f = outage_finding(facts, 30000, 10000, 21000);
	assert_non_null(strstr(f.advice, " --ttl 36s,"));
}

TEST(an_outage_below_two_seconds_keeps_its_fraction)
{
	const struct doctor_facts facts = { 0 };
	struct doctor_finding f = outage_finding(facts, 3000, -1, 0);

	assert_string_equal(
	    f.text, "a job survives an outage of 1.418s (lease 3s)");
	f = outage_finding(facts, 6000, -1, 0);
	assert_string_equal(
	    f.text, "a job survives an outage of 2s (lease 6s)");
}

static void
check_replicas(int64_t connected, enum doctor_level level, const char *text)
{
	const struct doctor_facts facts = { .wait_replicas = 1,
		.replicas = connected };
	struct doctor_finding f;

	doctor_judge_replicas(&facts, &f);
	assert_string_equal(f.check, "replicas");
	assert_int_equal(f.level, level);
	assert_string_equal(f.text, text);
	assert_non_null(
	    strstr(f.advice, level == DOCTOR_OK ? "can still promote"
						: "running jobs are stopped"));
}

#define REQUIRES "--wait-replicas requires 1; "

TEST(one_replica_more_than_is_required_must_be_connected)
{
	check_replicas(2, DOCTOR_OK, REQUIRES "2 connected");
	check_replicas(1, DOCTOR_WARNING, REQUIRES "1 connected");
	check_replicas(0, DOCTOR_WARNING, REQUIRES "0 connected");
	check_replicas(-1, DOCTOR_WARNING,
	    REQUIRES "the number of replicas is unknown (INFO)");
}

RUN_TESTS()
