/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=supervisor plain-only limit=60 */
/* Starting, surveying and stopping real children, and relaying their output. */
#include "run/workload/workload.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include "base/os/descriptors.h"
#include "base/os/kernel.h"
#include "base/os/signals.h"
#include "cmocka/clock.h"
#include "cmocka/needs.h"
#include "lock/backend.h"
#include "lock/expiry.h"
#include "run/child.h"
#include "run/members/clients.h"
#include "run/session.h"
#include "run/transcript.h"
#include "run/workload/command.h"
#include "run/workload/launch.h"
#include "run/workload/outlet.h"
#include "run/workload/relay.h"
#include "run/workload/scheduling.h"
#include "run/workload/script.h"
#include "run/workload/survey.h"

#define NOW MS(100000)

static struct fixture {
	struct workload work;
	struct workload_stopped record;
	struct command command;
	struct command_state state;
	struct expiry lease;
	struct signals signals;
	struct scheduling scheduling;
	struct failure failure;
	char *argv[4];
	pid_t spared;
	enum membership membership; /* of that process */
	int64_t walk_takes, walk_uses;
	int rounds[8]; /* the signals that a kind has searched for */
	size_t round_count;
	int64_t search_until;
} t;

/* With this lease, the renewal is due in 3 s, and TERM in 24398 ms. */
static int
set_up(void **)
{
	static char shell[] = "/bin/sh", option[] = "-c", script[] = "exit 3";
	static struct tree tree;
	struct terms terms;

	memset(&tree, 0, sizeof(tree));
	t = (struct fixture){ .work = { .kind = &command_kind,
				  .known = &tree,
				  .command = &t.state,
				  .pidfd = -1,
				  .wstatus = -1 },
		.argv = { shell, option, script },
		.command = { .argv = t.argv,
		    .path = shell,
		    .envp = environ,
		    .streams = { -1, -1 },
		    .signals = &t.signals,
		    .scheduling = &t.scheduling } };
	clock_now = NOW;
	terms_init(&terms, 30000, -1, -1);
	expiry_init(&t.lease, &terms, terms_lease_end(&terms, NOW));
	return 0;
}

static int
start(void)
{
	return command_start(
	    &t.work, &t.command, &t.state, &t.lease, &t.failure);
}

static void
check_failure(int status, const char *what, int error)
{
	char expected[256];

	snprintf(expected, sizeof(expected), "%s: %s", what, strerror(error));
	assert_string_equal(t.failure.text, expected);
	assert_int_equal(t.failure.status, status);
}

TEST(a_command_starts_only_before_term_is_due)
{
	clock_now = expiry_term_at(&t.lease);
	assert_int_equal(start(), -1);
	assert_int_equal(t.failure.status, STATUS_UNAVAILABLE);
	assert_false(t.state.executing);
	assert_int_equal(waitpid(-1, NULL, WNOHANG), -1);
	clock_now--;
	for (int own = 0; own < 2; own++) {
		t.command.own_session = own == 1;
		assert_int_equal(start(), 0);
		assert_true(t.state.executing && t.state.control == SIGCONT);
		assert_int_equal(
		    t.work.session, own == 1 ? t.work.pid : getsid(0));
		child_await(t.work.pid, WEXITED);
		assert_int_equal(getsid(t.work.pid), t.work.session);
		child_end(t.work.pid);
	}
}

TEST(a_lack_of_resources_is_not_blamed_on_the_command)
{
	struct rlimit files, none;
	int result;

	getrlimit(RLIMIT_NOFILE, &files);
	none = (struct rlimit){ 0, files.rlim_max };
	setrlimit(RLIMIT_NOFILE, &none);
	result = start();
	setrlimit(RLIMIT_NOFILE, &files);
	assert_int_equal(result, -1);
	check_failure(STATUS_OS, "cannot start '/bin/sh'", EMFILE);
}

TEST(a_command_does_not_start_in_the_wrong_directory)
{
	t.command.directory = "/bin/sh";
	assert_int_equal(start(), -1);
	t.command.path = NULL;
	assert_int_equal(command_find(&t.command, &t.failure), -1);
	assert_string_equal(t.failure.text,
	    "cannot run in HOME '/bin/sh': Not a directory (set HOME in the "
	    "crontab)");
	assert_int_equal(t.failure.status, STATUS_NOEXEC);
}

TEST(a_fork_is_repeated_only_at_a_limit_and_before_the_renewal)
{
	assert_false(command_retries_fork(&t.command, &t.lease, EAGAIN));
	t.command.retries_fork = true;
	assert_false(command_retries_fork(&t.command, &t.lease, ENOMEM));
	clock_now = NOW + MS(3000) - 1;
	assert_true(command_retries_fork(&t.command, &t.lease, EAGAIN));
	clock_now++;
	assert_false(command_retries_fork(&t.command, &t.lease, EAGAIN));
	t.lease.end = DEADLINE_NEVER;
	assert_false(command_retries_fork(&t.command, &t.lease, EAGAIN));
}

static void
signal_and_reap(int number, int event)
{
	assert_int_equal(workload_signal(&t.work, number), 0);
	child_await(t.work.pid, event);
	command_kind.reap(&t.work);
}

