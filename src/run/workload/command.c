/* SPDX-License-Identifier: MIT */
#include "run/workload/command.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/deadline.h"
#include "base/mask.h"
#include "base/search.h"
#include "base/status.h"
#include "base/title.h"
#include "run/workload/descriptors.h"
#include "run/environment.h"
#include "run/job.h"
#include "run/supervise/keeper_inner.h"
#include "run/workload/tree.h"

#define SHELL "/bin/sh"

static int
not_started(struct failure *f, const char *file, int error)
{
	bool missing = error == ENOENT || error == ENOTDIR;
	char masked[sizeof(f->text)];

	/* Without -c, FILE may be a whole shell command. */
	file = mask_secrets(masked, sizeof(masked), file, strlen(file));
	if (error == ETIME)
		return failure_set(f, STATUS_UNAVAILABLE,
		    "acquired too late to start '%s' safely (raise "
		    "--ttl)", file);
	if (error == EAGAIN || error == ENOMEM || error == EMFILE ||
	    error == ENFILE)
		return failure_set(f, STATUS_OS, "cannot start '%s': %s", file,
		    strerror(error));
	return failure_set(f, missing ? STATUS_NOTFOUND : STATUS_NOEXEC,
	    "cannot run '%s': %s", file, strerror(error));
}

char *
command_find(const char *file, const char *search, struct failure *f)
{
	char *path = search_program(file, search);

	if (path == NULL)
		not_started(f, file, errno);
	return path;
}

/* ------------------------------------------------------------------ */
/* vfork and exec. */

/* What the child needs. */
struct start {
	const struct job *job;
	struct keeper_page *page;
	char **envp;	/* complete environment */
	int pid_count;	/* its first entries are given the child's pid */
	sigset_t early;	/* signals that were sent to our group before */
};

/* ENTRY=PID, in the child: no printf(3) is safe there. */
static void
put_pid(char *entry, pid_t pid)
{
	char digits[ENVIRONMENT_PID_SIZE];
	size_t n = 0;

	for (; pid > 0; pid /= 10)
		digits[n++] = (char)('0' + pid % 10);
	while (*entry++ != '=')
		;
	while (n > 0)
		*entry++ = digits[--n];
	*entry = '\0';
}

/*
 * In the child, which uses the parent's memory: only async-signal-safe calls,
 * and nothing is written that the parent needs.
 */
static void
become(const struct start *s, const char *path, char *const argv[],
    pid_t parent, int report)
{
	int error;

	prctl(PR_SET_PDEATHSIG, SIGKILL);
	if (getppid() != parent)	/* it died before the prctl */
		_exit(STATUS_NOTFOUND);
	descriptors_close_standard(s->job->closed_fds);
	for (int i = 0; i < s->pid_count; i++)
		put_pid(s->envp[i], getpid());
	/* They are blocked still: one that we have got, too, comes once. */
	for (int number = 1; number < NSIG; number++)
		if (sigismember(&s->early, number) == 1)
			kill(getpid(), number);
	signals_give_back(&s->job->signals);
	scheduling_give_back(&s->job->scheduling);
	/* Last of all: Ctrl-Z may have stopped us, and with us our parent. */
	error = ETIME;
	if (deadline_now() < deadline_cell_term_at(&s->page->lease)) {
		atomic_store(&s->page->begun, true);
		/* From here on the front stops when the command does. */
		atomic_store(&s->page->state, SIGCONT);
		execve(path, argv, s->envp);
		error = errno;
	}
	while (write(report, &error, sizeof(error)) == -1 && errno == EINTR)
		;
	_exit(STATUS_NOTFOUND);
}

/* Returns the pid, or -1 with *ERROR.  The pipe closes when exec succeeds. */
static pid_t
spawn(const struct start *s, const char *path, char *const argv[], int *error)
{
	pid_t parent = getpid();
	int report[2];
	pid_t pid;

	if (pipe2(report, O_CLOEXEC) == -1) {
		*error = errno;
		return -1;
	}
	pid = vfork();
	if (pid == 0)
		become(s, path, argv, parent, report[1]);
	*error = pid == -1 ? errno : 0;
	close(report[1]);
	if (pid > 0)
		while (read(report[0], error, sizeof(*error)) == -1 &&
		    errno == EINTR)
			;
	close(report[0]);
	if (pid > 0 && *error != 0) {
		while (waitpid(pid, NULL, 0) == -1 && errno == EINTR)
			;
		pid = -1;
	}
	return pid;
}

