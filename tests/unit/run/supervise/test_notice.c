/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=supervisor limit=60 */
/* The supervisor's messages (notice.h and survivors.h), in a loop without a
 * job. */
#include "run/supervise/notice.h"

#include <sys/prctl.h>
#include <unistd.h>

#include "base/syslog.h"
#include "base/time/duration.h"
#include "base/time/schedule.h"
#include "cmocka/clock.h"
#include "lock/backend.h"
#include "run/child.h"
#include "run/members/clients.h"
#include "run/supervise/renewal.h"
#include "run/supervise/survivors.h"
#include "run/transcript.h"
#include "run/workload/workload.h"

#define SCRIPT .locked = true, .losable = true
#define COMMAND .foreground = true, SCRIPT
#define ONE                                    \
	{                                      \
		.count = 1, .pids = { NOBODY } \
	}
#define TWO { .count = 2, .pids = { NOBODY, NOBODY + 1 } }
#define ONE_TEXT "5000001 ()"
#define TWO_TEXT "5000001 (), 5000002 ()"
#define OVERDUE "lock lost: it could not be renewed in time"

static struct fixture {
	struct loop loop;
	struct plan_policy policy;
	struct page page;
	struct lock lock;
	struct lock_backend backend;
	struct workload work;
	struct workload_stopped record;
	struct failure failure;
	bool front_gone;
	/* What the renewal was given: */
	char named[LIMIT_SURVIVORS];
	bool prompt;
} t;

bool
syslog_send(const char *, int, const char *)
{
	return true;
}

bool
syslog_is_journal(int, const char *)
{
	return false;
}

void
renewal_name_survivors(
    struct renewal *, const struct lock_survivors *s, bool prompt)
{
	snprintf(t.named, sizeof(t.named), "%s", s->names);
	t.prompt = prompt;
}

static bool
say(struct loop *, enum message_event event, const char *text)
{
	if (!t.front_gone)
		transcript_add(event, text);
	return !t.front_gone;
}

struct row {
	const char *name;
	struct plan_policy policy;
	struct plan plan;
	unsigned todo;
	const char *why;     /* the last request has failed */
	const char *failure; /* as recorded on the page */
	bool said, verbose;
	int status;
	const char *expected;
};

/* The lease has 12 s left. */
static struct loop *
prepare(const struct row *row)
{
	static const struct loop_role role = { .say = say };
	static const struct workload_kind command = { .noun = "command" },
					  script = { .noun = "script" };

	memset(&t, 0, sizeof(t));
	clock_now = MS(100000);
	t.policy = row->policy;
	terms_init(&t.policy.terms, 30000, -1, -1);
	expiry_init(&t.page.lease, &t.policy.terms, MS(112000));
	t.backend.can = LOCK_HAS_OWNERS | LOCK_HAS_SURVIVORS;
	t.lock = (struct lock){ .backend = &t.backend, .want.name = "job" };
	t.work.kind = t.policy.foreground ? &command : &script;
	t.loop = (struct loop){ .role = &role,
		.job = { .page = &t.page,
		    .lock = &t.lock,
		    .work = &t.work,
		    .reset_call = "RESET",
		    .reset_now_call = "RESET NOW" },
		.plan = row->plan,
		.failure = &t.page.failure,
		.actions.todo = row->todo,
		.renewal = (struct renewal *)&t };
	t.loop.plan.policy = &t.policy;
	if (row->plan.shutdown_at == 0)
		t.loop.plan.shutdown_at = DEADLINE_NEVER;
	if (row->why != NULL)
		failure_set(&t.loop.why, STATUS_UNAVAILABLE, "%s", row->why);
	if (row->failure != NULL)
		failure_set(&t.page.failure, STATUS_LOST, "%s", row->failure);
	t.page.said = row->said;
	message_level(row->verbose ? MESSAGE_VERBOSE : MESSAGE_NORMAL);
	message_divert(transcript_take, NULL);
	return &t.loop;
}

static void
check_rows(const struct row *rows, size_t count, void (*act)(struct loop *))
{
	for (const struct row *row = rows; row < rows + count; row++) {
		act(prepare(row));
		check_transcript(row->name, row->expected);
	}
}