TEST(a_command_is_followed_through_its_stops_to_its_end)
{
	struct workload *w = &t.work;
	pid_t other = child_start(NULL);
	int wstatus;

	w->pid = child_start(NULL);
	w->record = &t.record;
	signal_and_reap(SIGSTOP, WSTOPPED);
	assert_true(w->stopped && !w->ended && w->change == SIGSTOP);
	signal_and_reap(SIGCONT, WCONTINUED);
	assert_true(!w->stopped && !w->ended && w->change == SIGCONT);
	assert_int_equal(t.record.count, 0);
	signal_and_reap(SIGKILL, WEXITED);
	assert_true(w->ended && !w->empty && w->wstatus == SIGKILL);
	assert_true(t.record.count == 1 && t.record.all[0].pid == w->pid);
	/* Its pid now belongs to another process. */
	w->pid = other;
	w->kept.count = 1;
	assert_int_equal(workload_signal(w, SIGKILL), 0);
	kill(other, SIGUSR1);
	assert_int_equal(waitpid(other, &wstatus, 0), other);
	assert_int_equal(wstatus, SIGUSR1);
	command_kind.reap(w);
	assert_true(w->empty && w->kept.count == 0);
}

/* A workload_judge. */
static void
judge(void *, struct tree *tree, size_t first)
{
	for (size_t i = first; i < tree->count; i++)
		tree->known[i].membership = tree->known[i].pid == t.spared
						? t.membership
						: MEMBERSHIP_ATTACHED;
}

TEST(a_stop_spares_what_the_judge_says)
{
	static const struct {
		const char *name;
		enum membership membership;
		enum ending ending;
		bool stopped;
	} rows[] = {
		{ .name = "attached",
		    .membership = MEMBERSHIP_ATTACHED,
		    .ending = ENDING_INTERRUPTED,
		    .stopped = true },
		{ .name = "a daemon",
		    .membership = MEMBERSHIP_LEFT,
		    .ending = ENDING_INTERRUPTED },
		{ .name = "detached",
		    .membership = MEMBERSHIP_DETACHED,
		    .ending = ENDING_INTERRUPTED },
		{ .name = "detached, after a reset",
		    .membership = MEMBERSHIP_DETACHED,
		    .ending = ENDING_LINGERING_RESET,
		    .stopped = true },
		{ .name = "a daemon after a loss",
		    .membership = MEMBERSHIP_LEFT,
		    .ending = ENDING_STOP_ALL,
		    .stopped = true },
	};
	struct workload *w = &t.work;

	for (size_t i = 0; i < COUNT(rows); i++) {
		const char *row = rows[i].name;
		int wstatus;

		set_up(state);
		w->pid = child_start(NULL);
		t.spared = child_start(NULL);
		t.membership = rows[i].membership;
		w->judge = judge;
		w->record = &t.record;
		workload_begin_stop(w, rows[i].ending);
		CHECK(
		    row, workload_signal_all(w, SIGUSR1), 1 + rows[i].stopped);
		CHECK(row, w->counted.count, 1 + rows[i].stopped);
		CHECK(row, t.record.count, 1 + rows[i].stopped);
		CHECK(row, w->kept.count,
		    t.membership == MEMBERSHIP_DETACHED && !rows[i].stopped);
		kill(t.spared, SIGUSR2);
		waitpid(t.spared, &wstatus, 0);
		CHECK(row, wstatus, rows[i].stopped ? SIGUSR1 : SIGUSR2);
		child_end(w->pid);
	}
}

static void
be_ssh(void)
{
	prctl(PR_SET_NAME, "ssh");
}

TEST(a_list_names_processes_without_recording_them_as_stopped)
{
	static struct workload_stopped list = { .count = 5, .logged = 5 };
	struct workload *w = &t.work;

	w->pid = child_start(be_ssh);
	w->record = &t.record;
	workload_list(w, &list, NOW);
	assert_true(list.count == 1 && list.logged == 0);
	assert_string_equal(list.all[0].name, "ssh");
	assert_int_equal(workload_signal_all(w, 0), 1);
	assert_true(
	    w->record == &t.record && t.record.count == 0 && w->clients == 0);
	workload_terminate(w, SIGURG, NOW);
	workload_terminate(w, SIGURG, NOW);
	assert_int_equal(t.record.count, 1);
	assert_int_equal(w->clients, clients_named("ssh"));
	t.record.count = WORKLOAD_STOPPED_MAX;
	t.record.all[0].pid = 0;
	while (workload_kill(w, NOW) > 0)
		poll(NULL, 0, 1);
	assert_true(w->ended);
	assert_int_equal(t.record.count, WORKLOAD_STOPPED_MAX);
}

TEST(a_group_has_each_process_once_and_no_more_than_fit)
{
	struct workload_group g = { 0 };

	for (pid_t pid = 1; pid <= WORKLOAD_GROUP_MAX + 1; pid++) {
		workload_group_add(&g, pid);
		workload_group_add(&g, 1);
	}
	assert_int_equal(g.count, WORKLOAD_GROUP_MAX);
	assert_int_equal(g.pids[WORKLOAD_GROUP_MAX - 1], WORKLOAD_GROUP_MAX);
}

static struct tree *
find_nothing(const struct workload *)
{
	clock_now += t.walk_takes;
	clock_used += t.walk_uses;
	return NULL;
}

