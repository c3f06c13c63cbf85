/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=supervisor sanitized limit=60 */
#include "run/members/triage.h"

#include <signal.h>

#include "support/test.h"

#include "base/os/signal_names.h"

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
static const struct triage_job sparing = { .running = true,
	.wstatus = -1,
	.descriptor = true,
	.phase.sparing = true };
static const struct triage_job reported_by_script = { .wstatus = 143 << 8,
	.phase.waiting = true };
static const struct triage_job unreported = {
	.wstatus = -1, .descriptor = true, .phase.waiting = true
};
static const struct triage_job killed_holder = { .wstatus = SIGKILL,
	.descriptor = true };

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

TEST(what_has_not_detached_or_is_awaited_is_work)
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
		{ "an essential process that is older than the lock", &killed,
		    { .older = true, .essential = true } },
		{ "an essential child of a process in doubt", &killed,
		    { .ancestor = TRIAGE_DOUBTFUL, .essential = true } },
		{ "a step with 9>&- after status 143", &reported,
		    { ORPHAN, NOHUP, .tie = TRIAGE_AWAITED } },
		{ "nohup with the job's output, while it runs", &running,
		    { NOHUP, .shares_output = true } },
		{ "an unseen nohup step without &", &killed,
		    { ORPHAN, .nohup = true } },
		{ .name = NULL },
	};

	assert_verdicts(TRIAGE_WORK, rows);
}

TEST(what_may_be_a_step_or_a_service_is_in_doubt)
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
		{ "a hidden service with 9>&- after status 143", &reported,
		    { ORPHAN, NOHUP, .tie = TRIAGE_UNCLEAR, .unread = true } },
		{ "a worker that is started after status 143", &reported,
		    { DAEMONIZED, NOHUP, .worker = true,
			.birth = TRIAGE_AFTER_END } },
		{ "nohup without & after status 143", &reported,
		    { ORPHAN, .nohup = true, .tie = TRIAGE_UNCLEAR } },
		{ "setsid with an input after status 143", &reported,
		    { ORPHAN, SESSION, .ignores_quit = true,
			.tie = TRIAGE_UNCLEAR } },
		{ "a service of a script without a descriptor",
		    &reported_by_script,
		    { ORPHAN, NOHUP, .tie = TRIAGE_UNCLEAR } },
		{ "9>&- in a job without a status", &unreported,
		    { ORPHAN, NOHUP, .tie = TRIAGE_UNCLEAR } },
		{ "9>&- in a job that was killed", &killed_holder,
		    { ORPHAN, NOHUP, .tie = TRIAGE_UNCLEAR } },
		{ "9>&- and a possible wait, after an interruption", &sparing,
		    { SESSION, .tie = TRIAGE_UNCLEAR,
			.history.disowned = true } },
		{ "9>&- without a new session, after a loss", &descriptor,
		    { NOHUP, .tie = TRIAGE_UNCLEAR,
			.history.disowned = true } },
		{ "9>&- and a certain wait, after a loss", &descriptor,
		    { SESSION, .tie = TRIAGE_CONTESTED,
			.history.disowned = true } },
		{ "9>&- whose shell was killed", &killed_holder,
		    { ORPHAN, SESSION, .tie = TRIAGE_UNCLEAR,
			.history.disowned = true } },
		{ "an unseen nohup step with another input", &killed,
		    { ORPHAN, .nohup = true, .input = TRAITS_OTHER } },
		{ "nohup with the job's output, but without its descriptor",
		    &descriptor, { NOHUP, .shares_output = true } },
		{ "a child of a process in doubt, after a normal end",
		    &succeeded, { .ancestor = TRIAGE_DOUBTFUL } },
		{ "an orphan of a timeout", &timed_out,
		    { ORPHAN, .under_timeout = true } },
		{ "a step of a timeout whose status is ignored", &succeeded,
		    { ORPHAN, .timed_step = true } },
		{ .name = NULL },
	};

	assert_verdicts(TRIAGE_DOUBTFUL, rows);
}

TEST(what_only_seems_left_behind_is_named)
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
		{ "9>&- and a possible wait, after a loss", &descriptor,
		    { SESSION, .tie = TRIAGE_UNCLEAR,
			.history.disowned = true } },
		{ "named earlier", &lingering,
		    { ORPHAN, .verdict = TRIAGE_PRESUMED_DAEMON } },
		{ "a daemon just before SIGPIPE", &broken_pipe,
		    { ORPHAN, SESSION } },
		{ .name = NULL },
	};

	assert_verdicts(TRIAGE_PRESUMED_DAEMON, rows);
}

