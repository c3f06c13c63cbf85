/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=connection sanitized limit=60 */
#include "doctor/inner.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "redis/session/session.h"

static struct doctor_facts k;
static struct doctor_finding f;

static int
set_up(void **state)
{
	(void)state;
	doctor_facts_init(&k);
	deadline_terms(&k.terms, 30000, -1, -1);
	snprintf(k.endpoint, sizeof(k.endpoint), "db1:6379");
	snprintf(k.peer, sizeof(k.peer), "192.0.2.7");
	memset(&f, 'x', sizeof(f));
	return 0;
}

#define SET(member, text) snprintf(k.member, sizeof(k.member), "%s", text)

static void
is(enum doctor_level level, const char *check, const char *text,
    const char *advice)
{
	assert_string_equal(f.check, check);
	assert_string_equal(f.text, text);
	assert_string_equal(f.advice, advice);
	assert_int_equal(f.level, level);
}

static void
addresses_that_do_not_answer_are_a_warning(void **state)
{
	(void)state;
	doctor_judge_reach(&k, &f);
	is(DOCTOR_OK, "reach", "'db1:6379' is reachable at 192.0.2.7", "");
	k.failed = 1;
	SET(tried, "192.0.2.6 (Connection refused)");
	doctor_judge_reach(&k, &f);
	is(DOCTOR_WARNING, "reach",
	    "'db1:6379' is reachable at 192.0.2.7, but not at every address: "
	    "192.0.2.6 (Connection refused)",
	    "each address that does not answer delays every start: check the "
	    "DNS records of the name");
}

static void
a_password_in_plain_is_a_warning_on_a_network_only(void **state)
{
	(void)state;
	k.password = true;
	doctor_judge_tls(&k, &f);
	is(DOCTOR_WARNING, "tls",
	    "none: the password is sent to 192.0.2.7 unencrypted",
	    "use rediss://, a tunnel, or a network that you trust");
	k.local = true;
	doctor_judge_tls(&k, &f);
	is(DOCTOR_OK, "tls", "none, and none needed on this machine", "");
	k.local = false;
	k.password = false;
	doctor_judge_tls(&k, &f);
	is(DOCTOR_OK, "tls",
	    "none: all traffic to 192.0.2.7 is unencrypted", "");
}

static void
no_password_is_a_warning_on_an_open_network_only(void **state)
{
	(void)state;
	doctor_judge_login(&k, &f);
	is(DOCTOR_WARNING, "login",
	    "user 'default', without a password: anyone who reaches the server "
	    "can take any lock",
	    "give the server users with passwords (see docs/security.md); "
	    "its other clients then need one too");
	k.tls = true;
	SET(user, "jobs");
	doctor_judge_login(&k, &f);
	is(DOCTOR_OK, "login", "user 'jobs', without a password", "");
	k.password = true;
	doctor_judge_login(&k, &f);
	is(DOCTOR_OK, "login", "user 'jobs', with a password", "");
}

static void
a_certificate_is_warned_of_before_it_ends(void **state)
{
	(void)state;
	k.tls = k.verified = true;
	k.security.version = "TLSv1.3";
	k.security.cipher = "C";
	k.security.expires = 1735689600; /* 2025-01-01 */
	k.now_s = k.security.expires - 14 * 86400;
	doctor_judge_tls(&k, &f);
	is(DOCTOR_OK, "tls",
	    "TLSv1.3 with C; the server's certificate ends on 2025-01-01 (in "
	    "14 days)",
	    "");
	k.now_s++;
	doctor_judge_tls(&k, &f);
	is(DOCTOR_WARNING, "tls",
	    "TLSv1.3 with C; the server's certificate ends on 2025-01-01 (in "
	    "13 days)",
	    "renew it: no lock can be acquired without a valid one");
}

static void
versions_are_compared_as_numbers(void **state)
{
	static const struct {
		const char *version;
		enum doctor_level level;
	} cases[] = { { "6.0.16", DOCTOR_OK }, { "6", DOCTOR_OK },
		{ "7.2.4", DOCTOR_OK }, { "5.9.9", DOCTOR_PROBLEM },
		{ "10.0", DOCTOR_OK }, { "odd", DOCTOR_PROBLEM } };

	(void)state;
	SET(kind, "redis");
	SET(mode, "standalone");
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		SET(version, cases[i].version);
		doctor_judge_server(&k, &f);
		assert_int_equal(f.level, cases[i].level);
	}
}

