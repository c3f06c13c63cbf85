/* SPDX-License-Identifier: MIT */
/*
 * Exit with 0 if the caller may attach to a process such as netflock, which is
 * neither dumpable nor a descendant of the tracer.  To find out, a child of
 * this program attaches to its parent.
 */
#include <stddef.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/wait.h>
#include <unistd.h>

int
main(void)
{
	pid_t target = getpid(), tracer;
	int status;

	if (prctl(PR_SET_DUMPABLE, 0) == -1)
		return 1;
	tracer = fork();
	if (tracer == 0)
		_exit(ptrace(PTRACE_SEIZE, target, NULL, NULL) == -1);
	if (tracer == -1 || waitpid(tracer, &status, 0) == -1)
		return 1;
	return status != 0;
}