TEST(daemons_and_older_processes_are_spared)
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
		{ "9>&- and status 143, by its input", &reported,
		    { ORPHAN, SESSION, .input = TRAITS_NULL_READ,
			.ignores_quit = true, .tie = TRIAGE_UNCLEAR } },
		{ "nohup without a log, which its starter has left", &running,
		    { ORPHAN, NOHUP, .shares_output = true } },
		{ "a service of a job that has succeeded", &succeeded,
		    { ORPHAN, SESSION, .tie = TRIAGE_WENT_ON } },
		{ "left beside a timeout", &timed_out, { ORPHAN } },
		{ "under a timeout that still runs", &timed_out,
		    { .timed_step = true } },
		{ .name = NULL },
	};

	assert_verdicts(TRIAGE_DAEMON, rows);
}

#define SEEN_ORPHAN ORPHAN, .seen = true
#define LAUNCHED SEEN_ORPHAN, SESSION, .birth = TRIAGE_IN_HANDLER
#define SERVICE SEEN_ORPHAN, SESSION, .input = TRAITS_NULL_READ
#define SERVER SEEN_ORPHAN, .server = true

static const struct tie_case {
	const char *name;
	enum triage_tie expected;
	struct triage_job job;
	struct triage_process process;
} ties[] = {
	{ "a daemon whose launcher has waited until it was ready", TRIAGE_LEFT,
	    { .running = true },
	    { DAEMONIZED, .seen = true, .tie = TRIAGE_AWAITED } },
	{ "an awaited setsid step", TRIAGE_AWAITED, { .running = true },
	    { SERVICE, .tie = TRIAGE_AWAITED } },
	{ "an awaited fork that has kept its input", TRIAGE_AWAITED,
	    { .running = true },
	    { SEEN_ORPHAN, SESSION, .forked = true, .tie = TRIAGE_AWAITED } },
	{ "an awaited fork that has kept its session", TRIAGE_AWAITED,
	    { .running = true },
	    { SEEN_ORPHAN, .forked = true, .input = TRAITS_NULL,
		.tie = TRIAGE_AWAITED } },
	{ "an orphan that a survey would have found as a step", TRIAGE_LEFT,
	    { .wstatus = SIGKILL }, { SEEN_ORPHAN, .missed = true } },
	{ "an orphan after KILL", TRIAGE_NEW,
	    { .running = true, .phase.killing = true }, { SERVICE } },
	{ "a new orphan after KILL", TRIAGE_NEW, { .phase.killing = true },
	    { SEEN_ORPHAN, .birth = TRIAGE_AFTER_END } },
	{ "an orphan of a job that cannot be read", TRIAGE_NEW,
	    { .running = true, .unknown = true }, { SEEN_ORPHAN } },
	{ "an orphan that cannot be read", TRIAGE_NEW, { .running = true },
	    { ORPHAN } },
	{ "the orphan of a daemon", TRIAGE_INHERITED, { .running = true },
	    { SEEN_ORPHAN, .tie = TRIAGE_INHERITED } },
	{ "from the trap of a running job", TRIAGE_LEFT,
	    { .running = true, .wstatus = -1 }, { LAUNCHED } },
	{ "from a trap that has exited", TRIAGE_LEFT, { .wstatus = 1 << 8 },
	    { LAUNCHED } },
	{ "from the trap of a step", TRIAGE_LEFT,
	    { .wstatus = SIGTERM, .step_traps = true }, { LAUNCHED } },
	{ "no trap runs on KILL", TRIAGE_NEW,
	    { .wstatus = SIGKILL, .step_traps = true }, { LAUNCHED } },
	{ "from a trap, without a status", TRIAGE_LEFT,
	    { .wstatus = -1, .handled = TERM }, { LAUNCHED } },
	{ "without a trap or a status", TRIAGE_NEW, { .wstatus = -1 },
	    { LAUNCHED } },
	{ "a shell's INT handler is no trap", TRIAGE_NEW,
	    { .wstatus = SIGINT, .handled = SIGNAL_BIT(SIGINT) },
	    { LAUNCHED } },
	{ "a service of a job without a trap", TRIAGE_NEW,
	    { .wstatus = SIGTERM }, { SERVICE } },
	{ "a service whose signals are hidden", TRIAGE_NEW, { .wstatus = 0 },
	    { SERVICE, .opaque = true } },
	{ "a service that its shell may have awaited", TRIAGE_UNCLEAR,
	    { .wstatus = 0 }, { SERVICE, .tie = TRIAGE_UNCLEAR } },
	{ "an orphan with an input", TRIAGE_NEW, { .wstatus = 0 },
	    { SEEN_ORPHAN, SESSION } },
	{ "a worker without an input", TRIAGE_NEW, { .wstatus = 0 },
	    { SERVICE, .worker = true } },
	{ "an unseen server", TRIAGE_WENT_ON, { .wstatus = SIGKILL },
	    { SERVER, SESSION, .input = TRAITS_NULL } },
	{ "a server with an input", TRIAGE_NEW, { .wstatus = SIGKILL },
	    { SERVER, SESSION } },
	{ "a server in the job's session", TRIAGE_NEW, { .wstatus = SIGKILL },
	    { SERVER, .input = TRAITS_NULL } },
	{ "a server whose launcher was hidden", TRIAGE_NEW,
	    { .wstatus = SIGKILL },
	    { SERVER, SESSION, .input = TRAITS_NULL, .unread = true } },
	{ "a server that may have been awaited", TRIAGE_CONTESTED,
	    { .wstatus = SIGKILL },
	    { SERVER, SESSION, .input = TRAITS_NULL,
		.tie = TRIAGE_CONTESTED } },
	{ "a child of a process in doubt", TRIAGE_UNCLEAR, { .running = true },
	    { .ancestor = TRIAGE_DOUBTFUL, .starter = STARTER_WAITS } },
	{ "other work in a job that cannot be read", TRIAGE_UNCLEAR,
	    { .running = true, .unknown = true },
	    { .starter = STARTER_WENT_ON } },
	{ "other work after the job's end", TRIAGE_UNCLEAR,
	    { .running = false }, { .starter = STARTER_WENT_ON } },
	{ "other work in a trap that outlasts the job", TRIAGE_WENT_ON,
	    { .running = false },
	    { .starter = STARTER_WENT_ON, .birth = TRIAGE_IN_HANDLER } },
	{ "a poll after a wait", TRIAGE_CONTESTED, { .running = true },
	    { .starter = STARTER_POLLS, .tie = TRIAGE_CONTESTED } },
	{ "a young child", TRIAGE_NEW, { .running = true },
	    { .young = true, .seen = true } },
	{ "a young child that cannot be read", TRIAGE_UNCLEAR,
	    { .running = true }, { .young = true } },
	{ "an older child", TRIAGE_UNCLEAR, { .running = true },
	    { .seen = true } },
	{ "a child whose parent is no longer spared", TRIAGE_UNCLEAR,
	    { .running = true }, { .tie = TRIAGE_INHERITED } },
};