static const struct row command = { .policy = { COMMAND } };
static const struct row advisory = { .policy = { COMMAND, .advisory = true },
	.plan.stage = PLAN_RUNNING };

TEST(each_action_has_its_message)
{
	static const struct row rows[] = {
		{ .name = "nothing" },
		{ .name = "a loss",
		    .policy = { COMMAND },
		    .plan.lock = PLAN_LOST,
		    .todo = PLAN_SAY_LOST,
		    .failure = "gone",
		    .expected = "lost: gone; stopping the command" },
		{ .name = "a reset",
		    .plan.lock = PLAN_RESET,
		    .todo = PLAN_SAY_LOST,
		    .failure = "gone",
		    .expected = "reset: gone; stopping the script" },
		{ .name = "--on-lost warn",
		    .policy.warn_only = true,
		    .plan.lock = PLAN_RESET,
		    .todo = PLAN_SAY_LOST,
		    .failure = "gone",
		    .expected =
			"reset: gone; the script continues without it" },
		{ .name = "a reset that stops the job in spite of that",
		    .policy.warn_only = true,
		    .plan.lock = PLAN_RESET_PENDING,
		    .todo = PLAN_SAY_LOST,
		    .failure = "gone",
		    .expected = "reset: gone; stopping the script" },
		{ .name = "a loss at the end",
		    .plan.lock = PLAN_LOST,
		    .todo = PLAN_SAY_LOST_AT_END,
		    .failure = "gone",
		    .expected = "lost: gone; the command has ended, but did "
				"not hold it throughout" },
		{ .name = "a timeout",
		    .policy.max_runtime = MS(90000),
		    .todo = PLAN_SAY_TIMEOUT,
		    .expected = "timed out: the command ran longer than 1m30s; "
				"stopping it" },
		{ .name = "children",
		    .todo = PLAN_SAY_LEFT_BEHIND,
		    .expected = "note: the command ended and left processes "
				"behind; they run without the lock" },
		{ .name = "a renewal that hangs",
		    .todo = PLAN_SAY_RENEWAL_HANGS,
		    .expected = "warning: cannot release the lock: the renewal "
				"hangs; it expires in 12s" },
		{ .name = "a job that can be stopped in time",
		    .todo = PLAN_SAY_SLOW },
	};

	check_rows(rows, COUNT(rows), notice_actions);
}

TEST(a_loss_is_recorded_with_its_reason)
{
	notice_record_loss(prepare(&command));
	assert_int_equal(t.page.failure.status, STATUS_LOST);
	assert_string_equal(t.page.failure.text, OVERDUE);
	notice_record_loss(prepare(&(struct row){ .why = "it was reset" }));
	assert_string_equal(t.page.failure.text, "lock lost: it was reset");
}

TEST(only_a_delivered_reason_for_a_stop_counts_as_said)
{
	for (enum message_event event = 0; event < MESSAGE_EVENTS; event++) {
		bool is_reason =
		    event == MESSAGE_LOST || event == MESSAGE_RESET ||
		    event == MESSAGE_TIMED_OUT || event == MESSAGE_ERROR;

		notice_say(prepare(&command), event, "text");
		assert_int_equal(t.page.said, is_reason);
	}
	notice_say(
	    prepare(&(struct row){ .said = true }), MESSAGE_NOTE, "text");
	assert_true(t.page.said);
	notice_say(prepare(&(struct row){ .plan.cause = PLAN_KEEPER_DIED }),
	    MESSAGE_ERROR, "text");
	assert_false(t.page.said);
	prepare(&command);
	t.front_gone = true;
	notice_say(&t.loop, MESSAGE_LOST, "text");
	assert_false(t.page.said);
	transcript[0] = '\0';
}