static const struct workload_kind without_proc = { .adopted = true,
	.tree = find_nothing };

TEST(without_proc_the_command_is_signalled_and_counts_until_it_is_reaped)
{
	int wstatus;

	t.work.kind = &without_proc;
	t.work.pid = child_start(NULL);
	assert_int_equal(workload_signal_all(&t.work, SIGUSR1), 1);
	assert_true(t.work.unseen && t.work.incomplete);
	kill(t.work.pid, SIGUSR2);
	waitpid(t.work.pid, &wstatus, 0);
	assert_int_equal(wstatus, SIGUSR1);
	t.work.ended = t.work.empty = true;
	assert_int_equal(workload_signal_all(&t.work, 0), 0);
}

TEST(surveys_get_rarer_with_age_and_cost_and_denser_before_term)
{
	static const struct {
		const char *name;
		int age, takes, uses, late, left, pause; /* left: until TERM */
	} rows[] = {
		{ .name = "new", .pause = 10 },
		{ .name = "young", .age = 790, .takes = 10, .pause = 110 },
		{ .name = "old", .age = 60000, .pause = 1000 },
		{ .name = "costly", .uses = 30, .pause = 1500 },
		{ .name = "a long lease",
		    .age = 60000,
		    .left = 20000,
		    .pause = 1000 },
		{ .name = "halfway to TERM",
		    .age = 60000,
		    .left = 400,
		    .late = 89,
		    .pause = 200 },
		{ .name = "no time for another",
		    .age = 60000,
		    .left = 400,
		    .late = 90,
		    .pause = 400 },
		{ .name = "at TERM", .age = 60000, .left = 4, .pause = 10 },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		struct survey s = { .began = NOW - MS(rows[i].age),
			.at = NOW - MS(rows[i].late) };

		set_up(state);
		t.work.kind = &without_proc;
		t.walk_takes = MS(rows[i].takes);
		t.walk_uses = MS(rows[i].uses);
		t.lease.end +=
		    NOW + MS(rows[i].left) - expiry_term_at(&t.lease);
		survey_run(&t.work, &s, rows[i].left != 0 ? &t.lease : NULL);
		CHECK(rows[i].name, s.at - clock_now, MS(rows[i].pause));
		CHECK(rows[i].name, t.lease.late, MS(rows[i].late));
	}
}

static void
judge_slowly(void *arg, struct tree *tree, size_t first)
{
	assert_ptr_equal(arg, &t);
	clock_now += MS(700);
	clock_used += MS(5);
	judge(arg, tree, first);
}

static struct tree *
find_slowly(const struct workload *w)
{
	find_nothing(w);
	return command_kind.tree(w);
}

TEST(the_measured_stop_time_leaves_out_the_judge)
{
	const struct workload_kind slow = { .adopted = true,
		.tree = find_slowly };
	struct expiry expected = t.lease;
	struct survey s = { .began = NOW, .at = NOW };

	t.work = (struct workload){ .kind = &slow,
		.known = t.work.known,
		.pid = child_start(NULL),
		.judge = judge_slowly,
		.judge_arg = &t };
	t.walk_takes = MS(20);
	t.walk_uses = MS(2);
	for (int i = 0; i < 2; i++) {
		s.at = clock_now;
		survey_run(&t.work, &s, &t.lease);
		expiry_rehearsed(&expected, 0,
		    (struct expiry_cost){
			.elapsed = t.walk_takes, .used = t.walk_uses });
		assert_int_equal(t.lease.stopping, expected.stopping);
	}
	assert_int_equal(clock_now, NOW + 2 * MS(720));
	assert_true(t.work.judge == judge_slowly && t.work.judge_arg == &t);
	child_end(t.work.pid);
}

TEST(the_report_of_flock_is_pending_while_it_lives)
{
	struct workload *w = &t.work;

	assert_int_equal(workload_report(w), WORKLOAD_REPORT_NOT_DUE);
	assert_true(tree_identify(child_start(NULL), &w->waiter));
	assert_int_equal(workload_report(w), WORKLOAD_REPORT_PENDING);
	child_end(w->waiter.pid);
	assert_int_equal(workload_report(w), WORKLOAD_REPORT_LOST);
	w->wstatus = 0;
	assert_int_equal(workload_report(w), WORKLOAD_REPORT_NOT_DUE);
}

TEST(a_reported_status_counts_only_for_the_main_process)
{
	static struct tree known = { .leader = NOBODY };

	t.work = (struct workload){
		.kind = &script_kind, .known = &known, .wstatus = EXITED(3)
	};
	assert_int_equal(workload_main_status(&t.work), OBSERVER_RUNNING);
	t.work.observer.process.pid = NOBODY;
	assert_int_equal(workload_main_status(&t.work), EXITED(3));
}

TEST(whether_a_script_has_its_token_can_be_asked_again)
{
	int ends[2];

	for (int told = 0; told < 2; told++) {
		assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
		assert_int_equal(script_told(ends[0]), -1);
		/* Its other end dies without reading the offer. */
		assert_int_equal(send(ends[told], "x", 1, 0), 1);
		close(ends[1]);
		assert_int_equal(script_told(ends[0]), told);
		assert_int_equal(script_told(ends[0]), told);
		close(ends[0]);
	}
}

