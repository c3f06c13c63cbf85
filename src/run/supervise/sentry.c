/* SPDX-License-Identifier: MIT */
#include "run/supervise/sentry.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/os/descriptors.h"
#include "base/os/kernel.h"
#include "base/os/proc.h"
#include "base/os/signal_names.h"
#include "base/os/task.h"
#include "base/os/title.h"
#include "base/time/backoff.h"
#include "base/time/deadline.h"
#include "run/members/moment.h"
#include "run/workload/observer.h"

#define POLL_FIRST (1 * DEADLINE_MS)
#define POLL_LIMIT (1000 * DEADLINE_MS)

/*
 * The sentry keeps the front's descriptors and signal mask.  That delays
 * nothing, because it dies with the front.
 */
[[noreturn]] static void
watch(struct sentry *s, pid_t front)
{
	const struct timespec no_wait = { 0, 0 };
	sigset_t all;
	siginfo_t info;

	task_die_with(front);
	title_set_sentry();
	sigfillset(&all);
	/* Until now, "killall netflock" has matched this process too. */
	while (sigtimedwait(&all, NULL, &no_wait) > 0)
		;
	for (;;) {
		int number = sigwaitinfo(&all, &info);

		if (number == -1 && errno != EINTR)
			_exit(1);
		if (number == -1 || info.si_code != SI_USER ||
		    !signal_is_stop(number))
			continue;
		s->received |= SIGNAL_BIT(number);
		/* NOLINTNEXTLINE(*.ArrayBound): no stop signal exceeds TERM */
		atomic_store(&s->received_at[number], deadline_now());
	}
}

void
sentry_start_if_wanted(struct sentry *s)
{
	pid_t front, pid;

	if (!atomic_load(&s->wanted) || atomic_load(&s->pid) != 0)
		return;
	front = getpid();
	pid = fork();
	if (pid == 0)
		watch(s, front);
	atomic_store(&s->pid, pid);
}

/* A signal stays pending until it is recorded, so the keeper always sees it. */
static void
record(struct sentry *s, struct moment_cell *signalled, const sigset_t *stops)
{
	const struct timespec no_wait = { 0, 0 };
	sigset_t pending;

	sigpending(&pending);
	sigandset(&pending, &pending, stops);
	if (sigisemptyset(&pending))
		return;
	moment_store_now(signalled);
	for (int number = 1; number <= SIGTERM; number++)
		if (sigismember(&pending, number) == 1)
			s->received |= SIGNAL_BIT(number);
	while (sigtimedwait(&pending, NULL, &no_wait) > 0)
		;
}

/* timeout(1) signals its child first, then the group, and reaps after that. */
static void
await_reaping(pid_t script, struct pollfd *owners)
{
	struct backoff backoff = backoff_start(POLL_FIRST, POLL_LIMIT);

	while (owners->revents == 0 && kill(script, 0) == 0)
		poll(owners, 1, (int)(backoff_next(&backoff) / DEADLINE_MS));
}

/*
 * It ends with the script, so that later signals do not count.  It also ends
 * when the front and the keeper have died, which closes the pipe on its stdin.
 */
[[noreturn]] static void
watch_script(struct sentry *s, const struct observer *script,
    struct moment_cell *signalled)
{
	struct pollfd fds[3] = { { .fd = script->pidfd, .events = POLLIN },
		{ .fd = STDIN_FILENO } };
	sigset_t set;

	sigfillset(&set);
	sigprocmask(SIG_BLOCK, &set, NULL);
	title_set_sentry();
	descriptors_close_own(script->pidfd);
	sigemptyset(&set);
	for (int number = 1; number <= SIGTERM; number++)
		if (signal_is_stop(number))
			sigaddset(&set, number);
	for (int fd = signalfd(-1, &set, SFD_CLOEXEC);
	    fds[0].revents == 0 && fds[1].revents == 0;) {
		deadline_poll(fds, 2, fd, DEADLINE_NEVER);
		record(s, signalled, &set);
	}
	await_reaping(script->process.pid, &fds[1]);
	record(s, signalled, &set);
	atomic_store(&s->complete, true);
	_exit(0);
}

void
sentry_start_for_script(struct sentry *s, const struct tree_process *script,
    struct moment_cell *signalled)
{
	struct observer o;
	int life[2] = { -1, -1 }; /* the caller keeps the write end for good */
	pid_t pid = -1;

	observer_begin(&o, script, -1);
	/* The caller's setsid(2) follows (design.md: keeper session). */
	if (o.pidfd != -1 && getsid(script->pid) == getsid(0) &&
	    !kernel_is_gvisor() && pipe2(life, O_CLOEXEC) == 0)
		pid = fork();
	if (pid == 0) {
		dup2(life[0], STDIN_FILENO);
		watch_script(s, &o, signalled);
	}
	descriptors_close(&life[0]);
	descriptors_close(&o.pidfd);
	if (pid == -1)
		return;
	atomic_store(&s->pid, pid);
	/* The groups differ after "set -m", and in "timeout 10 netflock". */
	if (getpgid(script->pid) != getpgrp())
		setpgid(pid, getpgid(script->pid));
}

uint64_t
sentry_pending(const struct sentry *s)
{
	pid_t pid = atomic_load(&s->pid);
	uint64_t signals;

	if (pid == 0)
		return 0;
	signals = pid > 0 ? proc_pending(pid) : 0;
	if (pid == -1 || kill(pid, 0) == -1)
		signals = SIGNAL_BIT(SIGKILL);
	/* This comes last, because the sentry may have exited just now. */
	return atomic_load(&s->complete) ? 0 : signals;
}

void
sentry_reaped(struct sentry *s, pid_t child)
{
	if (child == atomic_load(&s->pid))
		atomic_store(&s->pid, -1);
}

void
sentry_stop(struct sentry *s)
{
	pid_t pid = atomic_exchange(&s->pid, -1);

	/* A front that has taken over has reaped all its children. */
	if (pid > 0 && waitpid(pid, NULL, WNOHANG) == 0 &&
	    kill(pid, SIGKILL) == 0)
		while (waitpid(pid, NULL, 0) == -1 && errno == EINTR)
			;
}
