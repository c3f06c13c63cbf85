/* SPDX-License-Identifier: MIT */
#include "run/supervise/interrupt.h"

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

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

static bool
is_spared(struct interrupt_job job, struct interrupt_process p)
{
	p.seen = true;
	p.tie = interrupt_tie(&job, &p);
	return interrupt_spares(&job, &p);
}
#define SPARED(job, ...) \
	is_spared(job, (struct interrupt_process){ __VA_ARGS__ })
#define ORPHAN .orphan = true, .left_session = true

static const struct interrupt_job running = { .running = true, .wstatus = -1 };
static const struct interrupt_job killed = { .wstatus = SIGKILL,
	.handled = TERM };
static const struct interrupt_job trapped = { .wstatus = SIGTERM,
	.handled = TERM };

static void
a_step_is_work_whatever_it_looks_like(void **state)
{
	(void)state;
	assert_false(SPARED(trapped, ORPHAN, .tie = INTERRUPT_AWAITED,
	    .nohup = true, .forked = true, .input = TRAITS_NULL_READ,
	    .birth = INTERRUPT_IN_HANDLER));
	assert_false(SPARED(running, .left_session = true,
	    .tie = INTERRUPT_AWAITED, .starter = STARTER_WENT_ON));
	assert_false(SPARED(running, .left_session = true,
	    .tie = INTERRUPT_DETACHED, .starter = STARTER_WAITS));
}

static void
in_doubt_exclusion_wins(void **state)
{
	(void)state;
	assert_false(SPARED(killed, ORPHAN, .input = TRAITS_NULL_READ,
	    .birth = INTERRUPT_IN_HANDLER));
	assert_false(SPARED(trapped, ORPHAN, .tie = INTERRUPT_UNCLEAR,
	    .birth = INTERRUPT_EARLIER));
	assert_false(SPARED(running, ORPHAN, .birth = INTERRUPT_BEFORE_SIGNAL));
	assert_false(SPARED(killed, .orphan = true, .nohup = true,
	    .tie = INTERRUPT_BACKGROUND));
	assert_false(SPARED(running, .nohup = true, .redirected = true,
	    .tie = INTERRUPT_DETACHED, .starter = STARTER_MAY_WAIT));
	assert_false(SPARED(trapped, .orphan = true, .nohup = true,
	    .input = TRAITS_NULL_READ, .birth = INTERRUPT_EARLIER));
}

static void
daemons_and_older_processes_are_spared(void **state)
{
	(void)state;
	assert_true(SPARED(killed, .older = true));
	assert_true(SPARED(killed, .inherits = true));
	assert_true(
	    SPARED(killed, ORPHAN, .forked = true, .input = TRAITS_NULL));
	assert_true(SPARED(killed, ORPHAN, .tie = INTERRUPT_BACKGROUND));
	assert_true(SPARED(running, ORPHAN, .birth = INTERRUPT_EARLIER));
	assert_true(SPARED(trapped, ORPHAN, .birth = INTERRUPT_IN_HANDLER));
	assert_false(SPARED(killed, .orphan = true, .tie = INTERRUPT_DETACHED));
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
		cmocka_unit_test(a_step_is_work_whatever_it_looks_like),
		cmocka_unit_test(in_doubt_exclusion_wins),
		cmocka_unit_test(daemons_and_older_processes_are_spared),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
