/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=supervisor sanitized limit=60 */
#include "run/verdict/triage.h"

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "base/signal_names.h"

#define TERM SIGNAL_BIT(SIGTERM)
#define SESSION .left_session = true
#define NOHUP .nohup = true, .ignores_quit = true
#define ORPHAN .orphan = true
#define DAEMONIZED ORPHAN, SESSION, .forked = true, .input = TRAITS_NULL

static const struct triage_job running = { .running = true, .wstatus = -1 };
static const struct triage_job descriptor = {
	.running = true, .wstatus = -1, .descriptor = true
};
static const struct triage_job killed = { .wstatus = SIGKILL, .handled = TERM };
static const struct triage_job trapped = { .wstatus = SIGTERM,
	.handled = TERM };
static const struct triage_job broken_pipe = { .wstatus = SIGPIPE };
static const struct triage_job reported = {
	.wstatus = 143 << 8, .descriptor = true, .phase.waiting = true
};
static const struct triage_job lingering = { .wstatus = SIGKILL,
	.phase.lingering = true };
static const struct triage_job timed_out = { .wstatus = 124 << 8,
	.phase.ended_normally = true };
static const struct triage_job succeeded = { .phase.ended_normally = true };

struct row {
	const char *name;
	const struct triage_job *job;
	struct triage_process process;
};

static void
assert_verdicts(enum triage_verdict expected, const struct row *rows)
{
	for (; rows->name != NULL; rows++) {
		struct triage_process p = rows->process;

		p.seen = true;
		p.tie = triage_tie(rows->job, &p);
		if (triage_verdict(rows->job, &p) != expected)
			fail_msg("%s: verdict %d", rows->name,
			    triage_verdict(rows->job, &p));
	}
}

static void
what_has_not_detached_or_is_awaited_is_work(void **state)
{
	static const struct row rows[] = {
		{ "a plain orphan", &killed, { ORPHAN, .tie = TRIAGE_LEFT } },
		{ "a plain child that is polled", &running,
		    { .starter = STARTER_MAY_WAIT } },
		{ "a step that looks like a trap's daemon", &trapped,
		    { DAEMONIZED, NOHUP, .tie = TRIAGE_AWAITED,
			.birth = TRIAGE_IN_HANDLER } },
		{ "a step whose shell runs a trap", &running,
		    { SESSION, .tie = TRIAGE_AWAITED,
			.starter = STARTER_WENT_ON } },
		{ "a step that is awaited later", &running,
		    { SESSION, .tie = TRIAGE_WENT_ON,
			.starter = STARTER_WAITS } },
		{ "$(setsid step)", &running,
		    { SESSION, .starter = STARTER_ATTACHED } },
		{ "nohup without a log", &killed,
		    { ORPHAN, NOHUP, .shares_output = true,
			.tie = TRIAGE_WENT_ON } },
		{ "an unseen nohup step without &", &killed,
		    { ORPHAN, .nohup = true } },
		{ NULL },
	};

	(void)state;
	assert_verdicts(TRIAGE_WORK, rows);
}

static void
what_may_be_a_step_or_a_service_is_in_doubt(void **state)
{
	static const struct row rows[] = {
		{ "nohup, then sleep", &running,
		    { NOHUP, .starter = STARTER_PAUSES } },
		{ "other work, then a poll", &running,
		    { SESSION, .tie = TRIAGE_WENT_ON,
			.starter = STARTER_MAY_WAIT } },
		{ "a possible wait after 9>&-", &descriptor,
		    { NOHUP, .starter = STARTER_MAY_WAIT } },
		{ "9>&-, then wait -n in a loop", &descriptor,
		    { NOHUP, .tie = TRIAGE_CONTESTED,
			.starter = STARTER_DISOWNS } },
		{ "one of two children", &running,
		    { NOHUP, .starter = STARTER_WAITS_FOR_SOME } },
		{ "the same after status 143", &reported,
		    { ORPHAN, NOHUP, .tie = TRIAGE_CONTESTED } },
		{ "a poll that a trap has ended", &running,
		    { NOHUP, .tie = TRIAGE_UNCLEAR, .starter = STARTER_WENT_ON,
			.birth = TRIAGE_BEFORE_SIGNAL } },
		{ "a worker that was seen with its parent", &trapped,
		    { DAEMONIZED, .tie = TRIAGE_UNCLEAR } },
		{ "a task whose worker has died", &running,
		    { ORPHAN, SESSION, .worker = true, .task = true } },
		{ "the same after a failure", &timed_out,
		    { ORPHAN, SESSION, .worker = true, .task = true } },
		{ "an unseen worker", &trapped,
		    { DAEMONIZED, .worker = true, .birth = TRIAGE_AFTER_END } },
		{ "an orphan of a job that ran no trap", &killed,
		    { ORPHAN, SESSION, .input = TRAITS_NULL_READ,
			.birth = TRIAGE_IN_HANDLER } },
		{ "an orphan from before the trap", &running,
		    { ORPHAN, SESSION, .input = TRAITS_NULL_READ,
			.birth = TRIAGE_BEFORE_SIGNAL } },
		{ "an unseen setsid &", &trapped,
		    { ORPHAN, SESSION, .input = TRAITS_NULL_READ,
			.ignores_quit = true } },
		{ "an unseen nohup &", &broken_pipe, { ORPHAN, NOHUP } },
		{ "a child of a process in doubt", &killed,
		    { .ancestor = TRIAGE_DOUBTFUL } },
		{ "its orphan", &lingering,
		    { ORPHAN, NOHUP, .birth = TRIAGE_AFTER_END } },
		{ "a nested keeper that lingers", &killed,
		    { .essential = true, .lingers = true } },
		{ "an orphan of a timeout", &timed_out,
		    { ORPHAN, .under_timeout = true } },
		{ "a step of a timeout whose status is ignored", &succeeded,
		    { ORPHAN, .timed_step = true } },
		{ NULL },
	};

	(void)state;
	assert_verdicts(TRIAGE_DOUBTFUL, rows);
}