static void
latency_is_judged_by_what_a_request_may_take(void **state)
{
	(void)state;
	k.samples = 7;
	k.median_us = 199999;
	k.most_us = 900000;
	doctor_judge_latency(&k, &f);
	is(DOCTOR_OK, "latency",
	    "199.999ms, the median of 7 requests, 900.000ms at most", "");
	k.most_us = 1000001;
	doctor_judge_latency(&k, &f);
	is(DOCTOR_WARNING, "latency",
	    "199.999ms, the median of 7 requests, 1s at most",
	    "one request may take 2s (--io-timeout): a slow server can delay "
	    "or lose locks");
	k.median_us = 2000001;
	doctor_judge_latency(&k, &f);
	assert_int_equal(f.level, DOCTOR_PROBLEM);
}

static void
a_clock_that_is_off_changes_no_lease(void **state)
{
	(void)state;
	doctor_judge_clock(&k, &f);
	is(DOCTOR_UNKNOWN, "clock", "the server does not report its time", "");
	k.clock = true;
	k.error_us = 100;
	k.ahead_us = -100;
	doctor_judge_clock(&k, &f);
	is(DOCTOR_OK, "clock", "the server's clock and this host's agree "
	    "within 0.100ms",
	    "");
	k.ahead_us = -101;
	doctor_judge_clock(&k, &f);
	is(DOCTOR_OK, "clock",
	    "the server's clock is 0.101ms behind this host's (within "
	    "0.100ms), which does not affect leases",
	    "");
	k.ahead_us = 3600 * INT64_C(1000000);
	doctor_judge_clock(&k, &f);
	is(DOCTOR_OK, "clock",
	    "the server's clock is 1h ahead of this host's (within 0.100ms), "
	    "which does not affect leases",
	    "status shows the server's time: synchronize both with NTP");
}

static void
memory_that_runs_out_is_a_warning(void **state)
{
	(void)state;
	k.memory_limit = 1000000;
	k.memory_used = 890000;
	doctor_judge_memory(&k, &f);
	is(DOCTOR_OK, "memory", "88% of maxmemory is used", "");
	k.memory_used = 950000;
	doctor_judge_memory(&k, &f);
	is(DOCTOR_WARNING, "memory", "94% of maxmemory is used",
	    "raise maxmemory, or delete what is not needed");
}

static void
connections_that_run_out_are_a_warning(void **state)
{
	(void)state;
	k.clients = 8000;
	k.clients_limit = 10000;
	doctor_judge_clients(&k, &f);
	is(DOCTOR_OK, "clients", "8000 of 10000 connections are used", "");
	k.clients = 9500;
	doctor_judge_clients(&k, &f);
	is(DOCTOR_WARNING, "clients", "9500 of 10000 connections are used",
	    "raise maxclients: each holder and each waiter needs two");
}

static void
the_limit_for_connections_is_proportional(void **state)
{
	static const struct {
		int64_t clients, limit;
		enum doctor_level level;
	} cases[] = { { 251, 256, DOCTOR_WARNING }, { 231, 256, DOCTOR_WARNING },
		{ 230, 256, DOCTOR_OK }, { 27, 30, DOCTOR_WARNING },
		{ 26, 30, DOCTOR_OK }, { 7, 8, DOCTOR_WARNING },
		{ 6, 8, DOCTOR_OK }, { 300, 256, DOCTOR_WARNING },
		{ INT64_MAX, INT64_MAX, DOCTOR_WARNING },
		{ 1, INT64_MAX, DOCTOR_OK } };

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		k.clients = cases[i].clients;
		k.clients_limit = cases[i].limit;
		doctor_judge_clients(&k, &f);
		assert_int_equal(f.level, cases[i].level);
	}
}

static void
what_is_logged_is_kept(void **state)
{
	(void)state;
	SET(append_only, "yes");
	doctor_judge_persistence(&k, &f);
	is(DOCTOR_UNKNOWN, "persistence",
	    "every change is logged (appendonly), but appendfsync is unknown",
	    "unless it is always, a power failure can forget locks");
	SET(fsync, "always");
	doctor_judge_persistence(&k, &f);
	is(DOCTOR_OK, "persistence",
	    "every change is logged, fsync always (appendonly)", "");
	/* INFO tells of it, but not of snapshots. */
	SET(append_only, "no");
	SET(user, "jobs");
	doctor_judge_persistence(&k, &f);
	is(DOCTOR_UNKNOWN, "persistence",
	    "user 'jobs' may not query this (CONFIG "
	    "GET)",
	    "without appendonly a restart forgets locks; read "
	    "docs/operations.md before you enable it");
}

static void
loopback_addresses_are_of_this_machine(void **state)
{
	(void)state;
	assert_true(doctor_is_loopback("127.0.0.1"));
	assert_true(doctor_is_loopback("127.9.9.9"));
	assert_true(doctor_is_loopback("::1"));
	assert_true(doctor_is_loopback("::ffff:127.0.0.1"));
	assert_false(doctor_is_loopback("12.7.0.1"));
	assert_false(doctor_is_loopback("192.0.2.127"));
	assert_false(doctor_is_loopback("::11"));
	assert_false(doctor_is_loopback(""));
}