static int
ready(void *error)
{
	return *(int *)error;
}

TEST(flock_starts_its_command_only_when_it_is_ready)
{
	int error = EPIPE;
	struct launch l = { .command = &t.command,
		.close_fd = -1,
		.ready = ready,
		.arg = &error };

	assert_int_equal(launch_start(&l), EPIPE);
	assert_int_equal(waitpid(-1, NULL, WNOHANG), -1);
	error = 0;
	assert_int_equal(launch_start(&l), 0);
	assert_int_equal(launch_wait(&l), EXITED(3));
	message_divert(transcript_take, NULL);
	assert_int_equal(launch_wait(&l), EXITED(STATUS_OS));
	assert_non_null(strstr(transcript, "cannot watch process"));
}

TEST(flock_without_a_fork_exits_if_exec_fails)
{
	static char missing[] = "/dev/null/missing";
	int error = 0, wstatus;
	struct launch l = { .command = &t.command,
		.no_fork = true,
		.close_fd = -1,
		.ready = ready,
		.arg = &error };
	pid_t pid = fork();

	if (pid == 0) {
		message_divert(transcript_take, NULL);
		t.command.path = missing;
		_exit(launch_start(&l));
	}
	waitpid(pid, &wstatus, 0);
	assert_int_equal(wstatus, EXITED(STATUS_UNAVAILABLE));
}

/* Returns the set of the descriptors in FDS that are open. */
static int
open_among(const int *fds, size_t count)
{
	int set = 0;

	for (size_t i = 0; i < count; i++)
		set |= (fcntl(fds[i], F_GETFD) != -1) << i;
	return set;
}

TEST(descriptors_are_closed_by_their_owner)
{
	/* The second and third are netflock's; 400 follows a long gap. */
	static const int fds[] = { 3, 60, 120, 121, 400, STDERR_FILENO };
	static const int expected[] = { 0x26, 0x22 };

	for (size_t own = 0; own < COUNT(expected); own++) {
		pid_t pid = fork();
		int wstatus;

		if (pid == 0) {
			for (size_t i = 0; i < COUNT(fds) - 1; i++)
				dup3(STDERR_FILENO, fds[i],
				    i == 1 || i == 2 ? O_CLOEXEC : 0);
			descriptors_close_inherited();
			if (own == 1)
				descriptors_close_own(60);
			_exit(open_among(fds, COUNT(fds)));
		}
		waitpid(pid, &wstatus, 0);
		assert_int_equal(wstatus, EXITED(expected[own]));
	}
}

#define LARGE 300000
#define PAGE 4096

static const char *
large_text(void)
{
	static char text[LARGE];

	for (size_t i = 0; i < LARGE && text[LARGE - 1] == 0; i++)
		text[i] = (char)(i % 251);
	return text;
}

TEST(a_write_is_completed_on_a_descriptor_that_does_not_block)
{
	static char got[LARGE + 1];
	const char *text = large_text();
	size_t len = 0;
	int ends[2];
	ssize_t n;
	pid_t pid;

	assert_int_equal(pipe(ends), 0);
	fcntl(ends[1], F_SETFL, O_NONBLOCK);
	pid = fork();
	if (pid == 0)
		_exit(descriptors_write(ends[1], text, LARGE));
	close(ends[1]);
	while ((n = read(
		    ends[0], got + len, len < 999 ? 1 : sizeof(got) - len)) > 0)
		len += (size_t)n;
	assert_int_equal(len, LARGE);
	assert_memory_equal(got, text, LARGE);
	assert_int_equal(descriptors_write(ends[0], text, 1), -1);
	close(ends[0]);
	child_end(pid);
}

static void
check_tail(int relay, const char *expected)
{
	static char tail[LIMIT_OUTPUT];
	struct lock_run run = { .output = NULL };

	assert_false(relay_tail(relay, tail, &run, NOW + MS(50000)));
	assert_int_equal(run.output_len, strlen(expected));
	assert_memory_equal(run.output, expected, run.output_len);
}

TEST(the_relay_passes_everything_on_and_keeps_the_last_bytes)
{
	static const char text[] = "abcdefghijklmnopq";
	static const size_t lengths[] = { 4, 5, 6, 10, 17 };
	struct lock lock = { .backend = &lock_none };

	prctl(PR_SET_CHILD_SUBREAPER, 1); /* to await its end */
	t.signals.fd = -1;
	for (size_t i = 0; i < COUNT(lengths); i++) {
		char all[sizeof(text)] = "", got[sizeof(text)] = "";
		int reader[2], streams[2], relay;

		memcpy(all, text, lengths[i]);
		assert_int_equal(pipe(reader), 0);
		streams[0] = streams[1] = reader[1];
		relay = relay_start(&lock, 5, streams);
		assert_int_equal(
		    descriptors_write(streams[1], all, lengths[i]), 0);
		relay_close_streams(streams);
		check_tail(relay, all + (lengths[i] > 5 ? lengths[i] - 5 : 0));
		relay_finish(relay, &t.signals, DEADLINE_NEVER);
		assert_true(wait(NULL) > 0);
		assert_int_equal(read(reader[0], got, sizeof(got)), lengths[i]);
		assert_string_equal(got, all);
		assert_int_equal(read(reader[0], got, 1), 0);
		close(reader[0]);
		close(relay);
	}
}

