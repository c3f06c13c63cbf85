/* SPDX-License-Identifier: MIT */
#include "run/stand_in.h"

#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/os/signal_names.h"
#include "base/os/signals.h"
#include "base/os/task.h"
#include "lock/lock.h"
#include "run/job.h"
#include "run/workload/relay.h"

static bool
has_children(void)
{
	siginfo_t info;

	return waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT) == 0;
}

/*
 * End or stop as FRONT does, and reap all other children: nobody else does.
 * Returns whether FRONT is stopped, as far as is known.
 */
static bool
follow(const struct job *job, pid_t front)
{
	static bool stopped;
	int wstatus;
	pid_t pid;

	while ((pid = waitpid(-1, &wstatus,
	    WNOHANG | WUNTRACED | WCONTINUED)) > 0) {
		if (pid != front)
			continue;
		if (WIFSIGNALED(wstatus) || WIFEXITED(wstatus))
			job_warn_if_not_ready(job);
		if (WIFSIGNALED(wstatus))
			signals_die(WTERMSIG(wstatus));
		if (WIFEXITED(wstatus))
			_exit(WEXITSTATUS(wstatus));
		stopped = WIFSTOPPED(wstatus);
		if (stopped)
			signals_stop(WSTOPSIG(wstatus));
	}
	return stopped;
}

/*
 * What the terminal sends is not passed on: the front is in our process group
 * and gets it, too, as it gets the SIGCONT of "fg" and "bg".
 */
static void
pass_on(const struct job *job, pid_t front, const struct signals_event *event)
{
	struct failure f;

	if (event->number == SIGCHLD || event->told_to_all ||
	    (event->number == SIGCONT && !follow(job, front)))
		return;
	if (event->reset)
		sigqueue(front, SIGTERM, SIGNAL_RESET);
	else if (event->shutdown)
		sigqueue(front, SIGTERM, SIGNAL_SHUTDOWN);
	else if (event->sender != front)
		kill(front, event->number);
	else if (event->number == STAND_IN_READY && job_ready(job, &f) == -1)
		message_say(MESSAGE_WARNING, job->lock->want.name, "%s", f.text);
}

[[noreturn]] static void
stand(struct job *job, pid_t front)
{
	struct pollfd fd = { job->signals.fd, POLLIN, 0 };
	struct signals_event event;

	for (;;) {
		poll(&fd, 1, -1);
		while (signals_next(&job->signals, &event))
			pass_on(job, front, &event);
		follow(job, front);
	}
}

int
stand_in(struct job *job)
{
	pid_t us = getpid(), front;
	int life;

	if (!has_children())
		return 0;
	if (signals_watch_children(&job->signals) == -1 ||
	    signals_watch_stops(&job->signals) == -1 ||
	    signals_wake_by(&life) == -1)
		return -1;
	front = fork();
	if (front == -1)
		return -1;
	if (front > 0) {
		close(life);
		relay_close_streams(job->command.streams);
		lock_abandon(job->lock);
		stand(job, front);
	}
	task_die_with(us);
	job->stand_in = us;
	return signals_reopen(&job->signals, 0);
}