TEST(trouble_with_an_advisory_lease_causes_no_mail)
{
	static const struct {
		enum message_event event;
		const char *normal, *service;
	} rows[] = {
		{ .event = MESSAGE_OUTAGE,
		    .normal = "note: x",
		    .service = "outage: x" },
		{ .event = MESSAGE_RECOVERED,
		    .normal = "note: x",
		    .service = "recovered: x" },
		{ .event = MESSAGE_RESTORED,
		    .normal = "note: x",
		    .service = "restored: x" },
		{ .event = MESSAGE_WARNING,
		    .normal = "note: x",
		    .service = "note: x" },
		{ .event = MESSAGE_RESET,
		    .normal = "reset: x",
		    .service = "reset: x" },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		notice_say(prepare(&advisory), rows[i].event, "x");
		check_transcript("from cron", rows[i].normal);
		message_level(MESSAGE_SERVICE);
		notice_say(&t.loop, rows[i].event, "x");
		check_transcript("in a loop", rows[i].service);
	}
}

TEST(an_outage_says_what_becomes_of_the_lock)
{
#define CANNOT_RENEW "cannot renew the lock: down; still trying, "
	notice_renewal(prepare(&command), MESSAGE_OUTAGE, "down");
	check_transcript(
	    "a lease", "outage: " CANNOT_RENEW "it expires in 12s");
	clock_now = MS(200000);
	notice_renewal(&t.loop, MESSAGE_OUTAGE, "down");
	check_transcript("expired", "outage: " CANNOT_RENEW "it expires in 0s");
	t.lock.want.endless = true;
	notice_renewal(&t.loop, MESSAGE_OUTAGE, "down");
	check_transcript(
	    "endless", "outage: " CANNOT_RENEW "it stays until 'RESET'");
	notice_renewal(prepare(&advisory), MESSAGE_OUTAGE, "down");
	check_transcript(
	    "advisory", "note: " CANNOT_RENEW "and the command continues");
	t.loop.plan.stage = PLAN_STOPPING;
	notice_renewal(&t.loop, MESSAGE_OUTAGE, "down");
	check_transcript("stopping", "note: " CANNOT_RENEW "it expires in 12s");
	notice_renewal(prepare(&command), MESSAGE_RECOVERED, "up");
	notice_renewal(&t.loop, MESSAGE_WARNING, "");
	check_transcript("other news", "recovered: up");
}

TEST(a_lease_that_is_too_short_for_the_job_is_reported_once)
{
	char expected[256];
	int64_t ttl_ms;
	char said[24];

	prepare(&(struct row){ .policy = { COMMAND }, .todo = PLAN_SAY_SLOW });
	t.page.lease.stopping = MS(600000);
	ttl_ms = expiry_needs_ttl_ms(&t.page.lease);
	t.loop.actions.todo = 0;
	notice_actions(&t.loop);
	check_transcript("not asked", NULL);
	t.loop.actions.todo = PLAN_SAY_SLOW;
	notice_actions(&t.loop);
	notice_actions(&t.loop);
	snprintf(expected, sizeof(expected),
	    "warning: if the lock is lost, the command cannot be stopped in "
	    "time: it has too many processes, or the host is too busy; --ttl "
	    "%s would be enough",
	    duration_format(said, sizeof(said), ttl_ms));
	check_transcript("too short", expected);
	t.page.lease.stopping = 0;
	notice_actions(&t.loop);
	t.page.lease.stopping = MS(600000);
	notice_renewal(&t.loop, MESSAGE_OUTAGE, "down");
	assert_non_null(strstr(transcript, expected));
	transcript[0] = '\0';
}

TEST(a_failed_release_says_whether_the_run_counts)
{
#define CANNOT_RELEASE \
	"warning: cannot release the lock: down; it expires in 12s"
#define UNREPLICATED                                                          \
	"warning: the lock is released, but down; after a failover this run " \
	"may not count "
	static const struct schedule schedule;

	prepare(&(struct row){ .plan.ran = true, .why = "down" });
	notice_unreleased(&t.loop, false);
	check_transcript("a plain run", CANNOT_RELEASE);
	t.policy.once = true;
	notice_unreleased(&t.loop, false);
	check_transcript("--once-per",
	    CANNOT_RELEASE ", and this run does not count for --once-per");
	notice_unreleased(&t.loop, true);
	check_transcript("--once-per", UNREPLICATED "for --once-per");
	t.lock.want.schedule = &schedule;
	notice_unreleased(&t.loop, false);
	check_transcript("--schedule",
	    CANNOT_RELEASE ", and this run does not count as a success");
	notice_unreleased(&t.loop, true);
	check_transcript("--schedule", UNREPLICATED "as a success");
}

