/* SPDX-License-Identifier: MIT */
#include "base/os/signals.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/time/deadline.h"
#include "base/os/signal_names.h"
#include "base/os/descriptors.h"

#define BIT(name) SIGNAL_BIT(SIG##name)
/* For the kernel.  SIGRTMIN is higher: libc keeps some for itself. */
#define FIRST_REALTIME 32
/* All but glibc's own.  musl hides 34, too, but somebody may send that. */
#define ALL (~(SIGNAL_BIT(32) | SIGNAL_BIT(33)))
/*
 * Not blocked before signals_watch_stops(): these must stop and continue us,
 * since the shell waits for it.  All others can be blocked: if we crash the
 * kernel ends us all the same.
 */
#define JOB_CONTROL (BIT(TSTP) | BIT(TTIN) | BIT(TTOU) | BIT(CONT))
/* By default these do nothing: so they must not end a wait. */
#define HARMLESS (BIT(CHLD) | BIT(WINCH) | BIT(URG))
#define FATAL (ALL & ~JOB_CONTROL & ~HARMLESS)
/* What a terminal sends to its foreground process group; HUP: it closes. */
#define BY_TERMINAL (BIT(INT) | BIT(QUIT) | BIT(TSTP) | BIT(HUP))
/* From the kernel these reach the command, too, or do not concern it. */
#define TO_ALL (BIT(INT) | BIT(QUIT) | JOB_CONTROL | BIT(WINCH) | BIT(CHLD))

/* A pipe that nobody writes to: it ends with our child.  -1: there is none. */
static int child_end = -1;

/* As the kernel has it: libc's own functions refuse some numbers. */
static sigset_t *
to_set(sigset_t *set, uint64_t bits)
{
	unsigned long *words = (unsigned long *)set;

	sigemptyset(set);
	for (size_t i = 0; i < sizeof(bits) / sizeof(*words); i++)
		words[i] = (unsigned long)(bits >> 8 * sizeof(*words) * i);
	return set;
}
#define SET(bits) to_set(&(sigset_t){ 0 }, bits)

/* sigprocmask(2), not (3): for the same reason.  MIPS has a larger set. */
static int
change_mask(int how, const sigset_t *set, sigset_t *old)
{
	return (int)syscall(SYS_rt_sigprocmask, how, set, old, NSIG / 8);
}

/* A blocked signal is queued even where the caller ignores it (nohup). */
static bool
ignored(int number)
{
	struct sigaction now;

	return sigaction(number, NULL, &now) == 0 &&
	    !(now.sa_flags & SA_SIGINFO) && now.sa_handler == SIG_IGN;
}

/* Each costs a call: the real-time ones are looked at if they come. */
static uint64_t
unignored(uint64_t bits)
{
	for (int number = 1; number < FIRST_REALTIME; number++)
		if ((bits & SIGNAL_BIT(number)) != 0 && ignored(number))
			bits &= ~SIGNAL_BIT(number);
	return bits;
}

/* For an existing descriptor gVisor returns 0, which is the standard input. */
static int
show(struct signals *s, uint64_t bits)
{
	int fd;

	s->watched |= bits;
	fd = signalfd(s->fd, SET(s->watched), SFD_CLOEXEC | SFD_NONBLOCK);
	if (s->fd == -1)
		s->fd = fd;
	return fd == -1 ? -1 : 0;
}

/*
 * Closing comes first, because no other descriptor may be free.  A write to S
 * would cost each run the copy of a page.
 */
int
signals_reopen(struct signals *s, uint64_t bits)
{
	struct signals own = { .fd = -1, .watched = s->watched };

	descriptors_close(&child_end); /* that of our parent */
	close(s->fd);
	if (show(&own, bits) == -1) {
		s->fd = -1;
	} else if (own.fd != s->fd) {
		s->fd = dup3(own.fd, s->fd, O_CLOEXEC);
		close(own.fd);
	}
	return s->fd == -1 ? -1 : 0;
}

int
signals_take(struct signals *s)
{
	struct sigaction standard = { .sa_handler = SIG_DFL };

	*s = (struct signals){ .fd = -1 };
	if (change_mask(SIG_BLOCK, SET(FATAL | HARMLESS), &s->inherited) == -1)
		return -1;
	/* An ignored SIGCHLD would lose exit statuses. */
	if (sigaction(SIGCHLD, &standard, &s->sigchld) == -1)
		return -1;
	return show(s, unignored(FATAL));
}

