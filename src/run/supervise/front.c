/* SPDX-License-Identifier: MIT */
#include "run/supervise/front.h"

#include <errno.h>
#include <stddef.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/task.h"
#include "lock/lock.h"
#include "run/supervise/keeper.h"
#include "run/supervise/notice.h"
#include "run/workload/descriptors.h"
#include "run/workload/relay.h"
#include "run/workload/signals.h"
#include "run/verdict/tree.h"

struct front {
	struct loop loop;
	pid_t keeper;
	uint64_t early; /* what the terminal sent before there was a keeper */
	bool blocked;	/* stderr takes nothing, and the keeper has a message */
	struct failure failure;
};

static void
feed(struct front *front, enum plan_event_kind kind)
{
	loop_feed(&front->loop, (struct plan_event){ .kind = kind });
}

static bool
has_keeper(const struct front *front)
{
	return front->loop.plan.stage == PLAN_WATCHING ||
	       front->loop.plan.stage == PLAN_REAPING;
}

/* Returns 0, or -1 (errno). */
static int
fork_keeper(struct front *front)
{
	struct loop *l = &front->loop;
	int life = -1;
	pid_t pid;

	/* In the background there is no shell that could stop us. */
	if (l->plan.policy->foreground && signals_wake_by(&life) == -1)
		return -1;
	descriptors_close(&l->channel);
	do
		pid = task_fork(
		    SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, &l->channel);
	while (pid == -1 && command_retries_fork(
				l->job.command, &l->job.page->lease, errno));
	if (pid == 0)
		keeper_main(&l->job, l->channel);
	descriptors_close(&life);
	if (pid == -1)
		return -1;
	front->keeper = pid;
	/* These may have come before the keeper was there to get them, too. */
	front->early = signals_early();
	signals_watch_stops(l->job.signals);
	return 0;
}

static bool
say(struct loop *l, enum message_event event, const char *text)
{
	l->job.log(l->job.arg, event, text);
	return true;
}

/* Until the plan is done, what stderr does not take stays in the channel. */
static void
print_messages(struct front *front)
{
	struct loop *l = &front->loop;
	struct page_message m;
	ssize_t n;

	/* This comes first, because systemd waits for it. */
	if (l->job.started != NULL && page_plan(l->job.page).ran) {
		l->job.started(l->job.arg);
		l->job.started = NULL;
	}
	for (;;) {
		front->blocked =
		    l->plan.stage != PLAN_DONE && message_blocked();
		if (front->blocked)
			return;
		n = task_receive(l->channel, &m, sizeof(m) - 1);
		if (n <= (ssize_t)offsetof(struct page_message, text))
			return;
		((char *)&m)[n] = '\0';
		say(l, (enum message_event)m.event, m.text);
		l->job.page->printed++;
	}
}

/* There may be other children, which nobody else reaps. */
static void
reap_keeper(struct front *front)
{
	pid_t pid;
	int wstatus;

	while (has_keeper(front) &&
	       (pid = waitpid(-1, &wstatus, WNOHANG | WUNTRACED)) > 0)
		if (pid == front->keeper)
			feed(front, WIFSTOPPED(wstatus) ? PLAN_ON_KEEPER_STOPPED
							: PLAN_ON_KEEPER_GONE);
		else if (!WIFSTOPPED(wstatus))
			sentry_reaped(&front->loop.job.page->sentry, pid);
}

/*
 * The front stops when the command has stopped, which the keeper reports with
 * the same signal (design.md: job control).  Without a command, NUMBER counts.
 */
static void
stop(struct page *page, int number)
{
	int control = atomic_load(&page->command.control);

	if (control == 0)
		signals_stop(number);
	else if (control != SIGCONT &&
		 atomic_compare_exchange_strong(
		     &page->command.control, &control, SIGCONT)) /* once */
		signals_stop(control);
}

static void
send_to_keeper(const struct front *front, int number)
{
	send(front->loop.channel, &number, sizeof(number),
	    MSG_NOSIGNAL | MSG_DONTWAIT);
}

/* design.md: each signal once */
static void
forward(struct front *front, const struct signals_event *event)
{
	struct page *page = front->loop.job.page;
	int number = event->reset ? PAGE_RESET : event->number;
	uint64_t bit = SIGNAL_BIT(event->number);

	if (event->reset || (front->early & bit) != 0 ||
	    (!event->told_to_all && event->sender != front->keeper)) {
		page->forwarded |= bit;
		send_to_keeper(front, number);
	}
	front->early &= ~bit;
	if (number == SIGTSTP || number == SIGTTIN || number == SIGTTOU)
		stop(page, number);
}

