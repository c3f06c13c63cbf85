/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=supervisor sanitized limit=60 */
#include "run/verdict/interrupt.h"

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "run/verdict/traits.h"

#define EXITED(status) ((status) << 8)
#define UNKNOWN (-1)
#define TERM SIGNAL_BIT(SIGTERM)
#define HUP SIGNAL_BIT(SIGHUP)
#define USR1 SIGNAL_BIT(SIGUSR1)

#define assert_decides(action, ...)                                     \
	assert_int_equal(                                               \
	    interrupt_decide(&(struct interrupt_facts){ __VA_ARGS__ }), \
	    INTERRUPT_##action)

static void
an_undisturbed_job_leaves_its_processes_whatever_its_status(void **state)
{
	(void)state;
	for (int status = 0; status < 256; status++)
		assert_decides(LEAVE, .wstatus = EXITED(status));
	assert_decides(LEAVE, .wstatus = UNKNOWN, .unwatched = true);
	assert_decides(LEAVE, .wstatus = -2, .running = true, .kill_all = true);
	assert_decides(LEAVE, .wstatus = EXITED(1), .received = USR1);
}

static void
a_death_by_any_signal_stops_the_work(void **state)
{
	(void)state;
	for (int number = 1; number <= 64; number++)
		assert_decides(STOP_WORK, .wstatus = number);
	assert_decides(STOP_WORK, .wstatus = EXITED(128 + SIGUSR1),
	    .received = USR1, .forwarded = USR1);
}

static void
a_deleted_file_stops_nothing(void **state)
{
	(void)state;
	assert_decides(LEAVE, .wstatus = EXITED(1), .abandoned = true);
	assert_decides(WAIT_WORK, .wstatus = SIGKILL, .abandoned = true);
	assert_decides(WAIT_WORK, .wstatus = UNKNOWN, .waiter_died = true,
	    .abandoned = true);
}

static void
an_exit_after_a_stop_request_spares_daemons(void **state)
{
	const int requests[] = { SIGTERM, SIGINT, SIGQUIT };

	(void)state;
	for (size_t i = 0; i < 3; i++) {
		uint64_t bit = SIGNAL_BIT(requests[i]);

		assert_decides(STOP_WORK, .received = bit, .forwarded = bit);
		assert_decides(STOP_WORK, .received = bit,
		    .wstatus = EXITED(128 + requests[i]));
		assert_decides(WAIT_WORK, .unwatched = true,
		    .wstatus = EXITED(128 + requests[i]));
	}
	assert_decides(STOP_WORK, .wstatus = UNKNOWN, .received = TERM);
}

static void
hup_counts_only_with_a_failure(void **state)
{
	(void)state;
	assert_decides(LEAVE, .received = HUP, .forwarded = HUP);
	assert_decides(STOP_WORK, .wstatus = EXITED(1), .received = HUP);
}

static void
wait_all_waits_unless_netflock_got_the_fatal_signal(void **state)
{
	(void)state;
	assert_decides(WAIT, .wait_all = true);
	assert_decides(WAIT, .wait_all = true, .received = TERM);
	assert_decides(WAIT, .wait_all = true, .wstatus = SIGKILL);
	assert_decides(
	    STOP_ALL, .wait_all = true, .wstatus = SIGTERM, .received = TERM);
}

static void
kill_all_spares_nothing(void **state)
{
	(void)state;
	assert_decides(STOP_ALL, .kill_all = true);
	assert_decides(STOP_ALL, .kill_all = true, .received = TERM);
}

static void
a_timeout_matters_only_after_a_normal_end(void **state)
{
	(void)state;
	assert_decides(WAIT_TIMED, .timed = true);
	assert_decides(WAIT_TIMED, .timed = true, .wstatus = EXITED(124));
	assert_decides(STOP_WORK, .timed = true, .wstatus = SIGKILL);
	assert_decides(WAIT, .timed = true, .wait_all = true);
	assert_decides(LEAVE, .timed = true, .abandoned = true);
	assert_decides(LEAVE, .timed = true, .wstatus = -2, .running = true);
}

static void
an_advisory_lease_leaves_all_unless_the_user_says_otherwise(void **state)
{
	(void)state;
	assert_decides(LEAVE, .advisory = true, .wstatus = SIGKILL);
	assert_decides(STOP_WORK, .advisory = true, .received = TERM);
	assert_decides(LEAVE, .advisory = true, .timed = true);
	assert_decides(WAIT, .advisory = true, .wait_all = true);
	assert_decides(STOP_ALL, .advisory = true, .kill_all = true);
}

static void
an_inference_keeps_the_lock_but_stops_nothing(void **state)
{
	(void)state;
	assert_decides(WAIT_WORK, .wstatus = UNKNOWN, .inferred = true);
	assert_decides(WAIT_WORK, .wstatus = EXITED(129), .unwatched = true);
	assert_decides(LEAVE, .wstatus = EXITED(128), .unwatched = true);
}

static void
a_status_above_128_can_report_a_forwarded_signal(void **state)
{
	(void)state;
	assert_decides(STOP_WORK, .wstatus = EXITED(128 + 64),
	    .forwarded = SIGNAL_BIT(64));
	assert_decides(LEAVE, .wstatus = EXITED(128), .forwarded = UINT64_MAX);
	assert_decides(
	    LEAVE, .wstatus = EXITED(128 + 65), .forwarded = UINT64_MAX);
}

static void
a_wait_status_becomes_that_of_a_shell(void **state)
{
	(void)state;
	assert_int_equal(interrupt_status(UNKNOWN), -1);
	assert_int_equal(interrupt_status(EXITED(3)), 3);
	assert_int_equal(interrupt_status(SIGTERM), 143);
}

#define TRAPS(...) interrupt_traps(&(struct traits){ __VA_ARGS__ })

static void
the_int_handler_of_a_shell_is_no_trap(void **state)
{
	const uint64_t shell = SIGNAL_BIT(SIGCHLD), key = SIGNAL_BIT(SIGINT);

	(void)state;
	assert_int_equal(TRAPS(.caught = shell | key), 0);
	assert_int_equal(TRAPS(.caught = shell | key | TERM), key | TERM);
	assert_int_equal(TRAPS(.caught = key), key);
	assert_int_equal(TRAPS(.caught = HUP | USR1), HUP);
	assert_int_equal(
	    TRAPS(.opaque = true), TERM | HUP | key | SIGNAL_BIT(SIGQUIT));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
		    an_undisturbed_job_leaves_its_processes_whatever_its_status),
		cmocka_unit_test(a_death_by_any_signal_stops_the_work),
		cmocka_unit_test(a_deleted_file_stops_nothing),
		cmocka_unit_test(an_exit_after_a_stop_request_spares_daemons),
		cmocka_unit_test(hup_counts_only_with_a_failure),
		cmocka_unit_test(
		    wait_all_waits_unless_netflock_got_the_fatal_signal),
		cmocka_unit_test(kill_all_spares_nothing),
		cmocka_unit_test(a_timeout_matters_only_after_a_normal_end),
		cmocka_unit_test(
		    an_advisory_lease_leaves_all_unless_the_user_says_otherwise),
		cmocka_unit_test(an_inference_keeps_the_lock_but_stops_nothing),
		cmocka_unit_test(
		    a_status_above_128_can_report_a_forwarded_signal),
		cmocka_unit_test(a_wait_status_becomes_that_of_a_shell),
		cmocka_unit_test(the_int_handler_of_a_shell_is_no_trap),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
