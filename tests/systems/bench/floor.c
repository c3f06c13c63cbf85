/* SPDX-License-Identifier: MIT */
/*
 * The least that a lock wrapper with a watchdog process must do: two requests,
 * one fork and one exec.  It is the lower bound for the benchmark's start rows,
 * and not a lock: it runs the command whoever has the key.
 *
 * usage: floor SOCKET PROGRAM [ARGUMENT]...    PROGRAM is a path
 */
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <sysexits.h>
#include <unistd.h>

static int
connect_to(const char *path)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

	memcpy(address.sun_path, path,
	    strnlen(path, sizeof(address.sun_path) - 1));
	if (fd == -1 ||
	    connect(fd, (struct sockaddr *)&address, sizeof(address)) == -1)
		_exit(EX_UNAVAILABLE);
	return fd;
}

static void
request(int fd, const char *text)
{
	char reply[64];

	if (write(fd, text, strlen(text)) <= 0 ||
	    read(fd, reply, sizeof(reply)) <= 0 || reply[0] == '-')
		_exit(EX_UNAVAILABLE);
}

/* PID is the result of a fork, and may be -1. */
static int
exit_status(pid_t pid)
{
	int status;

	if (pid == -1 || waitpid(pid, &status, 0) == -1 || !WIFEXITED(status))
		return EX_OSERR;
	return WEXITSTATUS(status);
}

static int
run(char *const argv[])
{
	/* NOLINTNEXTLINE(bugprone-unsafe-functions,cert-msc*) */
	pid_t pid = vfork();

	if (pid == 0) {
		execv(argv[0], argv);
		_exit(127);
	}
	return exit_status(pid);
}

int
main(int argc, char *argv[])
{
	int fd, status;
	pid_t watchdog;

	if (argc < 3)
		return EX_USAGE;
	fd = connect_to(argv[1]);
	request(fd, "SET floor 1 NX PX 30000\r\n");
	if ((watchdog = fork()) != 0)
		return exit_status(watchdog);
	status = run(argv + 2);
	request(fd, "DEL floor\r\n");
	_exit(status);
}
