/* SPDX-License-Identifier: MIT */
#include "base/signal_names.h"
#include "run/workload/signals.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/syscall.h>
#include <unistd.h>

/* For the kernel.  SIGRTMIN is higher: libc keeps some for itself. */
#define FIRST_REALTIME 32
/* glibc's SIGRTMIN.  musl hides it from its callers, and somebody may send it. */
#define FIRST_SENT 34
#define LAST 64

/*
 * Not blocked before signals_watch_stops(): these must stop and continue us,
 * since the shell waits for it.  All others can be blocked: if we crash the
 * kernel ends us all the same.
 */
static const int job_control[] = { SIGTSTP, SIGTTIN, SIGTTOU, SIGCONT, 0 };

/* By default these do nothing: so they must not end a wait. */
static const int harmless[] = { SIGCHLD, SIGWINCH, SIGURG, 0 };

/* What a terminal sends to its foreground process group; HUP: it closes. */
static const int by_terminal[] = { SIGINT, SIGQUIT, SIGTSTP, SIGHUP, 0 };

/* A pipe that nobody writes to: it ends with our child.  -1: there is none. */
static int child_end = -1;

static void
remove_all(sigset_t *set, const int *numbers)
{
	while (*numbers != 0)
		sigdelset(set, *numbers++);
}

/* As the kernel has it: libc's own functions refuse some numbers. */
static void
add(sigset_t *set, int number)
{
	unsigned long *words = (unsigned long *)set;
	size_t bits = 8 * sizeof(*words), at = (size_t)number - 1;

	words[at / bits] |= 1UL << at % bits;
}

/* sigprocmask(2), not (3): for the same reason. */
static int
change_mask(int how, const sigset_t *set, sigset_t *old)
{
	return (int)syscall(SYS_rt_sigprocmask, how, set, old, LAST / 8);
}

/* All that anybody sends. */
static void
fill(sigset_t *set)
{
	sigemptyset(set);
	for (int number = 1; number <= LAST; number++)
		if (number < FIRST_REALTIME || number >= FIRST_SENT)
			add(set, number);
}

/* A blocked signal is queued even where the caller ignores it (nohup). */
static bool
ignored(int number)
{
	struct sigaction now;

	return sigaction(number, NULL, &now) == 0 &&
	    !(now.sa_flags & SA_SIGINFO) && now.sa_handler == SIG_IGN;
}

void
signals_ignore_writing(void)
{
	signal(SIGPIPE, SIG_IGN);
	signal(SIGXFSZ, SIG_IGN);
}

int
signals_take(struct signals *s)
{
	struct sigaction standard = { .sa_handler = SIG_DFL };

	fill(&s->watched);
	remove_all(&s->watched, job_control);
	if (change_mask(SIG_BLOCK, &s->watched, &s->inherited) == -1)
		return -1;
	remove_all(&s->watched, harmless);
	/* Each costs a call: the real-time ones are looked at if they come. */
	for (int number = 1; number < FIRST_REALTIME; number++)
		if (sigismember(&s->watched, number) == 1 && ignored(number))
			sigdelset(&s->watched, number);
	/* An ignored SIGCHLD would lose exit statuses. */
	if (sigaction(SIGCHLD, &standard, &s->sigchld) == -1)
		return -1;
	s->fd = signalfd(-1, &s->watched, SFD_CLOEXEC | SFD_NONBLOCK);
	return s->fd == -1 ? -1 : 0;
}

static int
show(struct signals *s, const int *numbers)
{
	sigset_t more;

	sigemptyset(&more);
	for (; *numbers != 0; numbers++) {
		if (ignored(*numbers))
			continue;
		sigaddset(&more, *numbers);
		sigaddset(&s->watched, *numbers);
	}
	if (sigprocmask(SIG_BLOCK, &more, NULL) == -1)
		return -1;
	return signalfd(s->fd, &s->watched, 0) == -1 ? -1 : 0;
}

int
signals_watch_children(struct signals *s)
{
	return show(s, harmless);
}

int
signals_watch_stops(struct signals *s)
{
	/* A reset counts even if SIGTERM is ignored: see signals_next(). */
	sigaddset(&s->watched, SIGTERM);
	return show(s, job_control);
}

/*
 * Whether the kernel has sent it for something that we did: a write to a pipe
 * without a reader, or beyond the limit of a file's size (it looks as if we had
 * sent it), or the use of too much processor time.
 */
static bool
raised_by_us(const struct signalfd_siginfo *info)
{
	return info->ssi_signo == SIGXCPU ? info->ssi_code > 0
					  : info->ssi_pid == (uint32_t)getpid();
}

