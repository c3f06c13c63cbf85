/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=supervisor plain-only limit=60 */
/*
 * How netflock's processes inform each other: the queue of signals to forward,
 * the sentry that it consults, the shared page, and pings.
 */
#include "run/supervise/forward.h"

#include <poll.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/utsname.h>

#include "base/os/descriptors.h"
#include "base/os/kernel.h"
#include "base/os/proc.h"
#include "base/os/signals.h"
#include "cmocka/clock.h"
#include "cmocka/needs.h"
#include "lock/token.h"
#include "run/child.h"
#include "run/supervise/page.h"
#include "run/supervise/ping.h"
#include "run/workload/observer.h"

/* All real processes have started after EARLY, and before LATE. */
#define EARLY MS(1100)
#define LATE (MS(1000) * 3600 * 24 * 365 * 20)

static struct sentry sentry;
static struct forward queue;
static _Atomic int unclaimed[NSIG];

/* A script gets a sentry only before Linux 6.15. */
int
uname(struct utsname *system)
{
	int result = (int)syscall(SYS_uname, system);

	if (strverscmp(system->release, "6.15") >= 0)
		memcpy(system->release, "6.1", sizeof("6.1"));
	return result;
}

static void
begin(int64_t now)
{
	sentry = (struct sentry){ .pid = NOBODY };
	queue = (struct forward){ .sentry = &sentry, .unclaimed = unclaimed };
	for (int number = 0; number < NSIG; number++)
		unclaimed[number] = 100;
	clock_now = now;
}

static int
next(pid_t command)
{
	int number = 0;

	while (number == 0 && clock_now >= forward_due(&queue))
		number = forward_next(&queue, command);
	return number;
}

TEST(only_a_stop_signal_waits_for_the_sentry)
{
	static const struct {
		const char *name;
		int number, delay_ms;
		bool ended;
		pid_t sentry;
	} rows[] = {
		{ .name = "TERM",
		    .number = SIGTERM,
		    .sentry = 1,
		    .delay_ms = 50 },
		{ .name = "USR1", .number = SIGUSR1, .sentry = 1 },
		{ .name = "after the end",
		    .number = SIGTERM,
		    .sentry = 1,
		    .ended = true },
		{ .name = "no sentry", .number = SIGTERM },
		{ .name = "a dead sentry", .number = SIGTERM, .sentry = -1 },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		begin(LATE);
		sentry.pid = rows[i].sentry;
		forward_add(&queue, rows[i].number, !rows[i].ended);
		clock_now += MS(rows[i].delay_ms) - 1;
		CHECK(rows[i].name, next(getpid()), 0);
		clock_now++;
		CHECK(rows[i].name, forward_due(&queue), clock_now);
		CHECK(rows[i].name, next(getpid()), rows[i].number);
		CHECK(rows[i].name, forward_due(&queue), DEADLINE_NEVER);
	}
}

TEST(signals_keep_their_order_and_the_queue_never_overflows)
{
	begin(LATE);
	forward_add(&queue, SIGTERM, true);
	forward_add(&queue, SIGHUP, true);
	forward_add(&queue, SIGUSR1, true);
	assert_int_equal(next(getpid()), SIGTERM);
	assert_int_equal(next(getpid()), SIGHUP);
	assert_int_equal(next(getpid()), SIGUSR1);
	for (int i = 1; i < FORWARD_MAX; i++)
		forward_add(&queue, SIGTERM, true);
	assert_int_equal(next(getpid()), 0);
	forward_add(&queue, SIGTERM, true);
	for (int i = 0; i < FORWARD_MAX; i++)
		assert_int_equal(next(getpid()), SIGTERM);
}

TEST(of_the_front_and_the_keeper_only_one_forwards_each_signal)
{
	struct forward front = {
		.sentry = &sentry, .unclaimed = unclaimed, .delay = MS(150)
	};

	begin(LATE);
	unclaimed[SIGUSR1] = 3;
	for (int i = 0; i < 3; i++) {
		forward_add(&front, SIGUSR1, false);
		forward_add(&queue, SIGUSR1, true);
	}
	assert_int_equal(forward_due(&front), LATE + MS(150));
	assert_int_equal(next(getpid()), SIGUSR1);
	assert_int_equal(forward_next(&front, getpid()), SIGUSR1);
	assert_int_equal(forward_next(&front, getpid()), SIGUSR1);
	assert_int_equal(forward_next(&front, getpid()), 0);
	assert_int_equal(next(getpid()), 0);
}

