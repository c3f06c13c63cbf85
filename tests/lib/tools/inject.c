/* SPDX-License-Identifier: MIT */
/*
 * Let one system call of one of netflock's processes go wrong.
 *
 * usage: inject EVENTS ROLES FAULT COMMAND [ARG]...
 *
 * ROLES names the processes, each the child of the one before: "front,keeper".
 * A thread is called "renewal", a child of vfork(2) "command"; whoever is the
 * second of its name has a 2 behind it.
 * Each counts its own system calls, from its exec or fork on; what
 * it executes itself is let go.  FAULT is what becomes of the Nth one:
 *
 *     "keeper 37 kill 0"       its process is killed before it
 *     "keeper 37 stop 0"       ... gets SIGSTOP, and nobody continues it
 *     "keeper 37 fail ERRNO"   it is not executed, and fails; if it cannot
 *                              fail, the next one that can does
 *     "keeper 37 before MS"    the thread stands still before it, for so long
 *     "keeper 37 after MS"     ... when it has been executed
 *     ""                       nothing: the first LISTED calls are told instead
 *
 * What happens is written to the descriptor EVENTS, a line each: "born ROLE",
 * "call ROLE NUMBER SYSCALL", "struck PID SYSCALL", "ended STATUS" (of COMMAND,
 * as a shell has it).  The last process of ours that ends is the end of it.
 * "executed command" reports that the exec of the command has succeeded.
 * "stderr" follows "struck" if that call writes to stderr or waits for it.
 * Only COMMAND keeps descriptor 9, so that it can be the descriptor of a lock.
 */
#include <elf.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ptrace.h>
#include <sys/resource.h>
#include <sys/uio.h>
#include <sys/user.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "old_headers.h"

#define TASKS	64
#define LOCK_FD 9
/* A search of all of /proc, if traced to its end, would outlast the lease. */
#define LISTED 1000
/* Whoever started us may have died: nothing is left hanging then. */
#define LIMIT 120 /* seconds */
#define OPTIONS                                                             \
	(PTRACE_O_TRACESYSGOOD | PTRACE_O_TRACEFORK | PTRACE_O_TRACEVFORK | \
	    PTRACE_O_TRACECLONE | PTRACE_O_TRACEEXEC | PTRACE_O_EXITKILL)

struct task {
	pid_t pid; /* 0: a free place */
	pid_t process;
	char role[16]; /* "": its parent has not told us yet */
	bool stands;   /* and it waits for that */
	long calls;
	bool hit;	   /* the fault is in the call under way */
	int64_t resume_at; /* ms; 0: it is not being delayed */
};

static struct task tasks[TASKS];
static int events;
static char *roles[4];
static struct {
	char role[16], action[8];
	long call, value;
	bool over;
} fault;

static int64_t
now_ms(void)
{
	struct timespec t;

	clock_gettime(CLOCK_BOOTTIME, &t);
	return (int64_t)t.tv_sec * 1000 + t.tv_nsec / 1000000;
}

/* The task PID, or a new one. */
static struct task *
find(pid_t pid)
{
	struct task *empty = NULL;

	for (struct task *t = tasks; t < tasks + TASKS; t++) {
		if (t->pid == pid)
			return t;
		if (t->pid == 0 && empty == NULL)
			empty = t;
	}
	if (empty == NULL)
		exit(71);
	*empty = (struct task){ .pid = pid, .process = pid };
	return empty;
}

/* Whether its next calls matter: each costs two stops. */
static bool
counts(const struct task *t)
{
	return (fault.role[0] == '\0' && t->calls < LISTED) || t->hit ||
	       (!fault.over && strcmp(t->role, fault.role) == 0);
}

static void
resume(struct task *t, int signal)
{
	t->resume_at = 0;
	ptrace(counts(t) ? PTRACE_SYSCALL : PTRACE_CONT, t->pid, NULL,
	    (void *)(intptr_t)signal);
}

/* ------------------------------------------------------------------ */
/* Who is who. */

static const char *
name_of_child(const struct task *parent, int event)
{
	if (event == PTRACE_EVENT_CLONE)
		return "renewal";
	if (event == PTRACE_EVENT_VFORK)
		return "command";
	for (int i = 0; i < 3 && roles[i] != NULL; i++)
		if (strncmp(parent->role, roles[i], strlen(roles[i])) == 0 &&
		    roles[i + 1] != NULL)
			return roles[i + 1];
	return "other";
}

