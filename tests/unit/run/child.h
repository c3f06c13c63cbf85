/* SPDX-License-Identifier: MIT */
/* Idle children for a test.  They die with it. */
#ifndef RUN_CHILD_H
#define RUN_CHILD_H

#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/os/task.h"
#include "testing.h"

/* No process has this pid. */
#define NOBODY 5000001

/* Returns once the child has called PREPARE, which may be NULL. */
static inline pid_t
child_start(void (*prepare)(void))
{
	pid_t parent = getpid(), pid;
	int ready[2];
	char byte;

	assert_int_equal(pipe(ready), 0);
	pid = fork();
	if (pid == 0) {
		task_die_with(parent);
		if (prepare != NULL)
			prepare();
		close(ready[1]);
		for (;;)
			pause();
	}
	close(ready[1]);
	assert_true(pid > 0 && read(ready[0], &byte, 1) == 0);
	close(ready[0]);
	return pid;
}

static inline void
child_lead_group(void)
{
	setpgid(0, 0);
}

static inline void
child_lead_session(void)
{
	setsid();
}

/* Wait for these EVENTS of waitid(2), and leave them to be reaped. */
static inline void
child_await(pid_t pid, int events)
{
	siginfo_t info;

	assert_int_equal(waitid(P_PID, (id_t)pid, &info, events | WNOWAIT), 0);
}

static inline void
child_end(pid_t pid)
{
	assert_true(pid > 0);
	assert_int_equal(kill(pid, SIGKILL), 0);
	assert_int_equal(waitpid(pid, NULL, 0), pid);
}

#endif