/* A file without "#!" is given to the shell, as execvp(3) does. */
static pid_t
spawn_shell(const struct start *s, int *error)
{
	const struct job *job = s->job;
	size_t count = 0;
	char **argv;
	pid_t pid;

	while (job->argv[count] != NULL)
		count++;
	argv = calloc(count + 3, sizeof(*argv));
	if (argv == NULL) {
		*error = ENOMEM;
		return -1;
	}
	argv[0] = (char *)(uintptr_t)SHELL;	/* a busybox goes by it */
	argv[1] = job->path;
	for (size_t i = 1; i < count; i++)
		argv[i + 1] = job->argv[i];
	pid = spawn(s, SHELL, argv, error);
	free(argv);
	return pid;
}

/* ------------------------------------------------------------------ */
/* The command as a workload. */

/*
 * What the terminal sent between our last look and the vfork has reached us
 * alone.  What it sent later has reached the command, too: that has ended or
 * stopped already, since it had no time yet to choose otherwise.
 */
static void
signal_late(const struct workload *w, const sigset_t *early)
{
	sigset_t now;

	signals_early(&now);
	for (int number = 1; number < NSIG; number++)
		if (sigismember(&now, number) == 1 &&
		    sigismember(early, number) != 1)
			workload_signal(w, number);
}

/* A workload_kind's begin(). */
static bool
begin(struct keeper *k)
{
	const struct job *job = k->job;
	struct start s = { .job = job, .page = k->page };
	struct failure *f = &k->page->result.failure;
	int error;
	pid_t pid;

	s.envp = environment_make(job, &s.pid_count);
	if (s.envp == NULL) {
		not_started(f, job->argv[0], ENOMEM);
		return false;
	}
	if (!tree_visible())
		keeper_say(k, MESSAGE_WARNING, "/proc is not mounted, or "
		    "belongs to another PID namespace: if the command must be "
		    "stopped, its child processes may survive");
	signals_early(&s.early);
	pid = spawn(&s, job->path, job->argv, &error);
	if (pid == -1 && error == ENOEXEC)
		pid = spawn_shell(&s, &error);
	if (pid == -1) {
		not_started(f, job->argv[0], error);
		return false;
	}
	k->work->pid = pid;
	k->work->session = getsid(0);
	if (!job->wait_all)
		title_set_keeper(pid);
	signal_late(k->work, &s.early);
	k->page->result.started = k->started;
	atomic_store(&k->page->phase, KEEPER_RUNNING);
	/*
	 * Signals of the terminal are not for us any more; until now they were
	 * for the command.  A group of our own in the same session would not
	 * do: as the command's parent we would keep the kernel from seeing that
	 * its group is orphaned, and Ctrl-Z would stop it for ever.
	 */
	setsid();
	if (job->notify != NULL || message_verbose())
		keeper_say(k, MESSAGE_STARTED, "started as process %d",
		    (int)pid);
	return true;
}

/* All that descend from us. */
static struct tree *
descendants(const struct workload *w)
{
	static struct tree ours;	/* too large for a stack */

	/* A process that loses its terminal does not become a daemon. */
	if (w->spare_daemons && ours.leader == w->pid)
		return &ours;
	if (!tree_begin(&ours, getpid()))
		return NULL;
	if (w->spare_daemons) {
		ours.leader = w->pid;
		ours.known[0].home = ours.known[0].session = w->session;
	}
	return &ours;
}

/* A child that died during the walk may have left one that the walk missed. */
static bool
only_daemons_left(struct workload *w)
{
	siginfo_t dead = { .si_pid = 0 };

	return workload_signal_all(w, 0) == 0 &&
	    waitid(P_ALL, 0, &dead, WEXITED | WNOHANG | WNOWAIT) == 0 &&
	    dead.si_pid == 0;
}

static void
reap(struct workload *w)
{
	int wstatus, failures = 0;
	pid_t pid;

	/* Without a lease, no timer would make up for a lost SIGCHLD. */
	while ((pid = waitpid(-1, &wstatus,
	    WNOHANG | WUNTRACED | WCONTINUED)) > 0 ||
	    (pid == -1 && errno != ECHILD && ++failures < 3)) {
		/* After its end another process may get its number. */
		if (pid != w->pid || w->ended)
			continue;
		w->stopped = WIFSTOPPED(wstatus);
		w->ended = !w->stopped && !WIFCONTINUED(wstatus);
		if (w->ended)
			w->wstatus = wstatus;
		else
			w->change = w->stopped ? WSTOPSIG(wstatus) : SIGCONT;
	}
	/* We are a subreaper: without children we have no descendants. */
	w->empty = (pid == -1 && errno == ECHILD) ||
	    (w->spare_daemons && only_daemons_left(w));
}

const struct workload_kind command_kind = {
	.noun = "command",
	.foreground = true,
	.adopted = true,
	.begin = begin,
	.tree = descendants,
	.reap = reap,
};