static void
fields_of_info_are_found_at_the_start_of_a_line_only(void **state)
{
	static const char info[] =
	    "# Memory\r\nxa:0\r\na:1 2\r\nab:3\r\n\r\nb:";
	char value[8] = "-";

	(void)state;
	assert_true(doctor_info(info, "a", value, sizeof(value)));
	assert_string_equal(value, "1 2");
	assert_true(doctor_info(info, "ab", value, sizeof(value)));
	assert_string_equal(value, "3");
	assert_true(doctor_info(info, "b", value, sizeof(value)));
	assert_string_equal(value, "");
	assert_false(doctor_info(info, "c", value, sizeof(value)));
	assert_false(doctor_info("", "a", value, sizeof(value)));
	assert_true(doctor_info("a:0123456789", "a", value, sizeof(value)));
	assert_string_equal(value, "0123456");
}

/* Every trial is for a key below ours, and none runs a script or writes. */
static void
nothing_is_tried_that_could_change_anything(void **state)
{
	struct doctor_probe p;
	size_t n = 0, keys = 0;

	(void)state;
	for (;
	     doctor_rights_probe(&p, n, "jobs", n % 2 ? "x" : NULL, "RANDOM");
	     n++) {
		assert_string_equal(
		    p.key, n % 2 ? "jobs:{x}:RANDOM" : "jobs:{doctor}:RANDOM");
		for (size_t i = 0; p.words[i] != NULL; i++)
			keys += p.words[i] == p.key;
		/* What it pushes, it deletes. */
		assert_string_not_equal(p.words[0], "LPUSH");
		if (strncmp(p.words[0], "EVAL", 4) == 0 &&
		    strstr(p.words[1], "LPUSH") == NULL)
			assert_string_equal(p.words[2], "none");
		if (strcmp(p.words[0], "HSET") == 0)
			assert_non_null(p.words[4]);
		if (strcmp(p.words[0], "HSET") == 0)
			assert_null(p.words[5]);
		if (strcmp(p.words[0], "ZADD") == 0)
			assert_string_equal(p.words[2], "none");
	}
	assert_string_equal(p.words[0], "SUBSCRIBE");
	assert_true(n > 20 && keys > 15);
}

static void
denied_keys_or_channels_are_a_problem_for_run_only(void **state)
{
	enum { RUN, STATUS, RESET };
	static const struct {
		size_t command;
		bool keys_denied, channels_denied;
		enum doctor_level level;
		const char *text;
	} rows[] = {
		{ RUN, .keys_denied = true, .level = DOCTOR_PROBLEM,
		    .text = "user 'ops' lacks ~jobs:{x}*" },
		{ RUN, .channels_denied = true, .level = DOCTOR_PROBLEM,
		    .text = "user 'ops' lacks &jobs:{x}*" },
		{ STATUS, .keys_denied = true, .level = DOCTOR_WARNING,
		    .text = "user 'ops' lacks ~jobs:{x}*" },
		{ STATUS, .channels_denied = true, .level = DOCTOR_OK,
		    .text = "user 'ops' has all permissions that it needs" },
		{ RESET, .channels_denied = true, .level = DOCTOR_WARNING,
		    .text = "user 'ops' lacks &jobs:{x}*, which is optional" },
	};
	const struct session_settings lock = { .prefix = "jobs", .name = "x" };

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
		const struct doctor_rights rights = { .keys_tried = true,
			.channels_tried = true,
			.keys_denied = rows[i].keys_denied,
			.channels_denied = rows[i].channels_denied };

		doctor_rights_judge(&rights, rows[i].command, "ops", &lock, &f);
		assert_string_equal(f.text, rows[i].text);
		assert_int_equal(f.level, rows[i].level);
	}
}

#define TEST(name) cmocka_unit_test_setup(name, set_up)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(addresses_that_do_not_answer_are_a_warning),
		TEST(a_password_in_plain_is_a_warning_on_a_network_only),
		TEST(no_password_is_a_warning_on_an_open_network_only),
		TEST(a_certificate_is_warned_of_before_it_ends),
		TEST(versions_are_compared_as_numbers),
		TEST(latency_is_judged_by_what_a_request_may_take),
		TEST(a_clock_that_is_off_changes_no_lease),
		TEST(memory_that_runs_out_is_a_warning),
		TEST(connections_that_run_out_are_a_warning),
		TEST(the_limit_for_connections_is_proportional),
		TEST(what_is_logged_is_kept),
		TEST(loopback_addresses_are_of_this_machine),
		TEST(fields_of_info_are_found_at_the_start_of_a_line_only),
		TEST(nothing_is_tried_that_could_change_anything),
		TEST(denied_keys_or_channels_are_a_problem_for_run_only),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