static void
receive_signals(struct front *front)
{
	struct loop *l = &front->loop;
	struct signals_event event;

	while (signals_next(l->job.signals, &event)) {
		/* This does not interrupt a job that ends in time. */
		if (event.shutdown) {
			send_to_keeper(front, PAGE_SHUTDOWN);
			continue;
		}
		page_note_signal(l->job.page, event.number);
		if (event.number == SIGCHLD)
			reap_keeper(front);
		if (l->plan.policy->foreground && has_keeper(front))
			forward(front, &event);
	}
}

static void
receive(struct loop *l)
{
	struct front *front = (struct front *)l;
	struct page *page = l->job.page;
	const struct pollfd *fds = l->fds;

	if ((fds[LOOP_CHANNEL].revents & POLLIN) ||
	    fds[LOOP_STDERR].revents != 0)
		print_messages(front);
	if (fds[LOOP_CHANNEL].revents & (POLLHUP | POLLERR))
		feed(front, PLAN_ON_KEEPER_EXITING);
	if (l->signalled)
		receive_signals(front);
	if (l->plan.stage == PLAN_WATCHING)
		sentry_start_if_wanted(&page->sentry);
	/* Only a read after the request sees all earlier signals. */
	if (atomic_load(&page->sync) == PAGE_SYNC_REQUESTED) {
		receive_signals(front);
		atomic_store(&page->sync, PAGE_SYNC_DONE);
		send_to_keeper(front, PAGE_WAKE);
	}
	if (fds[LOOP_LINK].revents != 0) { /* flock has ended */
		l->job.attended = false;
		descriptors_null(3);
	}
}

static int64_t
prepare(struct loop *l)
{
	const struct front *front = (struct front *)l;
	bool watching = l->plan.stage == PLAN_WATCHING;

	l->fds[LOOP_CHANNEL] = (struct pollfd){ watching ? l->channel : -1,
		front->blocked ? 0 : POLLIN, 0 };
	l->fds[LOOP_STDERR] =
	    (struct pollfd){ watching && front->blocked ? STDERR_FILENO : -1,
		    POLLOUT, 0 };
	l->fds[LOOP_LINK] =
	    (struct pollfd){ l->job.attended ? l->job.link : -1, 0, 0 };
	return DEADLINE_NEVER;
}

static void
act(struct loop *l, struct plan_event *reply)
{
	struct front *front = (struct front *)l;

	if (l->actions.todo & PLAN_CONTINUE_KEEPER)
		kill(front->keeper, SIGCONT);
	if (l->actions.todo & PLAN_KILL_KEEPER)
		kill(front->keeper, SIGKILL);
	if (l->actions.request == PLAN_FORK && fork_keeper(front) == 0)
		reply->kind = PLAN_ON_KEEPER_FORKED;
}

static void
conclude(struct front *front, struct front_result *result)
{
	struct loop *l = &front->loop;
	const struct plan *p = &l->plan;
	struct plan_verdict verdict = plan_verdict(p);

	result->verdict = verdict;
	result->renewals = atomic_load(&l->job.page->lease.extended);
	notice_failure(l, &result->failure);
	print_messages(front);
	if (!l->job.page->said && (verdict.outcome == PLAN_TIMED_OUT ||
				      verdict.outcome == PLAN_LOST_LOCK))
		say(l, MESSAGE_ERROR, result->failure.text);
	close(l->channel);
}

int
front_run(const struct loop_job *job, struct front_result *result)
{
	static const struct loop_role role = { LOOP_FDS, prepare, receive, act,
		say };
	struct front front = { .loop = { .role = &role,
				   .job = *job,
				   .plan = plan_new(
				       page_plan(job->page).policy, true),
				   .failure = &front.failure,
				   .channel = -1,
				   .timer = -1 } };
	struct failure *f = &result->failure;

	job->page->front = getpid();
	if (tree_reserve() == -1) /* the keeper inherits them */
		return failure_set(f, STATUS_OS,
		    "cannot reserve file descriptors for stopping the command: "
		    "%s",
		    strerror(errno));
	/* If the keeper dies, what the command leaves becomes our child. */
	if (signals_watch_children(job->signals) == -1 ||
	    prctl(PR_SET_CHILD_SUBREAPER, 1) == -1)
		return failure_set(f, STATUS_OS, "cannot prepare to fork: %s",
		    strerror(errno));
	if (fork_keeper(&front) == -1)
		return failure_set(
		    f, STATUS_OS, "cannot fork: %s", strerror(errno));
	lock_abandon(job->lock); /* the keeper's from here on */
	relay_close_streams(job->command->streams);
	feed(&front, PLAN_ON_KEEPER_FORKED);
	loop_run(&front.loop);
	sentry_stop(&job->page->sentry);
	conclude(&front, result);
	return 0;
}