TEST(the_timer_slack_of_the_caller_is_only_the_commands)
{
	/* gVisor has none, and neither has a real-time process. */
	NEEDS_KERNEL(prctl(PR_SET_TIMERSLACK, 50001) == 0 &&
			 prctl(PR_GET_TIMERSLACK) == 50001,
	    "timer slack");
	scheduling_take(&t.scheduling);
	assert_int_equal(prctl(PR_GET_TIMERSLACK), 50000);
	scheduling_give_back(&t.scheduling);
	assert_int_equal(prctl(PR_GET_TIMERSLACK), 50001);
	prctl(PR_SET_TIMERSLACK, 1000);
	scheduling_take(&t.scheduling);
	assert_int_equal(prctl(PR_GET_TIMERSLACK), 1000);
}

/* A relay, as the child of the test, and the readers of what it passes on. */
struct relayed {
	int relay, streams[2], readers[2];
};

static struct relayed
relay_to_pipes(size_t size)
{
	struct lock lock = { .backend = &lock_none, .want.name = "job" };
	struct relayed r = { .streams = { -1, -1 } };
	int saved[2], ends[2];

	prctl(PR_SET_CHILD_SUBREAPER, 1);
	t.signals.fd = -1;
	for (int i = 0; i < 2; i++) {
		saved[i] = dup(i + 1);
		assert_int_equal(pipe(ends), 0);
		r.readers[i] = ends[0];
		dup2(ends[1], i + 1);
		close(ends[1]);
	}
	r.relay = relay_start(&lock, size, r.streams);
	for (int i = 0; i < 2; i++) {
		dup2(saved[i], i + 1);
		close(saved[i]);
	}
	assert_true(r.relay != -1 && r.streams[0] != r.streams[1]);
	return r;
}

static void
check_read(int fd, const char *expected, size_t len)
{
	static char got[LARGE];
	ssize_t n = 1;

	for (size_t at = 0; at < len; at += (size_t)n) {
		n = read(fd, got + at, len - at);
		assert_true(n > 0);
	}
	assert_memory_equal(got, expected, len);
}

static void
end_relay(struct relayed *r)
{
	int wstatus;
	char byte;

	relay_close_streams(r->streams);
	close(r->relay);
	assert_true(wait(&wstatus) > 0 && wstatus == 0);
	for (int i = 0; i < 2; i++) {
		assert_int_equal(read(r->readers[i], &byte, 1), 0);
		close(r->readers[i]);
	}
}

/* Ask for the tail as relay_tail() does, but without time for late writers. */
static void
check_tail_now(int relay, const char *expected)
{
	const int64_t request = NOW;
	char reply[32] = "";

	send(relay, &request, sizeof(request), 0);
	assert_int_equal(
	    recv(relay, reply, sizeof(reply) - 1, 0), 1 + strlen(expected));
	assert_int_equal(reply[0], 0);
	assert_string_equal(reply + 1, expected);
}

TEST(the_relay_keeps_the_streams_apart_and_outlives_netflock)
{
	struct relayed r = relay_to_pipes(8);
	char byte;

	check_tail_now(r.relay, "");
	descriptors_write(r.streams[0], "out", 3);
	check_read(r.readers[0], "out", 3);
	descriptors_write(r.streams[1], "error", 5);
	check_tail_now(r.relay, "outerror");
	check_read(r.readers[1], "error", 5);
	descriptors_write(r.streams[0], "1", 1);
	check_tail_now(r.relay, "uterror1");
	relay_finish(r.relay, &t.signals, DEADLINE_NEVER);
	assert_int_equal(recv(r.relay, &byte, 1, MSG_DONTWAIT), 0);
	descriptors_write(r.streams[0], "late", 4);
	check_read(r.readers[0], "1late", 5);
	end_relay(&r);
}

/* Fill the reader's pipe, and have the relay block on "blocked". */
static void
block_stdout(const struct relayed *r)
{
	int unread = 1;

	for (int at = fcntl(r->readers[0], F_GETPIPE_SZ); at > 0; at -= PAGE)
		descriptors_write(r->streams[0], large_text(), PAGE);
	descriptors_write(r->streams[0], "blocked", 7);
	/* With larger pages it may block sooner, which is no fault. */
	for (int i = 0; i < 1000 && unread > 0; i++)
		if (ioctl(r->streams[0], FIONREAD, &unread) == 0 && unread > 0)
			poll(NULL, 0, 1);
}

static void
unblock_stdout(const struct relayed *r)
{
	for (int at = fcntl(r->readers[0], F_GETPIPE_SZ); at > 0; at -= PAGE)
		check_read(r->readers[0], large_text(), PAGE);
	check_read(r->readers[0], "blocked", 7);
}

TEST(output_behind_a_slow_reader_is_recorded_once_and_in_order)
{
	struct relayed r = relay_to_pipes(8);

	block_stdout(&r);
	for (int i = 0; i < 2; i++) {
		descriptors_write(r.streams[0], i == 0 ? "12" : "34", 2);
		descriptors_write(r.streams[1], "E", 1);
		check_read(r.readers[1], "E", 1);
	}
	unblock_stdout(&r);
	check_read(r.readers[0], "1234", 4);
	check_tail_now(r.relay, "ed12E34E");
	end_relay(&r);
}