#define KEEPER "the lock's keeper process was "
#define KILLED "; the command was killed"
#define TAKEOVER(how) .ran = true, .cause = PLAN_KEEPER_##how

static const struct row failures[] = {
	{ .name = "a success", .plan.ran = true },
	{ .name = "a loss",
	    .plan = { .ran = true, .lock = PLAN_LOST, .cause = PLAN_LOCK_LOSS },
	    .failure = "gone",
	    .status = 76,
	    .expected = "gone" },
	{ .name = "a timeout",
	    .policy.max_runtime = MS(1500),
	    .plan = { .ran = true, .cause = PLAN_TIMEOUT },
	    .status = 124,
	    .expected = "the command ran longer than 1.5s" },
	{ .name = "a dead keeper",
	    .plan = { TAKEOVER(DIED) },
	    .status = 70,
	    .expected = KEEPER "killed" KILLED },
	{ .name = "before the start",
	    .plan.cause = PLAN_KEEPER_DIED,
	    .status = 70,
	    .expected = KEEPER "killed" },
	{ .name = "a stopped keeper",
	    .plan = { TAKEOVER(STOPPED) },
	    .why = "down",
	    .status = 76,
	    .expected = KEEPER "stopped" KILLED },
	{ .name = "late before the start",
	    .plan.cause = PLAN_KEEPER_STOPPED,
	    .status = 69,
	    .expected = KEEPER "stopped" },
	{ .name = "a loss that was not reported",
	    .plan = { TAKEOVER(DIED), .lock = PLAN_LOST },
	    .failure = "gone",
	    .status = 76,
	    .expected = "gone" KILLED },
	{ .name = "a loss before the start",
	    .plan = { .cause = PLAN_KEEPER_DIED, .lock = PLAN_LOST },
	    .failure = "gone",
	    .status = 69,
	    .expected = KEEPER "killed" },
	{ .name = "a loss that was reported",
	    .plan = { TAKEOVER(STOPPED), .lock = PLAN_LOST },
	    .failure = "gone",
	    .said = true,
	    .status = 76,
	    .expected = KEEPER "stopped" KILLED },
	{ .name = "a failed release",
	    .plan = { TAKEOVER(DIED) },
	    .why = "down",
	    .status = 70,
	    .expected =
		KEEPER "killed" KILLED "; the lock was not released: down" },
	{ .name = "survivors",
	    .plan = { TAKEOVER(DIED), .keeping = PLAN_DROPPED },
	    .why = "down",
	    .status = 70,
	    .expected =
		KEEPER "killed" KILLED ", but some of its processes survived: "
		       "the lock is left to expire" },
};

TEST(the_front_describes_what_went_wrong)
{
	struct failure f;

	for (size_t i = 0; i < COUNT(failures); i++) {
		prepare(&failures[i])->failure = &t.failure;
		notice_failure(&t.loop, &f);
		CHECK(failures[i].name, f.status, failures[i].status);
		check_text(failures[i].name, f.text, failures[i].expected);
	}
	prepare(&failures[1])->failure = &t.failure;
	failure_set(&t.failure, STATUS_LOST, "seen by the front");
	notice_failure(&t.loop, &f);
	assert_string_equal(f.text, "seen by the front");
}

static void
record(const char *name)
{
	struct workload_name *entry = &t.record.all[t.record.count++];

	entry->pid = (pid_t)t.record.count;
	snprintf(entry->name, sizeof(entry->name), "%s", name);
	t.work.record = &t.record;
}

/* The second call must add nothing. */
static void
stop_two(struct loop *l)
{
	record("sh");
	record("sleep");
	survivors_say_stopped(l);
	survivors_say_stopped(l);
}

#define STOPPED "; stopped 1 (sh), 2 (sleep)"
#define INTERRUPTED .stage = PLAN_STOPPING, .cause = PLAN_INTERRUPTED