/* The group has got TERM so long AGO, and the front forwards one. */
static int
term_to_group(int64_t ago, pid_t command)
{
	sentry.received = SIGNAL_BIT(SIGTERM) | SIGNAL_BIT(SIGHUP);
	sentry.received_at[SIGTERM] = clock_now - ago;
	forward_add(&queue, SIGTERM, true);
	clock_now += MS(50);
	return next(command);
}

TEST(a_signal_that_the_group_has_got_is_dropped_once)
{
	pid_t outsider = child_start(child_lead_group);

	begin(LATE);
	assert_int_equal(term_to_group(MS(1000) - 1, getpid()), 0);
	forward_add(&queue, SIGTERM, false);
	assert_int_equal(next(getpid()), SIGTERM);
	assert_int_equal(term_to_group(MS(1000), getpid()), SIGTERM);
	assert_int_equal(sentry.received, SIGNAL_BIT(SIGTERM));
	assert_int_equal(term_to_group(0, outsider), SIGTERM);
	/* timeout(1) signals netflock, and then its group. */
	forward_add(&queue, SIGTERM, true);
	forward_add(&queue, SIGINT, true);
	assert_int_equal(term_to_group(0, getpid()), SIGINT);
	assert_int_equal(forward_due(&queue), DEADLINE_NEVER);
	child_end(outsider);
}

static void
be_systemd(void)
{
	prctl(PR_SET_NAME, "systemd");
}

static void
target_keeper(int number, pid_t sender)
{
	forward_note_own(&queue,
	    &(struct signals_event){ .number = number, .sender = sender });
}

TEST(a_signal_that_also_hit_the_keeper_is_forwarded)
{
	pid_t other = child_start(NULL), systemd = child_start(be_systemd);

	begin(LATE);
	target_keeper(SIGUSR1, other);
	target_keeper(SIGTERM, systemd);
	assert_int_equal(queue.targeted_at[SIGUSR1], 0);
	assert_int_equal(term_to_group(0, other), 0);
	for (int later = 0; later < 2; later++) {
		target_keeper(SIGTERM, other);
		clock_now += MS(1000) + later;
		assert_int_equal(
		    term_to_group(0, other), later == 1 ? 0 : SIGTERM);
	}
	child_end(other);
	child_end(systemd);
}

static void
ignore(int)
{
}

/* A command with a trap for TRAPPED, which waits for a child. */
static pid_t
start_waiting_command(int trapped)
{
	pid_t parent = getpid(), pid = fork(), step;

	if (pid == 0) {
		task_die_with(parent);
		signal(trapped, ignore);
		_exit(waitpid(child_start(NULL), NULL, 0) == -1);
	}
	assert_true(pid > 0);
	while (proc_awaited_children(pid, &step, 1) <= 0)
		poll(NULL, 0, 1);
	return pid;
}

static int
term_to_all(int64_t now, pid_t command)
{
	begin(now);
	target_keeper(SIGTERM, command);
	return term_to_group(0, command);
}

TEST(a_command_that_seems_to_run_its_trap_gets_the_signal_5_s_later)
{
	pid_t trapping, other;

	NEEDS_KERNEL(
	    proc_exists("self/wchan") && proc_lists_children(), "wchan");
	trapping = start_waiting_command(SIGTERM);
	other = start_waiting_command(SIGHUP);
	assert_int_equal(term_to_all(EARLY, other), SIGTERM);
	assert_int_equal(term_to_all(LATE, trapping), SIGTERM);
	assert_int_equal(term_to_all(EARLY, trapping), 0);
	assert_int_equal(forward_due(&queue), EARLY + MS(5050));
	clock_now = forward_due(&queue);
	sentry.received_at[SIGTERM] = clock_now;
	assert_int_equal(next(trapping), SIGTERM);
	child_end(trapping);
	child_end(other);
}

static void
block_signals(int how)
{
	sigset_t all;

	sigfillset(&all);
	sigprocmask(how, &all, NULL);
}

