/* SPDX-License-Identifier: MIT */
#include "run/workload/modes.h"

#include <errno.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

/* Some shells connect a pipeline with sockets. */
static bool
is_pipe(int fd)
{
	struct stat st;

	return fstat(fd, &st) == 0 &&
	       (S_ISFIFO(st.st_mode) || S_ISSOCK(st.st_mode));
}

/* Both numbers are 0 for groups outside our pid namespace. */
static bool
is_foreground(int fd)
{
	pid_t group = tcgetpgrp(fd);

	return group > 0 && group == getpgrp();
}

/*
 * Two kinds of program share our process group, and may set modes of their own:
 * a pager that reads our output, and a script that has started us with "&",
 * which gives us /dev/null as standard input.
 */
void
modes_save(struct modes *m)
{
	int fd = is_pipe(STDIN_FILENO) ? STDOUT_FILENO : STDIN_FILENO;

	*m = (struct modes){ .fd = -1 };
	if (tcgetattr(fd, &m->saved) == -1 || is_pipe(STDOUT_FILENO) ||
	    is_pipe(STDERR_FILENO))
		return;
	m->fd = fd;
	m->known = fd == STDIN_FILENO && is_foreground(fd);
}

bool
modes_are_raw(const struct modes *m)
{
	struct termios now;

	return is_foreground(m->fd) && tcgetattr(m->fd, &now) == 0 &&
	       (now.c_lflag & ICANON) == 0;
}

/* An interactive shell that is killed leaves the terminal to an empty group. */
static void
reclaim(int fd)
{
	pid_t group = tcgetpgrp(fd);

	if (group > 1 && kill(-group, 0) == -1 && errno == ESRCH)
		tcsetpgrp(fd, getpgrp());
}

/* Turn on what line editors and full-screen programs turn off. */
static void
leave_raw_mode(int fd)
{
	struct termios t;

	if (tcgetattr(fd, &t) == -1)
		return;
	t.c_iflag |= ICRNL;
	t.c_oflag |= OPOST | ONLCR;
	t.c_lflag |= ICANON | ECHO | ECHOE | ISIG | IEXTEN;
	tcsetattr(fd, TCSANOW, &t);
}

void
modes_restore(const struct modes *m)
{
	sigset_t ttou, before;

	sigemptyset(&ttou);
	sigaddset(&ttou, SIGTTOU);
	sigprocmask(SIG_BLOCK, &ttou, &before);
	reclaim(m->fd);
	if (m->known && is_foreground(m->fd))
		tcsetattr(m->fd, TCSANOW, &m->saved);
	else if (modes_are_raw(m))
		leave_raw_mode(m->fd);
	sigprocmask(SIG_SETMASK, &before, NULL);
}