static const struct row causes[] = {
	{ .name = "a signal",
	    .policy = { COMMAND },
	    .plan = { INTERRUPTED },
	    .expected = "warning: the command was interrupted" STOPPED },
	{ .name = "a shutdown",
	    .policy = { COMMAND },
	    .plan = { INTERRUPTED, .shutdown_at = MS(100000) },
	    .expected = "warning: the command did not end within "
			"--stop-timeout" STOPPED },
	{ .name = "a dead front",
	    .policy = { COMMAND, .kill_all = true },
	    .plan.cause = PLAN_FRONT_DIED,
	    .expected = "warning: netflock was killed" STOPPED },
	{ .name = "--kill-all after a failure",
	    .policy = { COMMAND, .kill_all = true },
	    .plan = { INTERRUPTED, .wstatus = EXITED(1) },
	    .expected = "warning: the command has ended, and "
			"--kill-all is set" STOPPED },
	{ .name = "--kill-all after a success",
	    .policy = { COMMAND, .kill_all = true },
	    .plan = { INTERRUPTED },
	    .expected = "syslog: the command has ended, and --kill-all "
			"is set" STOPPED },
	{ .name = "the same with -v",
	    .policy = { COMMAND, .kill_all = true },
	    .plan = { INTERRUPTED },
	    .verbose = true,
	    .expected = "warning: the command has ended, and "
			"--kill-all is set" STOPPED },
	{ .name = "a step after an inner timeout",
	    .policy = { COMMAND },
	    .plan = { INTERRUPTED, .main_ending = ENDING_INNER_TIMEOUT },
	    .expected = "warning: the command has ended before its "
			"step" STOPPED },
	{ .name = "a reset of a detached process",
	    .policy = { COMMAND },
	    .plan = { .cause = PLAN_LOCK_LOSS,
		.lock = PLAN_RESET_PENDING,
		.ending = ENDING_LINGERING_RESET },
	    .failure = "reset",
	    .expected = "warning: reset" STOPPED },
	{ .name = "the same after an inner timeout",
	    .policy = { COMMAND },
	    .plan = { INTERRUPTED, .main_ending = ENDING_INNER_TIMEOUT,
		.lock = PLAN_RESET_PENDING, .kept = true },
	    .failure = "reset",
	    .expected = "warning: reset" STOPPED },
	{ .name = "a command's timeout has its own message",
	    .policy = { COMMAND },
	    .plan.cause = PLAN_TIMEOUT },
	{ .name = "a script's timeout",
	    .policy.max_runtime = MS(2000),
	    .plan = { .cause = PLAN_TIMEOUT, .ran = true },
	    .expected = "syslog: the command ran longer than 2s" STOPPED },
	{ .name = "an interrupted script",
	    .plan = { INTERRUPTED, .ending = ENDING_INTERRUPTED },
	    .expected = "left over: the script was interrupted" STOPPED },
	{ .name = "a descriptor",
	    .plan = { .stage = PLAN_RUNNING, .ending = ENDING_INTERRUPTED },
	    .expected = "left over: the script has ended, but its "
			"descriptor is still open" STOPPED },
	{ .name = "an unknown status",
	    .plan = { .stage = PLAN_DRAINING, .ending = ENDING_INTERRUPTED },
	    .expected = "left over: the script seems to have been "
			"interrupted" STOPPED },
	{ .name = "--wait-all",
	    .policy.wait_all = true,
	    .plan = { .stage = PLAN_DRAINING, .ending = ENDING_INTERRUPTED },
	    .expected = "syslog: the script has ended, and --wait-all "
			"is set" STOPPED },
};

TEST(stopped_processes_are_named_with_the_cause)
{
	check_rows(causes, COUNT(causes), stop_two);
}

static const struct row interrupted = { .policy = { COMMAND },
	.plan = { INTERRUPTED, .wstatus = SIGTERM } };

TEST(a_long_list_of_processes_takes_several_lines)
{
	const char *at = transcript;

	prepare(&interrupted);
	while (t.record.count < WORKLOAD_STOPPED_MAX)
		record("fifteen-letters");
	survivors_say_stopped(&t.loop);
	for (int pid = 1; pid <= WORKLOAD_STOPPED_MAX; pid++) {
		char entry[40];

		snprintf(entry, sizeof(entry), " %d (fifteen-letters)", pid);
		at = strstr(at, entry);
		assert_non_null(at);
	}
	assert_string_equal(at, " 1024 (fifteen-letters), and any others");
	assert_true(strstr(transcript, ", and any") > at);
	assert_null(strstr(transcript, "stopped,"));
	transcript[0] = '\0';
}