int
signals_hide(struct signals *s, uint64_t bits)
{
	s->watched &= ~bits;
	return show(s, 0);
}

int
signals_watch_children(struct signals *s)
{
	return show(s, unignored(HARMLESS));
}

int
signals_watch_stops(struct signals *s)
{
	uint64_t stops = unignored(JOB_CONTROL);

	if (change_mask(SIG_BLOCK, SET(stops), NULL) == -1)
		return -1;
	/* A reset counts even if SIGTERM is ignored: see signals_next(). */
	return show(s, stops | BIT(TERM));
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
	if (info->ssi_signo == SIGHUP)
		return getsid(0) != getpid();
	return (SIGNAL_BIT(info->ssi_signo) & TO_ALL) != 0;
}

/* gVisor reports the value of sigqueue(3) as the status. */
static bool
is_term_with(const struct signalfd_siginfo *info, int value)
{
	return info->ssi_signo == SIGTERM && info->ssi_code == SI_QUEUE &&
	    (info->ssi_int == value || info->ssi_status == value);
}

bool
signals_next(struct signals *s, struct signals_event *event)
{
	struct signalfd_siginfo info;

	do {
		if (read(s->fd, &info, sizeof(info)) != sizeof(info))
			return false;
		event->reset = is_term_with(&info, SIGNAL_RESET_VALUE);
		event->shutdown = is_term_with(&info, SIGNAL_SHUTDOWN_VALUE);
	} while (raised_by_us(&info) || ((info.ssi_signo >= FIRST_REALTIME ||
	    (info.ssi_signo == SIGTERM && !event->reset)) &&
	    ignored((int)info.ssi_signo)));
	event->number = (int)info.ssi_signo;
	event->told_to_all = told_to_all(&info);
	event->sender = info.ssi_code <= 0 ? (pid_t)info.ssi_pid : 0;
	return true;
}

int
signals_ending(struct signals *s)
{
	struct signals_event event;

	while (signals_next(s, &event))
		if ((SIGNAL_BIT(event.number) & FATAL) != 0)
			return event.number;
	return 0;
}

int
signals_sleep(struct signals *s, int fd, int64_t until)
{
	struct pollfd fds[2] = { { fd, POLLIN, 0 } };
	int number = 0;

	do {
		if (deadline_poll(fds, 1, s->fd, until) == -1)
			number = signals_ending(s);
	} while (number == 0 && fds[0].revents == 0 && deadline_now() < until);
	return number;
}

int
signals_wake_by(int *end)
{
	int ends[2];

	*end = -1;
	if (pipe2(ends, O_CLOEXEC) == -1)
		return -1;
	descriptors_close(&child_end);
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
	sigset_t now;

	/* We have been continued already. */
	if (sigpending(&now) == 0 && sigismember(&now, SIGCONT) == 1)
		return;
	raise(number);
	/* That has cancelled a SIGCONT that came just now: see its cause. */
	if (poll(&child, 1, 0) != 0)
		return;
	change_mask(SIG_UNBLOCK, SET(SIGNAL_BIT(number)), NULL);
	change_mask(SIG_BLOCK, SET(SIGNAL_BIT(number)), NULL);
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

uint64_t
signals_early(void)
{
	uint64_t bits = 0;
	sigset_t pending;

	if (sigpending(&pending) == -1)
		return 0;
	for (int number = 1; number < FIRST_REALTIME; number++)
		if (sigismember(&pending, number) == 1)
			bits |= SIGNAL_BIT(number);
	return unignored(bits & BY_TERMINAL);
}

void
signals_give_back(const struct signals *s)
{
	sigaction(SIGCHLD, &s->sigchld, NULL);
	change_mask(SIG_SETMASK, &s->inherited, NULL);
}

[[noreturn]] void
signals_die(int number)
{
	struct sigaction standard = { .sa_handler = SIG_DFL };
	struct rlimit none = { 0, 0 };

	/* The kernel shields PID 1 from signals without a handler. */
	if (getpid() != 1) {
		prctl(PR_SET_DUMPABLE, 0);
		setrlimit(RLIMIT_CORE, &none);
		sigaction(number, &standard, NULL);
		change_mask(SIG_UNBLOCK, SET(SIGNAL_BIT(number)), NULL);
		raise(number);
	}
	_exit(128 + number);
}
