/* SPDX-License-Identifier: MIT */
#include "run/workload/launch.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/error/status.h"
#include "base/message.h"
#include "run/workload/command.h"

/* What the child writes into the memory that it shares with its parent. */
struct errors {
	volatile int ready, exec;
};

static int
status_of(int error)
{
	return error == ENOMEM ? STATUS_OS : STATUS_UNAVAILABLE;
}

/* Returns the exit status. */
static int
execute(const struct launch *l, struct errors *errors)
{
	errors->ready = l->ready(l->arg);
	if (errors->ready != 0)
		return STATUS_OS;
	if (l->close_fd != -1)
		close(l->close_fd);
	errors->exec = command_exec(l->command);
	return status_of(errors->exec);
}

int
launch_start(struct launch *l)
{
	struct errors errors = { 0, 0 };

	command_restore(l->command);
	signal(SIGCHLD, SIG_DFL); /* as util-linux does */
	if (l->no_fork)
		(void)execute(l, &errors);
	/* NOLINTNEXTLINE(bugprone-unsafe-functions,cert-msc*) */
	else if ((l->pid = vfork()) == 0)
		_exit(execute(l, &errors));
	if (l->pid == -1)
		return errno;
	if (errors.exec != 0)
		message_always(NULL, "failed to execute %s: %s",
		    l->command->argv[0], strerror(errors.exec));
	if (errors.exec != 0 && l->no_fork)
		_exit(status_of(errors.exec));
	if (errors.ready != 0 && !l->no_fork)
		waitpid(l->pid, NULL, 0);
	return errors.ready;
}

int
launch_wait(const struct launch *l)
{
	int wstatus = STATUS_OS << 8; /* that exit status */
	pid_t pid;

	do
		pid = waitpid(l->pid, &wstatus, 0);
	while (pid == -1 && errno == EINTR);
	if (pid == -1)
		message_always(
		    NULL, "cannot watch process %d: %m", (int)l->pid);
	return wstatus;
}