TEST(a_keeper_without_a_front_logs_only_after_the_work)
{
	for (int lingering = 0; lingering < 2; lingering++) {
		prepare(&interrupted);
		t.front_gone = true;
		stop_two(&t.loop);
		check_transcript("during the stop", NULL);
		if (lingering == 1)
			t.loop.plan.ending = ENDING_LINGERING_RESET;
		t.loop.plan.stage = lingering == 1 ? PLAN_STOPPING : PLAN_DONE;
		survivors_say_stopped(&t.loop);
		survivors_say_stopped(&t.loop);
		check_transcript(
		    "after it", "syslog: the command was interrupted" STOPPED);
	}
}

static void
end_after_survey_of_ssh(struct loop *l)
{
	t.page.clients = clients_named("ssh");
	survivors_say_stopped(l);
	survivors_say_stopped(l);
}

#define CLIENT(name, place)                                       \
	"the job was stopped while running " name                 \
	", whose work may go on without the lock: stop it " place \
	", and next time run netflock there"
#define SSH CLIENT("ssh", "on the other host")

TEST(a_client_that_a_survey_saw_is_named_only_after_an_interruption)
{
	static const struct row rows[] = {
		{ .name = "a signal",
		    .policy = { COMMAND },
		    .plan = { .stage = PLAN_RELEASING, .wstatus = SIGINT },
		    .expected = "warning: " SSH },
		{ .name = "a detached process",
		    .plan = { .stage = PLAN_LINGERING,
			.ending = ENDING_INTERRUPTED },
		    .expected = "left over: " SSH },
		{ .name = "a takeover",
		    .plan = { .stage = PLAN_DONE, .cause = PLAN_KEEPER_DIED },
		    .expected = "left over: " SSH },
		{ .name = "during the stop",
		    .policy = { COMMAND },
		    .plan = { .stage = PLAN_STOPPING, .wstatus = SIGINT } },
		{ .name = "a failure",
		    .policy = { COMMAND },
		    .plan = { .stage = PLAN_DONE, .wstatus = EXITED(1) } },
		{ .name = "a timeout",
		    .policy = { COMMAND },
		    .plan = { .stage = PLAN_DONE,
			.wstatus = SIGTERM,
			.cause = PLAN_TIMEOUT } },
		{ .name = "a loss",
		    .policy = { COMMAND },
		    .plan = { .stage = PLAN_DONE,
			.wstatus = SIGTERM,
			.cause = PLAN_LOCK_LOSS } },
		{ .name = "an advisory lease",
		    .policy = { COMMAND, .advisory = true },
		    .plan = { .stage = PLAN_DONE, .wstatus = SIGTERM } },
		{ .name = "an inner timeout",
		    .plan = { .stage = PLAN_DONE,
			.ending = ENDING_INTERRUPTED,
			.main_ending = ENDING_INNER_TIMEOUT } },
		{ .name = "a script's unknown status",
		    .plan = { .stage = PLAN_DONE, .wstatus = SIGTERM } },
	};

	check_rows(rows, COUNT(rows), end_after_survey_of_ssh);
	prepare(&rows[4]);
	t.page.received = SIGNAL_BIT(SIGINT);
	end_after_survey_of_ssh(&t.loop);
	check_transcript("a trap", "warning: " SSH);
}

