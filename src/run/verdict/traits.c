/* SPDX-License-Identifier: MIT */
#include "run/verdict/traits.h"

#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "base/proc.h"
#include "base/signal_names.h"
#include "base/text.h"

/* The kernel's PF_FORKNOEXEC and KCMP_FILE. */
#define FORKED 0x40
#define COMPARE_FILES 0
#define TARGET_SIZE 256
#define NULL_DEVICE "/dev/null"

bool
traits_read(pid_t pid, struct traits *t)
{
	int64_t stat[PROC_FIELDS];

	if (proc_stat_all(pid, stat) == -1 ||
	    (stat[PROC_STATE] == 'Z' && stat[PROC_THREADS] <= 1))
		return false;
	*t = (struct traits){ .pid = pid,
		.group = (pid_t)stat[PROC_GROUP],
		.session = (pid_t)stat[PROC_SESSION],
		.foreground = (pid_t)stat[PROC_FOREGROUND],
		.ignored = (uint64_t)stat[PROC_IGNORED],
		.caught = (uint64_t)stat[PROC_CAUGHT],
		.blocked = (uint64_t)stat[PROC_BLOCKED],
		.stack = stat[PROC_STACK],
		.asleep = stat[PROC_STATE] == 'S',
		.forked = (stat[PROC_FLAGS] & FORKED) != 0 };
	return true;
}

/*
 * Many servers handle SIGHUP, which undoes nohup.  But bash and zsh leave the
 * path of the command that they have started in the variable "_".
 */
bool
traits_is_nohup(const struct traits *t)
{
	static char text[32768];
	ssize_t len;

	if ((t->ignored & SIGNAL_BIT(SIGHUP)) != 0)
		return true;
	len = proc_read(PROC_PATH("%d/environ", t->pid), text, sizeof(text));
	for (ssize_t at = 0; at < len; at += (ssize_t)strlen(text + at) + 1)
		if (strncmp(text + at, "_=/", 3) == 0)
			return strcmp(strrchr(text + at, '/'), "/nohup") == 0;
	return false;
}

bool
traits_is_shell(const struct traits *t)
{
	return (t->caught & SIGNAL_BIT(SIGCHLD)) != 0;
}

bool
traits_is_server(const struct traits *t)
{
	const uint64_t controls = SIGNAL_BIT(SIGHUP) | SIGNAL_BIT(SIGQUIT) |
				  SIGNAL_BIT(SIGUSR1) | SIGNAL_BIT(SIGCHLD);

	return (t->caught & controls) == controls;
}

bool
traits_is_interactive_shell(const struct traits *t)
{
	return t->foreground > 0 && t->group == t->pid &&
	       (t->ignored & SIGNAL_BIT(SIGTSTP)) != 0;
}

bool
traits_is_bash_or_zsh(pid_t pid)
{
	char path[TARGET_SIZE];
	const char *name;

	proc_link(PROC_PATH("%d/exe", pid), path, sizeof(path));
	name = strrchr(path, '/');
	return name != NULL && (strncmp(name, "/bash", strlen("/bash")) == 0 ||
				   strncmp(name, "/zsh", strlen("/zsh")) == 0);
}

int
traits_keep_input(void)
{
	struct stat st;

	if (fstat(STDIN_FILENO, &st) == -1 || !S_ISCHR(st.st_mode) ||
	    st.st_rdev != makedev(1, 3))
		return -1;
	return fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
}

/* Returns false if the descriptor is closed or hidden. */
static bool
read_target(char dst[static TARGET_SIZE], pid_t pid, int fd)
{
	return proc_link(PROC_PATH("%d/fd/%d", pid, fd), dst, TARGET_SIZE) > 0;
}

static bool
is_read_only(pid_t pid, int fd)
{
	char text[128];
	const char *flags;

	proc_read(PROC_PATH("%d/fdinfo/%d", pid, fd), text, sizeof(text));
	flags = strstr(text, "flags:");
	return flags != NULL && (strtol(flags + strlen("flags:"), NULL, 8) &
				    O_ACCMODE) == O_RDONLY;
}

/*
 * Only kcmp(2) tells two openings of /dev/null apart, and seccomp may deny it.
 */
enum traits_input
traits_input(pid_t pid, pid_t starter, int fd)
{
	char own[TARGET_SIZE], other[TARGET_SIZE] = "";
	bool read_only;
	long order = 1;

	if (!read_target(own, pid, STDIN_FILENO) ||
	    (fd != -1 && !read_target(other, starter, fd)))
		return TRAITS_OTHER;
	if (strcmp(own, NULL_DEVICE) != 0)
		return strcmp(own, other) == 0 ? TRAITS_INHERITED
					       : TRAITS_OTHER;
	read_only = is_read_only(pid, STDIN_FILENO);
	if (strcmp(own, other) == 0)
		order = syscall(SYS_kcmp, pid, starter, COMPARE_FILES,
		    (long)STDIN_FILENO, (long)fd);
	if (order <= 0)
		return order == 0 ? TRAITS_INHERITED : TRAITS_OTHER;
	return read_only ? TRAITS_NULL_READ : TRAITS_NULL;
}

bool
traits_is_redirected(pid_t pid, pid_t starter)
{
	char own[TARGET_SIZE], other[TARGET_SIZE];

	return read_target(own, pid, STDOUT_FILENO) &&
	       read_target(other, starter, STDOUT_FILENO) &&
	       (strcmp(own, other) != 0 || strcmp(own, NULL_DEVICE) == 0);
}

uint64_t
traits_output(pid_t pid)
{
	char name[TARGET_SIZE];

	if (!read_target(name, pid, STDOUT_FILENO) ||
	    strcmp(name, NULL_DEVICE) == 0)
		return 0;
	return text_hash(TEXT_HASH, name, strlen(name));
}

bool
traits_is_captured(pid_t pid, pid_t starter)
{
	uint64_t out = proc_pipe(pid, STDOUT_FILENO);
	uint64_t err = proc_pipe(pid, STDERR_FILENO);
	struct proc_listing fds;
	int fd;

	if ((out == 0 && err == 0) ||
	    !proc_list(&fds, PROC_PATH("%d/fd", starter)))
		return false;
	while ((fd = proc_next(&fds)) != -1) {
		uint64_t inode = proc_pipe(starter, fd);

		if (inode != 0 && (inode == out || inode == err) &&
		    is_read_only(starter, fd))
			break;
	}
	proc_end(&fds);
	return fd != -1;
}