TEST(the_sentry_records_the_stop_signals_of_kill)
{
	struct sentry *s = task_share(sizeof(*s));
	pid_t pid;

	clock_now = LATE;
	sentry_start_if_wanted(s);
	assert_int_equal(s->pid, 0);
	s->wanted = true;
	block_signals(SIG_BLOCK);
	sentry_start_if_wanted(s);
	block_signals(SIG_UNBLOCK);
	pid = s->pid;
	assert_true(pid > 0);
	sentry_start_if_wanted(s);
	sentry_reaped(s, NOBODY);
	assert_int_equal(s->pid, pid);
	/* It drops what comes before it is ready. */
	while (s->received_at[SIGHUP] == 0 && kill(pid, SIGHUP) == 0)
		poll(NULL, 0, 1);
	sigqueue(pid, SIGINT, (union sigval){ 0 });
	kill(pid, SIGUSR1);
	kill(pid, SIGTERM);
	while (s->received_at[SIGTERM] == 0)
		poll(NULL, 0, 1);
	assert_int_equal(s->received, SIGNAL_BIT(SIGHUP) | SIGNAL_BIT(SIGTERM));
	assert_int_equal(s->received_at[SIGTERM], LATE);
	sentry_stop(s);
	assert_int_equal(waitpid(pid, NULL, WNOHANG), -1);
	sentry_start_if_wanted(s);
	assert_int_equal(s->pid, -1);
}

TEST(a_sentry_that_has_died_early_stands_for_kill)
{
	begin(LATE);
	assert_int_equal(sentry_pending(&sentry), SIGNAL_BIT(SIGKILL));
	sentry_reaped(&sentry, NOBODY);
	assert_int_equal(sentry.pid, -1);
	assert_int_equal(sentry_pending(&sentry), SIGNAL_BIT(SIGKILL));
	sentry.complete = true;
	assert_int_equal(sentry_pending(&sentry), 0);
	sentry = (struct sentry){ .pid = 0 };
	assert_int_equal(sentry_pending(&sentry), 0);
}

static pid_t
start_script(struct page *page, void (*prepare)(void))
{
	struct tree_process script;

	assert_true(tree_identify(child_start(prepare), &script));
	block_signals(SIG_BLOCK);
	sentry_start_for_script(&page->sentry, &script, &page->signalled);
	block_signals(SIG_UNBLOCK);
	return script.pid;
}

TEST(the_sentry_of_a_script_joins_its_group_and_ends_with_it)
{
	struct page *page = task_share(sizeof(*page));
	struct sentry *s = &page->sentry;
	uint64_t pending;
	pid_t script;

	child_end(start_script(page, child_lead_session));
	assert_int_equal(s->pid, 0);
	NEEDS_KERNEL(observer_has_pidfds(), "pidfd");
	script = start_script(page, child_lead_group);
	assert_true(s->pid > 0);
	assert_int_equal(getpgid(s->pid), script);
	kill(s->pid, SIGHUP);
	pending = sentry_pending(s); /* first, or a signal could be missed */
	assert_int_equal(pending | s->received, SIGNAL_BIT(SIGHUP));
	kill(script, SIGKILL);
	child_await(script, WEXITED);
	kill(s->pid, SIGTERM);
	child_end(script);
	assert_int_equal(waitpid(s->pid, NULL, 0), s->pid);
	assert_int_equal(s->received, SIGNAL_BIT(SIGHUP) | SIGNAL_BIT(SIGTERM));
	assert_int_equal(sentry_pending(s), 0);
	assert_int_not_equal(moment_load(&page->signalled).ticks, 0);
}

TEST(the_page_has_the_latest_plan_and_all_signals)
{
	static const struct plan_policy policy;
	struct page *page = page_new(&policy, LATE);

	assert_int_equal(page_plan(page).stage, PLAN_STARTING);
	for (int i = 1; i <= 3; i++) {
		page_publish(page, &(struct plan){ .survivors = i });
		assert_int_equal(page_plan(page).survivors, i);
		/* A reader may still be copying the one before. */
		assert_int_equal(
		    page->plans[0].survivors + page->plans[1].survivors,
		    2 * i - 1);
	}
	page_note_signal(page, SIGCHLD);
	assert_int_equal(moment_load(&page->signalled).ticks, 0);
	clock_now = LATE;
	page_note_signal(page, SIGHUP);
	assert_int_equal(
	    moment_load(&page->signalled).ticks, moment_now().ticks);
	assert_int_equal(
	    page->received, SIGNAL_BIT(SIGHUP) | SIGNAL_BIT(SIGCHLD));
}

