/* SPDX-License-Identifier: MIT */
#include "run/supervise/sentry.h"

#include <errno.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/deadline.h"
#include "base/task.h"
#include "base/title.h"
#include "run/supervise/interrupt.h"

/*
 * The sentry keeps the front's descriptors and signal mask.  That delays
 * nothing, because it dies with the front.
 */
static _Noreturn void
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
		    !interrupt_is_stop_signal(number))
			continue;
		s->received |= SIGNAL_BIT(number);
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

	/* A front that has taken over has killed and reaped all its children.
	 */
	if (pid > 0 && waitpid(pid, NULL, WNOHANG) == 0 &&
	    kill(pid, SIGKILL) == 0)
		while (waitpid(pid, NULL, 0) == -1 && errno == EINTR)
			;
}