/*
 * Whether the command has got it, too, or has nothing to do with it.  Of a
 * hang-up only the leader of the session is told, as long as that lives.
 */
static bool
told_to_all(const struct signalfd_siginfo *info)
{
	if (info->ssi_code <= 0)	/* a process sent it */
		return false;
	switch (info->ssi_signo) {
	case SIGINT:
	case SIGQUIT:
	case SIGTSTP:
	case SIGTTIN:
	case SIGTTOU:
	case SIGCONT:
	case SIGWINCH:
	case SIGCHLD:
		return true;
	case SIGHUP:
		return getsid(0) != getpid();
	default:	/* such as an alarm: only we have got it */
		return false;
	}
}

bool
signals_next(struct signals *s, struct signals_event *event)
{
	struct signalfd_siginfo info;

	do {
		if (read(s->fd, &info, sizeof(info)) != sizeof(info))
			return false;
		event->reset = info.ssi_signo == SIGTERM &&
		    info.ssi_code == SI_QUEUE &&
		    info.ssi_int == SIGNAL_RESET_VALUE;
	} while (raised_by_us(&info) || ((info.ssi_signo >= FIRST_REALTIME ||
	    (info.ssi_signo == SIGTERM && !event->reset)) &&
	    ignored((int)info.ssi_signo)));
	event->number = (int)info.ssi_signo;
	event->told_to_all = told_to_all(&info);
	event->sender = info.ssi_code <= 0 ? (pid_t)info.ssi_pid : 0;
	return true;
}

static bool
is_among(int number, const int *numbers)
{
	while (*numbers != 0 && *numbers != number)
		numbers++;
	return *numbers != 0;
}

int
signals_ending(struct signals *s)
{
	struct signals_event event;

	while (signals_next(s, &event))
		if (!is_among(event.number, harmless) &&
		    !is_among(event.number, job_control))
			return event.number;
	return 0;
}

int
signals_wake_by(int *end)
{
	int ends[2];

	*end = -1;
	if (pipe2(ends, O_CLOEXEC) == -1)
		return -1;
	if (child_end != -1)
		close(child_end);
	child_end = ends[0];
	*end = ends[1];
	return fcntl(child_end, F_SETOWN, getpid()) == -1 ||
	    fcntl(child_end, F_SETSIG, SIGCONT) == -1 ||
	    fcntl(child_end, F_SETFL, O_ASYNC) == -1 ? -1 : 0;
}

void
signals_stop(int number)
{
	struct pollfd child = { child_end, POLLIN, 0 };
	sigset_t now, only;

	/* We have been continued already. */
	if (sigpending(&now) == 0 && sigismember(&now, SIGCONT) == 1)
		return;
	sigemptyset(&only);
	sigaddset(&only, number);
	raise(number);
	/* That has cancelled a SIGCONT that came just now: see its cause. */
	if (poll(&child, 1, 0) != 0)
		return;
	sigprocmask(SIG_UNBLOCK, &only, NULL);
	sigprocmask(SIG_BLOCK, &only, NULL);
}

void
signals_tell_parent(pid_t parent, int number)
{
	/* It ignores what we ignore; but the command has stopped. */
	if (number != SIGCONT && ignored(number))
		number = SIGSTOP;
	if (getppid() == parent)
		kill(parent, number);
}

void
signals_early(sigset_t *set)
{
	sigset_t pending;

	sigemptyset(set);
	if (sigpending(&pending) == -1)
		return;
	for (const int *n = by_terminal; *n != 0; n++)
		if (sigismember(&pending, *n) == 1 && !ignored(*n))
			sigaddset(set, *n);
}

void
signals_give_back(const struct signals *s)
{
	sigaction(SIGCHLD, &s->sigchld, NULL);
	change_mask(SIG_SETMASK, &s->inherited, NULL);
}

_Noreturn void
signals_die(int number)
{
	struct sigaction standard = { .sa_handler = SIG_DFL };
	struct rlimit none = { 0, 0 };
	sigset_t only;

	/* The kernel shields PID 1 from signals without a handler. */
	if (getpid() != 1) {
		prctl(PR_SET_DUMPABLE, 0);
		setrlimit(RLIMIT_CORE, &none);
		sigaction(number, &standard, NULL);
		sigemptyset(&only);
		add(&only, number);
		change_mask(SIG_UNBLOCK, &only, NULL);
		raise(number);
	}
	_exit(128 + number);
}