static void
what_only_seems_left_behind_is_named(void **state)
{
	static const struct row rows[] = {
		{ "nohup, then other work", &running,
		    { NOHUP, .starter = STARTER_WENT_ON } },
		{ "setsid, then sleep", &running,
		    { SESSION, .starter = STARTER_PAUSES } },
		{ "nohup and 9>&-, then sleep", &descriptor,
		    { NOHUP, .starter = STARTER_PAUSES } },
		{ "nohup and 9>&-, then a poll", &descriptor,
		    { NOHUP, .tie = TRIAGE_UNCLEAR,
			.starter = STARTER_DISOWNS } },
		{ "a service while the trap sleeps", &running,
		    { NOHUP, .tie = TRIAGE_WENT_ON, .starter = STARTER_PAUSES,
			.birth = TRIAGE_BEFORE_SIGNAL } },
		{ "the same after the end", &killed,
		    { ORPHAN, SESSION, .tie = TRIAGE_WENT_ON } },
		{ "the daemon of a long trap", &trapped,
		    { ORPHAN, SESSION, .input = TRAITS_NULL_READ } },
		{ "a server whose launcher has polled", &killed,
		    { ORPHAN, SESSION, .server = true,
			.input = TRAITS_NULL_READ, .tie = TRIAGE_UNCLEAR } },
		{ "a service of a script that has timed out", &timed_out,
		    { ORPHAN, SESSION, .under_timeout = true,
			.tie = TRIAGE_WENT_ON } },
		{ "a daemon just before SIGPIPE", &broken_pipe,
		    { ORPHAN, SESSION } },
		{ NULL },
	};

	(void)state;
	assert_verdicts(TRIAGE_PRESUMED_DAEMON, rows);
}

static void
daemons_and_older_processes_are_spared(void **state)
{
	static const struct row rows[] = {
		{ "older than the lock", &killed, { .older = true } },
		{ "a daemon's child", &killed,
		    { .ancestor = TRIAGE_PRESUMED_DAEMON } },
		{ "an unseen daemon(3)", &killed, { DAEMONIZED } },
		{ "an orphan of an undisturbed job", &running,
		    { DAEMONIZED, .worker = true, .tie = TRIAGE_UNCLEAR } },
		{ "one whose launcher has read from it", &running,
		    { ORPHAN, SESSION, .tie = TRIAGE_ATTACHED } },
		{ "started by a trap", &trapped,
		    { ORPHAN, SESSION, .birth = TRIAGE_IN_HANDLER } },
		{ "started by a process in doubt", &lingering,
		    { ORPHAN, SESSION, .birth = TRIAGE_AFTER_END } },
		{ "spared earlier", &lingering,
		    { ORPHAN, .verdict = TRIAGE_DAEMON } },
		{ "9>&- and status 143", &reported,
		    { ORPHAN, NOHUP, .tie = TRIAGE_UNCLEAR } },
		{ "left by a script that ends in time", &succeeded,
		    { ORPHAN, .under_timeout = true } },
		{ "a task that a successful job leaves", &succeeded,
		    { ORPHAN, SESSION, .worker = true, .task = true } },
		{ "left beside a timeout", &timed_out, { ORPHAN } },
		{ "under a timeout that still runs", &timed_out,
		    { .timed_step = true } },
		{ NULL },
	};

	(void)state;
	assert_verdicts(TRIAGE_DAEMON, rows);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_has_not_detached_or_is_awaited_is_work),
		cmocka_unit_test(what_may_be_a_step_or_a_service_is_in_doubt),
		cmocka_unit_test(what_only_seems_left_behind_is_named),
		cmocka_unit_test(daemons_and_older_processes_are_spared),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