/* A child may be seen before its parent tells of it: then it has waited. */
static void
give_name(struct task *parent, int event)
{
	static char names[TASKS][16];
	const char *name = name_of_child(parent, event);
	unsigned long pid = 0;
	struct task *child;
	int count = 1, i;

	ptrace(PTRACE_GETEVENTMSG, parent->pid, NULL, &pid);
	child = find((pid_t)pid);
	for (i = 0; i < TASKS - 1 && names[i][0] != '\0'; i++)
		count += strcmp(names[i], name) == 0;
	snprintf(names[i], sizeof(names[i]), "%s", name);
	snprintf(child->role, sizeof(child->role),
	    count > 1 ? "%.12s%d" : "%.12s", name, count);
	if (event == PTRACE_EVENT_CLONE)
		child->process = parent->process;
	dprintf(events, "born %s\n", child->role);
	if (child->stands)
		resume(child, 0);
	child->stands = false;
}

/* ------------------------------------------------------------------ */
/* The system calls. */

/* Instead of the call under way, none. */
static void
skip_call(pid_t pid)
{
#ifdef __x86_64__
	ptrace(PTRACE_POKEUSER, pid,
	    (void *)offsetof(struct user_regs_struct, orig_rax), (void *)-1L);
#elif defined(__aarch64__)
	int none = -1;
	struct iovec v = { &none, sizeof(none) };

	ptrace(PTRACE_SETREGSET, pid, (void *)NT_ARM_SYSTEM_CALL, &v);
#else
#error "inject: not written for this processor"
#endif
}

static void
set_result(pid_t pid, long result)
{
	struct user_regs_struct registers;
	struct iovec v = { &registers, sizeof(registers) };

	ptrace(PTRACE_GETREGSET, pid, (void *)NT_PRSTATUS, &v);
#ifdef __x86_64__
	registers.rax = (unsigned long long)result;
#else
	registers.regs[0] = (unsigned long long)result;
#endif
	ptrace(PTRACE_SETREGSET, pid, (void *)NT_PRSTATUS, &v);
}

static bool
action_is(const char *action)
{
	return strcmp(fault.action, action) == 0;
}

/* libc does not check these, so it would take an error for a pid or address. */
static bool
can_fail(long number)
{
	static const long infallible[] = { SYS_exit, SYS_exit_group,
		SYS_rt_sigreturn, SYS_brk, SYS_getpid, SYS_getppid, SYS_gettid,
		SYS_getuid, SYS_geteuid, SYS_getgid, SYS_getegid,
		SYS_set_tid_address };

	for (size_t i = 0; i < sizeof(infallible) / sizeof(*infallible); i++)
		if (number == infallible[i])
			return false;
	return true;
}

static bool
uses_stderr(const struct task *t, const struct syscall_info *call)
{
	long word;
	int fd;

	if (call->number == SYS_write)
		return call->args[0] == STDERR_FILENO;
#ifdef SYS_poll
	if (call->number != SYS_poll)
#else
	if (call->number != SYS_ppoll)
#endif
		return false;
	/* The descriptor is the first member of struct pollfd. */
	word = ptrace(PTRACE_PEEKDATA, t->pid, (void *)call->args[0], NULL);
	memcpy(&fd, &word, sizeof(fd));
	return fd == STDERR_FILENO;
}

static void
begin_call(struct task *t, const struct syscall_info *call)
{
	long number = (long)call->number;

	t->calls++;
	/* A task has no role yet if another has ended while it was created. */
	if (fault.role[0] == '\0' && t->calls > 0 && t->role[0] != '\0')
		dprintf(events, "call %s %ld %ld\n", t->role, t->calls, number);
	if (fault.over || t->calls < fault.call || t->role[0] == '\0' ||
	    strcmp(t->role, fault.role) != 0 ||
	    (action_is("fail") && !can_fail(number))) {
		resume(t, 0);
		return;
	}
	fault.over = true;
	dprintf(events, "struck %d %ld\n", (int)t->process, number);
	if (uses_stderr(t, call))
		dprintf(events, "stderr\n");
	t->hit = action_is("fail") || action_is("after");
	/* The kernel closes a descriptor also where it reports an error. */
	if (action_is("fail") && number != SYS_close)
		skip_call(t->pid);
	if (action_is("kill") || action_is("stop"))
		kill(t->process, action_is("kill") ? SIGKILL : SIGSTOP);
	if (action_is("before"))
		t->resume_at = now_ms() + fault.value;
	else
		resume(t, 0);
}

static void
end_call(struct task *t)
{
	bool hit = t->hit;

	t->hit = false;
	if (hit && action_is("fail"))
		set_result(t->pid, -fault.value);
	if (hit && action_is("after"))
		t->resume_at = now_ms() + fault.value;
	else
		resume(t, 0);
}

static void
see_call(struct task *t)
{
	struct syscall_info info = { .op = 0 };

	ptrace(PTRACE_GET_SYSCALL_INFO, t->pid, (void *)sizeof(info), &info);
	if (info.op == SYSCALL_INFO_ENTRY)
		begin_call(t, &info);
	else
		end_call(t);
}

/* ------------------------------------------------------------------ */

