/* SPDX-License-Identifier: MIT */
#include "run/workload/launch.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/failure.h"
#include "base/message.h"
#include "base/task.h"
#include "run/workload/command.h"

/* As util-linux does, leave SIGCHLD at its default. */
static void
restore_caller(const struct launch *l)
{
	command_restore(l->command);
	signal(SIGCHLD, SIG_DFL);
}

static _Noreturn void
execute(const struct launch *l)
{
	int error;

	if (l->close_fd != -1)
		close(l->close_fd);
	restore_caller(l);
	error = command_exec(l->command);
	message_always(NULL, "failed to execute %s: %m", l->command->argv[0]);
	_exit(error == ENOMEM ? STATUS_OS : STATUS_UNAVAILABLE);
}

static void
report_not_started(const struct launch *l)
{
	message_always(NULL, "cannot start '%s': %m", l->command->argv[0]);
}

/* In the child.  If the socket just closes, the parent has reported why. */
static void
await_start(const struct launch *l)
{
	char byte;
	ssize_t n;

	do
		n = read(l->start, &byte, 1);
	while (n == -1 && errno == EINTR);
	if (n == -1)
		report_not_started(l);
	if (n != 1)
		_exit(STATUS_OS);
	close(l->start);
}

int
launch_prepare(struct launch *l, struct failure *f)
{
	/* Not close-on-exec: the front closes only those that are not. */
	l->pid = l->no_fork ? getpid() : task_fork(SOCK_STREAM, &l->start);
	if (l->pid == -1)
		return failure_set(
		    f, STATUS_OS, "cannot fork: %s", strerror(errno));
	if (l->pid == 0) {
		await_start(l);
		execute(l);
	}
	return 0;
}

int
launch_run(const struct launch *l)
{
	int wstatus = STATUS_OS << 8; /* that exit status */
	pid_t pid;

	if (l->no_fork)
		execute(l);
	restore_caller(l);
	/* EPIPE: the child was killed, as its status will show. */
	if (send(l->start, "", 1, MSG_NOSIGNAL) == -1 && errno != EPIPE)
		report_not_started(l);
	close(l->start);
	do
		pid = waitpid(l->pid, &wstatus, 0);
	while (pid == -1 && errno == EINTR);
	if (pid == -1)
		message_always(
		    NULL, "cannot watch process %d: %m", (int)l->pid);
	return wstatus;
}