TEST(the_relay_finishes_only_when_a_slow_reader_has_everything)
{
	struct relayed r = relay_to_pipes(8);
	struct pollfd done = { r.relay, POLLIN, 0 };

	block_stdout(&r);
	relay_finish(r.relay, &t.signals, NOW);
	assert_int_equal(poll(&done, 1, 10), 0);
	unblock_stdout(&r);
	assert_int_equal(poll(&done, 1, -1), 1);
	end_relay(&r);
}

TEST(a_relay_that_does_not_answer_in_time_leaves_the_run_as_it_is)
{
	static char tail[LIMIT_OUTPUT];
	struct lock_run run = { .output = "old", .output_len = 3 };
	int64_t request;
	int ends[2];

	t.signals.fd = -1;
	assert_int_equal(socketpair(AF_UNIX, SOCK_SEQPACKET, 0, ends), 0);
	assert_false(relay_tail(-1, tail, &run, DEADLINE_NEVER));
	assert_false(relay_tail(ends[0], tail, &run, NOW));
	assert_true(run.output != tail && run.output_len == 3);
	recv(ends[1], &request, sizeof(request), 0);
	/* Of 450 ms, 50 are for the delivery, and 300 for late writers. */
	send(ends[1], "\1x", 2, 0);
	assert_true(relay_tail(ends[0], tail, &run, NOW + MS(450)));
	assert_true(run.output == tail && run.output_len == 1 && *tail == 'x');
	recv(ends[1], &request, sizeof(request), 0);
	assert_int_equal(request, NOW + MS(300));
	/* A late tail is not taken for the end of the output. */
	send(ends[1], "\0y", 2, 0);
	send(ends[1], "\0z", 2, 0);
	shutdown(ends[1], SHUT_WR);
	relay_finish(ends[0], &t.signals, DEADLINE_NEVER);
	assert_int_equal(recv(ends[0], tail, 1, MSG_DONTWAIT), 0);
	close(ends[1]);
	assert_false(relay_tail(ends[0], tail, &run, DEADLINE_NEVER));
	assert_int_equal(run.output_len, 1);
	close(ends[0]);
}

TEST(a_command_gets_its_streams_and_its_own_pid)
{
	static char script[] = "echo $A $B $C; pwd >&2; true 3<&0 || exit 4";
	char a[3 + COMMAND_PID_SIZE] = "A=9999999999", c[] = "C=7",
		   b[3 + COMMAND_PID_SIZE] = "B=", expected[64];
	char *envp[] = { a, b, c, NULL };
	int out[2], err[2], wstatus;

	assert_int_equal(pipe(out), 0);
	assert_int_equal(pipe(err), 0);
	t.argv[2] = script;
	t.command.envp = envp;
	t.command.pid_count = 2;
	t.command.directory = "/";
	t.command.closed_fds = 1;
	t.command.streams[0] = out[1];
	t.command.streams[1] = err[1];
	assert_int_equal(start(), 0);
	relay_close_streams(t.command.streams);
	waitpid(t.work.pid, &wstatus, 0);
	assert_int_not_equal(wstatus, 0);
	snprintf(expected, sizeof(expected), "%d %d 7\n", (int)t.work.pid,
	    (int)t.work.pid);
	check_read(out[0], expected, strlen(expected));
	check_read(err[0], "/\n", 2);
	close(out[0]);
	close(err[0]);
}

TEST(a_signal_of_the_terminal_before_the_start_reaches_the_command)
{
	sigset_t set, mask;
	void (*before)(int) = signal(SIGINT, SIG_DFL);
	int wstatus, number;

	sigemptyset(&set);
	sigaddset(&set, SIGINT);
	sigprocmask(SIG_BLOCK, &set, &mask);
	raise(SIGINT);
	assert_int_equal(start(), 0);
	sigwait(&set, &number);
	sigprocmask(SIG_SETMASK, &mask, NULL);
	signal(SIGINT, before);
	waitpid(t.work.pid, &wstatus, 0);
	assert_int_equal(wstatus, SIGINT);
	assert_false(t.state.executing);
}

TEST(a_stopped_process_is_continued_unless_kill_is_due)
{
	struct workload *w = &t.work;
	siginfo_t info = { .si_pid = 0 };

	w->pid = child_start(NULL);
	signal_and_reap(SIGSTOP, WSTOPPED);
	workload_terminate(w, SIGURG, NOW);
	waitid(P_PID, (id_t)w->pid, &info, WCONTINUED | WNOHANG);
	assert_int_equal(info.si_pid, 0);
	workload_terminate(w, SIGUSR1, NOW + 1);
	child_await(w->pid, WEXITED);
	command_kind.reap(w);
	assert_int_equal(w->wstatus, SIGUSR1);
}

