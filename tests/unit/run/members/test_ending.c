/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=supervisor sanitized limit=60 */
#include "run/members/ending.h"

#include <signal.h>

#include "cmocka/test.h"

#include "run/members/traits.h"

#define EXITED(status) ((status) << 8)
#define TIMED_OUT EXITED(124)
#define UNKNOWN (-1)
#define TERM SIGNAL_BIT(SIGTERM)
#define HUP SIGNAL_BIT(SIGHUP)
#define USR1 SIGNAL_BIT(SIGUSR1)

#define assert_decides(ending, ...)                                            \
	assert_int_equal(ending_decide(&(struct ending_facts){ __VA_ARGS__ }), \
	    ENDING_##ending)

TEST(an_undisturbed_job_has_failed_unless_its_status_is_0)
{
	assert_decides(NORMAL, .wstatus = EXITED(0));
	assert_decides(NORMAL, .wstatus = EXITED(1), .advisory = true);
	for (int status = 1; status < 256; status++)
		if (status != 124)
			assert_decides(FAILED, .wstatus = EXITED(status));
	assert_decides(
	    NORMAL, .wstatus = -2, .running = true, .kill_all = true);
	assert_decides(FAILED, .wstatus = EXITED(1), .received = USR1);
}

TEST(under_a_descriptor_a_failure_is_a_normal_end_as_for_flock)
{
	for (int status = 1; status < 128; status++)
		if (status != 124)
			assert_decides(NORMAL, .wstatus = EXITED(status),
			    .descriptor = true, .unwatched = true);
	assert_decides(NORMAL, .wstatus = EXITED(143), .descriptor = true,
	    .unwatched = true, .untrapped = TERM);
	assert_decides(UNCERTAIN, .wstatus = EXITED(143), .descriptor = true,
	    .unwatched = true, .untrapped = HUP);
	assert_decides(INNER_TIMEOUT, .wstatus = TIMED_OUT, .descriptor = true);
	assert_decides(INTERRUPTED, .wstatus = SIGTERM, .descriptor = true);
	assert_decides(UNCERTAIN, .wstatus = UNKNOWN, .descriptor = true);
}

TEST(a_death_by_any_signal_stops_the_work)
{
	for (int number = 1; number <= 64; number++)
		assert_decides(INTERRUPTED, .wstatus = number);
	assert_decides(INTERRUPTED, .wstatus = EXITED(128 + SIGUSR1),
	    .received = USR1, .forwarded = USR1);
}

TEST(a_deleted_file_stops_nothing)
{
	assert_decides(NORMAL, .abandoned = true);
	assert_decides(FAILED, .wstatus = EXITED(1), .abandoned = true);
	assert_decides(UNCERTAIN, .wstatus = SIGKILL, .abandoned = true);
	assert_decides(UNCERTAIN, .wstatus = UNKNOWN, .waiter_died = true,
	    .abandoned = true);
}

TEST(an_exit_after_a_stop_request_spares_daemons)
{
	const int requests[] = { SIGTERM, SIGINT, SIGQUIT };

	for (size_t i = 0; i < 3; i++) {
		uint64_t bit = SIGNAL_BIT(requests[i]);

		assert_decides(INTERRUPTED, .received = bit, .forwarded = bit);
		assert_decides(INTERRUPTED, .received = bit,
		    .wstatus = EXITED(128 + requests[i]));
		assert_decides(UNCERTAIN, .unwatched = true,
		    .wstatus = EXITED(128 + requests[i]));
	}
	assert_decides(INTERRUPTED, .wstatus = UNKNOWN, .received = TERM);
}

TEST(hup_counts_only_with_a_failure)
{
	assert_decides(NORMAL, .received = HUP, .forwarded = HUP);
	assert_decides(INTERRUPTED, .wstatus = EXITED(1), .received = HUP);
}

TEST(wait_all_waits_unless_netflock_got_the_fatal_signal)
{
	assert_decides(WAIT_ALL, .wait_all = true);
	assert_decides(WAIT_ALL, .wait_all = true, .received = TERM);
	assert_decides(WAIT_ALL, .wait_all = true, .wstatus = SIGKILL);
	assert_decides(
	    STOP_ALL, .wait_all = true, .wstatus = SIGTERM, .received = TERM);
}

TEST(kill_all_spares_nothing)
{
	assert_decides(STOP_ALL, .kill_all = true);
	assert_decides(STOP_ALL, .kill_all = true, .received = TERM);
}

TEST(the_status_of_timeout_matters_only_after_a_normal_end)
{
	assert_decides(INNER_TIMEOUT, .wstatus = TIMED_OUT);
	assert_decides(INNER_TIMEOUT, .wstatus = TIMED_OUT, .unwatched = true);
	assert_decides(INTERRUPTED, .wstatus = TIMED_OUT, .received = TERM);
	assert_decides(UNCERTAIN, .wstatus = TIMED_OUT, .unwatched = true,
	    .to_group = TERM);
	assert_decides(WAIT_ALL, .wstatus = TIMED_OUT, .wait_all = true);
	assert_decides(INNER_TIMEOUT, .wstatus = TIMED_OUT, .abandoned = true);
	assert_decides(NORMAL, .wstatus = TIMED_OUT, .running = true);
}

TEST(an_advisory_lease_leaves_all_unless_the_user_says_otherwise)
{
	assert_decides(NORMAL, .advisory = true, .wstatus = SIGKILL);
	assert_decides(INTERRUPTED, .advisory = true, .received = TERM);
	assert_decides(NORMAL, .advisory = true, .wstatus = TIMED_OUT);
	assert_decides(WAIT_ALL, .advisory = true, .wait_all = true);
	assert_decides(STOP_ALL, .advisory = true, .kill_all = true);
}

TEST(an_unknown_status_keeps_the_lock_but_stops_nothing)
{
	assert_decides(UNCERTAIN, .wstatus = UNKNOWN, .unwatched = true);
	assert_decides(
	    UNCERTAIN, .wstatus = UNKNOWN, .unwatched = true, .to_group = TERM);
	assert_decides(NORMAL, .wstatus = UNKNOWN, .advisory = true);
}

TEST(so_does_the_failure_of_a_script_after_a_signal)
{
	assert_decides(UNCERTAIN, .wstatus = EXITED(1), .unwatched = true,
	    .to_group = HUP);
	assert_decides(FAILED, .wstatus = EXITED(1), .unwatched = true);
	assert_decides(NORMAL, .unwatched = true, .to_group = TERM);
	assert_decides(UNCERTAIN, .wstatus = EXITED(129), .unwatched = true);
	assert_decides(FAILED, .wstatus = EXITED(128), .unwatched = true);
}

TEST(an_end_is_news_if_it_shows_a_signal_that_was_not_seen)
{
	assert_false(ending_is_news(EXITED(0), 0));
	assert_false(ending_is_news(EXITED(1), TERM));
	assert_true(ending_is_news(SIGTERM, HUP));
	assert_false(ending_is_news(SIGTERM, TERM));
	assert_true(ending_is_news(EXITED(128 + SIGTERM), HUP));
	assert_false(ending_is_news(EXITED(128 + SIGTERM), TERM));
	assert_true(ending_is_news(EXITED(124), TERM));
	/* Only the time of a stop signal is recorded. */
	assert_true(ending_is_news(SIGUSR1, USR1));
	assert_true(ending_is_news(SIGKILL, SIGNAL_BIT(SIGKILL)));
	assert_false(ending_is_news(EXITED(128 + SIGUSR1), 0));
	/* After one signal, an unknown status may hide a second. */
	assert_false(ending_is_news(UNKNOWN, 0));
	assert_true(ending_is_news(UNKNOWN, TERM));
}

TEST(a_status_above_128_can_report_a_forwarded_signal)
{
	assert_decides(INTERRUPTED, .wstatus = EXITED(128 + 64),
	    .forwarded = SIGNAL_BIT(64));
	assert_decides(FAILED, .wstatus = EXITED(128), .forwarded = UINT64_MAX);
	assert_decides(
	    FAILED, .wstatus = EXITED(128 + 65), .forwarded = UINT64_MAX);
}

TEST(a_wait_status_becomes_that_of_a_shell)
{
	assert_int_equal(ending_status(UNKNOWN), -1);
	assert_int_equal(ending_status(EXITED(3)), 3);
	assert_int_equal(ending_status(SIGTERM), 143);
}

#define TRAPS(...) traits_traps(&(struct traits){ __VA_ARGS__ })

TEST(the_int_handler_of_a_shell_is_no_trap)
{
	const uint64_t shell = SIGNAL_BIT(SIGCHLD), key = SIGNAL_BIT(SIGINT);

	assert_int_equal(TRAPS(.caught = shell | key), 0);
	assert_int_equal(TRAPS(.caught = shell | key | TERM), key | TERM);
	assert_int_equal(TRAPS(.caught = key), key);
	assert_int_equal(TRAPS(.caught = HUP | USR1), HUP);
	assert_int_equal(
	    TRAPS(.opaque = true), TERM | HUP | key | SIGNAL_BIT(SIGQUIT));
}

RUN_TESTS()