#define KEEPERS 7

/* Answer pings until none comes within TIMEOUT, and add who got one to SET. */
static void
answer(struct pollfd fds[static KEEPERS], int timeout, _Atomic unsigned *set)
{
	while (poll(fds, KEEPERS, timeout) > 0) {
		for (int i = 0; i < KEEPERS; i++) {
			if (fds[i].revents == 0)
				continue;
			*set |= 1U << i;
			ping_answer(fds[i].fd);
		}
	}
}

static pid_t
answer_in_child(struct pollfd fds[static KEEPERS], _Atomic unsigned *set)
{
	pid_t pid = fork();

	if (pid == 0) {
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		answer(fds, -1, set);
		_exit(1);
	}
	assert_true(pid > 0);
	return pid;
}

/* Keepers listen at the indexes in the set LIVE.  Returns who was pinged. */
static unsigned
pinged(unsigned live, struct ping ping, bool answered)
{
	_Atomic unsigned *set = task_share(sizeof(*set));
	struct pollfd fds[KEEPERS];
	char name[TOKEN_SIZE];
	pid_t pid = 0;
	int index;

	assert_int_equal(token_random(name), 0);
	ping.name = name;
	for (int i = 0; i < KEEPERS; i++) {
		fds[i] =
		    (struct pollfd){ ping_listen(name, &index), POLLIN, 0 };
		assert_int_equal(index, i);
	}
	for (int i = 0; i < KEEPERS; i++)
		if ((live & (1U << i)) == 0)
			descriptors_close(&fds[i].fd);
	if (answered)
		pid = answer_in_child(fds, set);
	ping_keepers(&ping);
	if (answered)
		child_end(pid);
	else
		answer(fds, 0, set);
	for (int i = 0; i < KEEPERS; i++)
		descriptors_close(&fds[i].fd);
	return *set;
}

TEST(keepers_are_pinged_in_turn_up_to_a_gap)
{
	struct ping ping = {
		.gap = 2, .until = DEADLINE_NEVER, .interrupt_fd = -1
	};
	int ends[2], index;

	assert_int_equal(pinged(0x55, ping, true), 0x55);
	assert_int_equal(pinged(0x13, ping, true), 0x03);
	assert_int_equal(pinged(0x08, ping, true), 0);
	assert_int_equal(
	    pinged(0x07,
		(struct ping){
		    .first = 1, .until = DEADLINE_NEVER, .interrupt_fd = -1 },
		true),
	    0x02);
	/* The deadline, or a signal, ends all pings. */
	assert_int_equal(
	    pinged(0x03, (struct ping){ .gap = 2, .interrupt_fd = -1 }, false),
	    0x01);
	assert_int_equal(pipe(ends), 0);
	close(ends[1]);
	ping.interrupt_fd = ends[0];
	assert_int_equal(pinged(0x03, ping, false), 0x01);
	assert_false(ping_answer(ends[0]));
	assert_true(ping_answer(ping_listen("a test without a ping", &index)));
}

TEST(a_signal_is_not_postponed_behind_a_later_one)
{
	pid_t command;

	NEEDS_KERNEL(
	    proc_exists("self/wchan") && proc_lists_children(), "wchan");
	command = start_waiting_command(SIGTERM);
	begin(EARLY);
	target_keeper(SIGTERM, command);
	sentry.received_at[SIGTERM] = clock_now;
	forward_add(&queue, SIGTERM, true);
	forward_add(&queue, SIGUSR1, true);
	assert_int_equal(next(command), SIGTERM);
	assert_int_equal(next(command), SIGUSR1);
	child_end(command);
}

TEST(forwarding_does_not_count_as_a_signal_to_the_group)
{
	begin(LATE);
	sentry.received = SIGNAL_BIT(SIGHUP);
	forward_add(&queue, SIGUSR1, false);
	assert_int_equal(next(getpid()), SIGUSR1);
	assert_int_equal(sentry.received, SIGNAL_BIT(SIGHUP));
	forward_add(&queue, SIGTERM, false);
	assert_int_equal(next(getpid()), SIGTERM);
	assert_int_equal(sentry.received, 0);
}

RUN_TESTS()