TEST(a_command_that_leaves_only_daemons_has_ended_for_a_judged_stop)
{
	struct workload *w = &t.work;

	w->pid = child_start(NULL);
	w->judge = judge;
	t.spared = child_start(NULL);
	t.membership = MEMBERSHIP_LEFT;
	signal_and_reap(SIGKILL, WEXITED);
	assert_true(w->ended && !w->empty && workload_is_judged(w));
	workload_begin_stop(w, ENDING_INTERRUPTED);
	command_kind.reap(w);
	assert_true(w->empty && workload_is_judged(w));
	workload_begin_stop(w, ENDING_STOP_ALL);
	command_kind.reap(w);
	assert_true(!w->empty && !workload_is_judged(w));
	child_end(t.spared);
}

/* A kind's search(), which is called once in each round of signals. */
static void
note_round(struct workload *w, int signal, tree_found *, void *)
{
	if (t.round_count < COUNT(t.rounds))
		t.rounds[t.round_count++] = signal;
	t.search_until = w->search_until;
}

static void
reap_nothing(struct workload *)
{
}

/* Without pidfds there are no scripts. */
static bool
watch_script(void)
{
	static const struct workload_kind kind = { .search = note_round,
		.reap = reap_nothing };

	if (!observer_has_pidfds())
		return false;
	assert_int_equal(
	    script_find(&t.work, child_start(NULL), true, &t.failure), 0);
	t.work.kind = &kind;
	return true;
}

static void
start_detached_step(void)
{
	if (fork() != 0)
		return;
	setsid();
	descriptors_close_inherited();
	descriptors_close_own(-1);
	for (;;)
		pause();
}

TEST(a_step_is_stopped_although_its_script_dies_as_the_stop_begins)
{
	struct workload *w = &t.work;
	pid_t script, step;

	NEEDS_KERNEL(observer_has_pidfds(), "pidfd");
	script = child_start(start_detached_step);
	assert_int_equal(proc_children(script, script, &step, 1), 1);
	assert_int_equal(script_find(w, script, true, &t.failure), 0);
	w->judge = judge;
	workload_begin_stop(w, ENDING_STOP_ALL);
	child_end(script);
	workload_signal_all(w, 0);
	kill(step, SIGKILL);
	waitpid(step, NULL, 0);
	close(w->pidfd);
	assert_true(w->counted.count == 1 && w->counted.pids[0] == step);
}

TEST(a_script_is_frozen_before_it_is_killed)
{
	for (int late = 0; late < 2; late++) {
		int wstatus;

		set_up(state);
		NEEDS_KERNEL(watch_script(), "pidfd");
		t.work.judge = judge;
		t.work.search_until = NOW;
		workload_kill(&t.work, NOW + 1 - late);
		assert_int_equal(t.rounds[0], SIGSTOP);
		assert_int_equal(t.rounds[1], late == 1 ? SIGKILL : SIGSTOP);
		assert_int_equal(t.rounds[2 - late], SIGKILL);
		assert_int_equal(t.search_until, DEADLINE_NEVER);
		waitpid(t.work.pid, &wstatus, 0);
		assert_int_equal(wstatus, SIGKILL);
		/* Only the second empty walk shows that nothing is left. */
		t.work.ended = true;
		t.round_count = 0;
		assert_int_equal(workload_kill(&t.work, NOW), 0);
		assert_int_equal(t.round_count, 3);
		close(t.work.pidfd);
	}
}

TEST(a_stop_signal_limits_the_search_and_continues_flock)
{
	static struct workload_stopped list;
	struct workload *w = &t.work;

	NEEDS_KERNEL(watch_script(), "pidfd");
	workload_list(w, &list, NOW + 7);
	assert_true(list.count == 1 && list.all[0].pid == w->pid);
	assert_true(t.search_until == NOW + 7 && w->search_until == 0);
	assert_true(tree_identify(child_start(NULL), &w->waiter));
	kill(w->waiter.pid, SIGSTOP);
	child_await(w->waiter.pid, WSTOPPED);
	workload_terminate(w, SIGURG, NOW + 10);
	assert_int_equal(t.search_until, NOW + 5);
	child_await(w->waiter.pid, WCONTINUED);
	child_end(w->waiter.pid);
	child_end(w->pid);
	assert_int_equal(workload_signal(w, SIGURG), ESRCH);
	close(w->pidfd);
}

TEST(only_a_process_that_a_stop_signals_is_marked)
{
	static const struct {
		const char *name;
		enum membership membership;
		int signal;
		bool all, marked;
	} rows[] = {
		{ .name = "TERM",
		    .membership = MEMBERSHIP_ATTACHED,
		    .signal = SIGTERM,
		    .marked = true },
		{ .name = "a count", .membership = MEMBERSHIP_ATTACHED },
		{ .name = "CONT",
		    .membership = MEMBERSHIP_ATTACHED,
		    .signal = SIGCONT },
		{ .name = "detached",
		    .membership = MEMBERSHIP_DETACHED,
		    .signal = SIGTERM },
		{ .name = "a loss",
		    .membership = MEMBERSHIP_LEFT,
		    .signal = SIGTERM,
		    .all = true,
		    .marked = true },
	};
	static struct tree tree = { .count = 2, .judged = 2 };
	struct tree_process *p = &tree.known[1];
	struct workload *w = &t.work;

	w->judge = judge_slowly; /* it is not asked again */
	for (size_t i = 0; i < COUNT(rows); i++) {
		const char *row = rows[i].name;

		*p = (struct tree_process){ .pid = NOBODY,
			.membership = rows[i].membership };
		w->ending = rows[i].all ? ENDING_STOP_ALL : ENDING_INTERRUPTED;
		workload_fate(w, &tree, p, rows[i].signal);
		CHECK(row, p->signalled, rows[i].marked);
	}
	p->signalled = true;
	workload_fate(w, &tree, p, 0);
	assert_true(p->signalled);
}