static bool
stops(int signal)
{
	return signal == SIGSTOP || signal == SIGTSTP || signal == SIGTTIN ||
	       signal == SIGTTOU;
}

static void
see_stop(struct task *t, int event, int signal)
{
	switch (event) {
	case PTRACE_EVENT_FORK:
	case PTRACE_EVENT_VFORK:
	case PTRACE_EVENT_CLONE:
		give_name(t, event);
		resume(t, 0);
		return;
	case PTRACE_EVENT_EXEC:
		if (strcmp(t->role, "command") == 0) {
			dprintf(events, "executed command\n");
			ptrace(PTRACE_DETACH, t->pid, NULL, NULL);
			t->pid = 0;
			return;
		}
		t->calls = 0;
		resume(t, 0);
		return;
	case PTRACE_EVENT_STOP:
		t->stands = t->role[0] == '\0';
		if (stops(signal))
			ptrace(PTRACE_LISTEN, t->pid, NULL, NULL);
		else if (!t->stands)
			resume(t, 0);
		return;
	default:
		if (signal == (SIGTRAP | 0x80))
			see_call(t);
		else
			resume(t, signal);
	}
}

/* Who dies while it forks tells nobody of its child. */
static void
see_end(struct task *t)
{
	t->pid = 0;
	for (t = tasks; t < tasks + TASKS; t++)
		if (t->pid != 0 && t->stands) {
			t->stands = false;
			resume(t, 0);
		}
}

/* Whoever has stood still long enough goes on.  Returns ms until the next. */
static int64_t
end_delays(void)
{
	int64_t now = now_ms(), next = 1000;

	for (struct task *t = tasks; t < tasks + TASKS; t++) {
		if (t->pid == 0 || t->resume_at == 0)
			continue;
		if (t->resume_at <= now)
			resume(t, 0);
		else if (t->resume_at - now < next)
			next = t->resume_at - now;
	}
	return next;
}

/* Returns the first process, which runs once it is traced. */
static pid_t
start(char **argv)
{
	struct task *first;
	int gate[2];
	char byte;
	pid_t pid;

	if (pipe2(gate, O_CLOEXEC) == -1 || (pid = fork()) == -1)
		exit(71);
	if (pid == 0) {
		close(gate[1]);
		if (read(gate[0], &byte, 1) == 0)
			execvp(argv[0], argv);
		_exit(127);
	}
	if (ptrace(PTRACE_SEIZE, pid, NULL, (void *)OPTIONS) == -1) {
		perror("inject: cannot trace");
		exit(71);
	}
	first = find(pid);
	snprintf(first->role, sizeof(first->role), "%.15s", roles[0]);
	first->calls = -1000; /* until its exec */
	if (events != LOCK_FD && gate[0] != LOCK_FD && gate[1] != LOCK_FD)
		close(LOCK_FD);
	close(gate[0]);
	ptrace(PTRACE_INTERRUPT, pid, NULL, NULL);
	close(gate[1]);
	return pid;
}

static void
watch(pid_t first, const sigset_t *child)
{
	int status;
	pid_t pid;

	for (;;) {
		int64_t ms = end_delays();
		struct timespec wait = { ms / 1000, ms % 1000 * 1000000 };

		while ((pid = waitpid(-1, &status, __WALL | WNOHANG)) > 0) {
			if (WIFSTOPPED(status)) {
				see_stop(
				    find(pid), status >> 16, WSTOPSIG(status));
				continue;
			}
			if (pid == first)
				dprintf(events, "ended %d\n",
				    WIFEXITED(status) ? WEXITSTATUS(status)
						      : 128 + WTERMSIG(status));
			see_end(find(pid));
		}
		if (pid == -1 && errno == ECHILD)
			return;
		sigtimedwait(child, NULL, &wait);
	}
}

int
main(int argc, char **argv)
{
	sigset_t child;
	int count = 0;

	if (argc < 5) {
		fprintf(stderr, "usage: inject EVENTS ROLES FAULT COMMAND\n");
		return 64;
	}
	events = atoi(argv[1]);
	fcntl(events, F_SETFD, FD_CLOEXEC);
	for (char *role = strtok(argv[2], ","); role != NULL && count < 3;
	     role = strtok(NULL, ","))
		roles[count++] = role;
	if (argv[3][0] != '\0' &&
	    sscanf(argv[3], "%15s %ld %7s %ld", fault.role, &fault.call,
		fault.action, &fault.value) != 4)
		return 64;
	alarm(LIMIT);
	pid_t first = start(argv + 4);
	/* On a busy host, each traced call would wait twice for our turn.  Only root may do this; COMMAND keeps its priority. */
	(void)setpriority(PRIO_PROCESS, 0, -20);
	sigemptyset(&child);
	sigaddset(&child, SIGCHLD);
	sigprocmask(SIG_BLOCK, &child, NULL);
	watch(first, &child);
	return 0;
}