TEST(the_tie_to_the_starter_changes_only_with_evidence)
{
	for (size_t i = 0; i < COUNT(ties); i++) {
		enum triage_tie tie =
		    triage_tie(&ties[i].job, &ties[i].process);

		if (tie != ties[i].expected)
			fail_msg("%s: tie %d", ties[i].name, tie);
	}
}

TEST(only_a_status_of_timeout_cuts_its_orphans_off)
{
	const struct triage_process p = { ORPHAN, .under_timeout = true };

	for (int status = 0; status < 256; status++) {
		const struct triage_job job = { .wstatus = status << 8,
			.phase.ended_normally = true };
		bool expired = status == 124 || status == 130 ||
			       status == 137 || status == 143;

		assert_int_equal(triage_verdict(&job, &p),
		    expired ? TRIAGE_DOUBTFUL : TRIAGE_DAEMON);
	}
}

#define PROCESS(...) (&(struct triage_process){ __VA_ARGS__ })

TEST(a_trap_of_the_parent_makes_a_cleanup)
{
	struct triage_job job = { .group_signals = TERM };

	assert_true(triage_is_cleanup(&job, PROCESS(.parent_traps = TERM)));
	assert_false(triage_is_cleanup(
	    &job, PROCESS(.parent_traps = SIGNAL_BIT(SIGHUP))));
	job.unwatched = true;
	assert_false(triage_is_cleanup(&job,
	    PROCESS(.parent_traps = TERM, .birth = TRIAGE_BEFORE_SIGNAL)));
	assert_true(triage_is_cleanup(
	    &job, PROCESS(.parent_traps = TERM, .birth = TRIAGE_IN_HANDLER)));
}

TEST(a_step_was_awaited_or_is_a_worker)
{
	assert_true(triage_is_step(PROCESS(.tie = TRIAGE_AWAITED)));
	assert_true(triage_is_step(PROCESS(.tie = TRIAGE_CONTESTED)));
	assert_true(
	    triage_is_step(PROCESS(.tie = TRIAGE_UNCLEAR, .worker = true)));
	assert_false(triage_is_step(PROCESS(.tie = TRIAGE_UNCLEAR)));
	assert_false(
	    triage_is_step(PROCESS(.tie = TRIAGE_WENT_ON, .worker = true)));
	assert_false(triage_is_step(PROCESS(ORPHAN, .worker = true)));
	assert_true(
	    triage_is_detached_worker(PROCESS(SESSION, .worker = true)));
	assert_false(triage_is_detached_worker(PROCESS(SESSION)));
	assert_false(triage_is_detached_worker(PROCESS(.worker = true)));
	assert_false(triage_is_detached_worker(
	    PROCESS(ORPHAN, SESSION, .worker = true)));
}

RUN_TESTS()