static void
count_found(void *count, const struct tree_process *p)
{
	*(int *)count += p->pid == t.spared;
}

TEST(orphans_are_sought_in_a_stop_until_the_deadline)
{
	static const struct {
		const char *name;
		int signal;
		bool running, lingering, detached, late, found;
	} rows[] = {
		{ .name = "before the stop", .running = true },
		{ .name = "TERM", .signal = SIGTERM, .found = true },
		{ .name = "a late TERM", .signal = SIGTERM, .late = true },
		{ .name = "KILL", .signal = SIGKILL, .found = true },
		{ .name = "STOP", .signal = SIGSTOP },
		{ .name = "CONT", .signal = SIGCONT },
		{ .name = "a count", .detached = true, .found = true },
		{ .name = "a late count", .late = true },
		{ .name = "while the lock is kept",
		    .lingering = true,
		    .detached = true },
		{ .name = "when they have ended",
		    .lingering = true,
		    .found = true },
		{ .name = "a reset while lingering",
		    .signal = SIGTERM,
		    .lingering = true,
		    .detached = true,
		    .found = true },
	};
	static struct tree known;
	struct workload *w = &t.work;
	pid_t root;

	NEEDS_KERNEL(!kernel_is_gvisor(), "the start of a process");
	root = child_start(NULL);
	assert_true(tree_begin(&known, root));
	setpgid(root, root);
	w->lineage = (struct lineage){ .tag = 1, .root = known.known[0] };
	w->lineage.root.parent = NOBODY;
	t.spared = child_start(NULL);
	setpgid(t.spared, root);
	for (size_t i = 0; i < COUNT(rows); i++) {
		int found = 0;

		tree_begin(&known, root);
		w->ending = rows[i].running	? ENDING_NONE
			    : rows[i].lingering ? ENDING_LINGERING
						: ENDING_INTERRUPTED;
		w->kept.count = rows[i].detached;
		w->search_until = NOW + !rows[i].late;
		w->cut_short = false;
		workload_find_orphans(
		    w, &known, rows[i].signal, count_found, &found);
		CHECK(rows[i].name, found, rows[i].found);
		CHECK(rows[i].name, w->cut_short, rows[i].late);
	}
	child_end(t.spared);
	child_end(root);
}

TEST(any_user_can_open_an_outlet_and_no_command_inherits_it)
{
	struct stat st;
	int ends[2];

	assert_int_equal(outlet_open(ends, "job"), 0);
	assert_int_equal(fstat(ends[1], &st), 0);
	assert_int_equal(st.st_mode & 0777, 0666);
	for (int i = 0; i < 2; i++) {
		assert_int_equal(fcntl(ends[i], F_GETFD), FD_CLOEXEC);
		assert_int_equal(
		    fcntl(ends[i], F_GETFL) & (O_ACCMODE | O_NONBLOCK),
		    i == 0 ? O_RDONLY : O_WRONLY);
	}
	close(ends[0]);
	close(ends[1]);
}

static int outlet_handle;

static void
reject_writers(void)
{
	descriptors_close_own(outlet_handle); /* the test goes on */
	outlet_reject_writers(outlet_handle);
}

TEST(a_writer_does_not_wait_for_a_closed_outlet)
{
	char directory[] = "/tmp/netflock.XXXXXX", path[40];
	int in, out;
	pid_t pid;

	NEEDS_KERNEL(!kernel_is_gvisor(), "FIFOs in a shared /tmp");
	assert_non_null(mkdtemp(directory));
	snprintf(path, sizeof(path), "%s/fifo", directory);
	assert_int_equal(mkfifo(path, 0600), 0);
	in = open(path, O_RDONLY | O_NONBLOCK);
	unlink(path);
	rmdir(directory);
	outlet_handle = outlet_close(in);
	assert_true(outlet_handle != -1 && fcntl(in, F_GETFD) == -1);
	pid = child_start(reject_writers);
	out = open(PROC_FD_PATH(outlet_handle), O_WRONLY);
	assert_int_not_equal(out, -1);
	child_end(pid);
	close(out);
	close(outlet_handle);
}

TEST(a_script_that_cannot_be_watched_is_a_usage_error)
{
	NEEDS_KERNEL(observer_has_pidfds(), "pidfd");
	assert_int_equal(script_find(&t.work, NOBODY, false, &t.failure), -1);
	assert_int_equal(t.failure.status, STATUS_USAGE);
	assert_string_equal(t.failure.text, "--pid 5000001: no such process");
}

TEST(a_command_reports_its_own_status)
{
	t.work.wstatus = EXITED(3);
	assert_int_equal(workload_main_status(&t.work), EXITED(3));
	t.work.wstatus = -1;
	assert_int_equal(workload_main_status(&t.work), -1);
}

RUN_TESTS(.before_each = set_up)
