/* SPDX-License-Identifier: MIT */
/* Real processes for unit tests to examine.  They die with their parent. */
#ifndef SUBJECT_H
#define SUBJECT_H

#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/os/proc.h"
#include "base/os/task.h"

/* Fork a child that calls BODY, unless that is NULL, and then sleeps. */
static inline pid_t
subject_fork(void (*body)(void))
{
	pid_t parent = getpid(), pid = fork();

	if (pid == -1)
		abort();
	if (pid != 0)
		return pid;
	task_die_with(parent);
	if (body != NULL)
		body();
	for (;;)
		pause();
}

/* Wait until PID sleeps.  No body sleeps before it has done its work. */
static inline pid_t
subject_settle(pid_t pid)
{
	int64_t state;

	while ((state = proc_stat(pid, PROC_STATE)) != 'S') {
		if (state == 'Z' || state == -1)
			abort();
		poll(NULL, 0, 1);
	}
	return pid;
}

static inline pid_t
subject_start(void (*body)(void))
{
	return subject_settle(subject_fork(body));
}

/* Kill the child PID, and leave it a zombie. */
static inline void
subject_kill(pid_t pid)
{
	siginfo_t info;

	kill(pid, SIGKILL);
	waitid(P_PID, (id_t)pid, &info, WEXITED | WNOWAIT);
}

static inline void
subject_end(pid_t pid)
{
	kill(pid, SIGKILL);
	waitpid(pid, NULL, 0);
}

#endif