TEST(each_stopped_client_is_named_with_its_place)
{
	static const struct row timeout = { .policy = { COMMAND },
		.plan = { .stage = PLAN_DONE, .cause = PLAN_TIMEOUT } };
	static const struct client clients[] = {
		{ .name = "docker", .place = "in the container" },
		{ .name = "docker-compose", .place = "in the container" },
		{ .name = "podman", .place = "in the container" },
		{ .name = "podman-compose", .place = "in the container" },
		{ .name = "podman-remote", .place = "in the container" },
		{ .name = "nerdctl", .place = "in the container" },
		{ .name = "kubectl", .place = "in the pod" },
		{ .name = "ssh", .place = "on the other host" },
		{ .name = "systemctl", .place = "in the unit" },
		{ .name = "systemd-run", .place = "in the unit" },
	};
	char expected[256];

	prepare(&timeout);
	for (size_t i = 0; i < COUNT(clients); i++) {
		if (i % 2 == 0)
			record(clients[i].name);
		else
			t.work.clients |= clients_named(clients[i].name);
		record("sshd");
		survivors_say_stopped(&t.loop);
		snprintf(expected, sizeof(expected),
		    "warning: " CLIENT("%s", "%s"), clients[i].name,
		    clients[i].place);
		check_transcript(clients[i].name, expected);
	}
}

static void
say_two(struct loop *l)
{
	t.work.kept = (struct workload_group)TWO;
	l->plan.kept |= l->actions.todo == PLAN_SAY_KEPT;
	survivors_say(l, &(struct plan_event){ .number = 2 });
}

#define KEEPING                                            \
	" was interrupted; keeping the lock for " TWO_TEXT \
	", which may still be at work; to free it, "
#define CURE "; next time, start a service with 'setsid -f SERVICE >LOG 2>&1'"
#define END_THEM "end them, or 'RESET NOW' leaves them running" CURE
#define STUCK (PLAN_SAY_SURVIVORS | PLAN_SAY_STUCK)
#define IN_KERNEL                                                            \
	"error: 2 processes of the script cannot be killed (blocked in the " \
	"kernel: check for a failed disk or NFS mount)"

TEST(processes_that_keep_the_lock_are_named_with_the_remedy)
{
	static const struct row rows[] = {
		{ .name = "detached",
		    .policy = { COMMAND },
		    .plan = { INTERRUPTED },
		    .todo = PLAN_SAY_KEPT,
		    .expected = "kept: the command" KEEPING
				"'RESET' stops them, and with --now frees it "
				"at once" CURE },
		{ .name = "a file lock",
		    .plan = { INTERRUPTED },
		    .todo = PLAN_SAY_KEPT,
		    .expected =
			"kept: the script" KEEPING "'RESET' stops them" CURE },
		{ .name = "--on-lost warn",
		    .policy = { SCRIPT, .warn_only = true },
		    .plan = { INTERRUPTED },
		    .todo = PLAN_SAY_KEPT,
		    .expected = "kept: the script" KEEPING END_THEM },
		{ .name = "abandoned",
		    .plan = { .lock = PLAN_LOST, .kept = true },
		    .failure = "gone",
		    .todo = PLAN_SAY_ABANDONED,
		    .expected = "left over: gone; left running without the "
				"lock: " TWO_TEXT ", which may be a service" },
		{ .name = "without a lock",
		    .todo = STUCK,
		    .expected = IN_KERNEL },
		{ .name = "kept",
		    .plan.keeping = PLAN_KEPT,
		    .todo = STUCK,
		    .expected =
			IN_KERNEL "; the lock is kept until they have ended" },
		{ .name = "dying",
		    .plan.keeping = PLAN_DROPPED,
		    .why = "down",
		    .todo = PLAN_SAY_SURVIVORS,
		    .expected =
			"error: 2 processes of the script did not die in time; "
			"the lock cannot be kept for them: down" },
		{ .name = "nothing" },
	};

	check_rows(rows, COUNT(rows), say_two);
	prepare(&rows[0]);
	t.backend.can = LOCK_HAS_SURVIVORS;
	t.loop.plan.kept = t.front_gone = true;
	say_two(&t.loop);
	check_transcript("a key", "syslog: the command" KEEPING END_THEM);
	assert_string_equal(t.named, TWO_TEXT);
	prepare(&rows[4]);
	t.work.denied = 1;
	survivors_say(&t.loop, &(struct plan_event){ .number = 1 });
	check_transcript("sudo",
	    "error: 1 process of the script cannot be killed (owned by "
	    "another user: stop them as that user; next time, put sudo "
	    "before netflock, provided that /etc/netflock.conf has the URL "
	    "and, for the flock link, that sudo's PATH finds the link)");
}

#define HIDDEN(who)                                                            \
	"left over: cannot stop " who                                          \
	", which has the descriptor and keeps the lock: end it, or let other " \
	"hosts in with 'RESET NOW'"
#define UNSEEN                                                                \
	"error: cannot find all processes in /proc: processes of the script " \
	"may survive"
#define KEPT "; the lock is kept until they have ended"

TEST(a_hidden_holder_of_a_descriptor_is_reported_as_such)
{
	prepare(&(struct row){
	    .plan = { .stage = PLAN_OUTLASTING, .keeping = PLAN_KEPT },
	    .todo = STUCK });
	t.work.unseen = true;
	say_two(&t.loop);
	check_transcript("no descriptor", UNSEEN KEPT);
	t.work.holders = (struct holders *)&t;
	say_two(&t.loop);
	check_transcript("no suspect", HIDDEN("a hidden process"));
	t.work.suspects = (struct workload_group)TWO;
	say_two(&t.loop);
	check_transcript(
	    "suspects", HIDDEN("a hidden process, perhaps " TWO_TEXT));
	t.loop.plan.keeping = PLAN_UNNEEDED;
	say_two(&t.loop);
	check_transcript("no lock", UNSEEN);
	t.loop.plan.keeping = PLAN_KEPT;
	t.work.counted.count = 1;
	say_two(&t.loop);
	check_transcript("a visible survivor", UNSEEN KEPT);
	t.work.counted.count = 0;
	t.work.unseen = false;
	say_two(&t.loop);
	check_transcript("all are visible", IN_KERNEL KEPT);
}

TEST(the_server_learns_which_processes_keep_the_lock)
{
	static const struct {
		struct row row;
		bool outlived, prompt;
	} rows[] = {
		{ .row = { .name = "running", .plan.stage = PLAN_RUNNING } },
		{ .row = { .name = "outlived",
		      .plan.stage = PLAN_RUNNING,
		      .expected = ONE_TEXT },
		    .outlived = true,
		    .prompt = true },
		{ .row = { .name = "detaching", .plan.stage = PLAN_DRAINING },
		    .outlived = true },
		{ .row = { .name = "awaited",
		      .plan = { .stage = PLAN_DRAINING, .named_awaited = true },
		      .expected = ONE_TEXT },
		    .prompt = true },
		{ .row = { .name = "detached",
		      .plan = { .stage = PLAN_STOPPING, .kept = true },
		      .expected = TWO_TEXT },
		    .prompt = true },
		{ .row = { .name = "reset",
		      .plan = { .stage = PLAN_STOPPING,
			  .kept = true,
			  .lock = PLAN_RESET_PENDING },
		      .expected = TWO_TEXT } },
		{ .row = { .name = "killing",
		      .plan = { .stage = PLAN_KILLING, .kept = true },
		      .expected = TWO_TEXT } },
		{ .row = { .name = "unkillable",
		      .plan.stage = PLAN_OUTLASTING,
		      .expected = ONE_TEXT } },
		{ .row = { .name = "releasing",
		      .plan = { .stage = PLAN_RELEASING, .kept = true } } },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		prepare(&rows[i].row)->plan.main_ending =
		    rows[i].outlived ? ENDING_NORMAL : ENDING_NONE;
		t.work.counted = (struct workload_group)ONE;
		t.work.kept = (struct workload_group)TWO;
		survivors_publish(&t.loop);
		check_text(rows[i].row.name, t.named, rows[i].row.expected);
		CHECK(rows[i].row.name, t.prompt, rows[i].prompt);
	}
}

TEST(a_list_for_the_server_is_cut_between_processes)
{
	char last[64];

	prepare(&(struct row){ .plan.stage = PLAN_OUTLASTING });
	prctl(PR_SET_NAME, "fifteen-letters");
	while (t.work.counted.count < WORKLOAD_GROUP_MAX)
		t.work.counted.pids[t.work.counted.count++] = getpid();
	survivors_publish(&t.loop);
	snprintf(last, sizeof(last), ", %d (fifteen-letters), and others",
	    (int)getpid());
	assert_true(strlen(t.named) > LIMIT_SURVIVORS * 3 / 4);
	assert_string_equal(t.named + strlen(t.named) - strlen(last), last);
}

RUN_TESTS()
