/* SPDX-License-Identifier: MIT */
/*
 * Run a command for which some system calls fail, as on an old kernel (ENOSYS) or in a container that knows them not (EPERM).
 *
 * usage: refuse ENOSYS|EPERM CALL... -- COMMAND [ARG]...
 */
#include <errno.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

static const struct {
	const char *name;
	unsigned number;
} calls[] = {
	{ "getsid", SYS_getsid },
	{ "close_range", SYS_close_range },
	{ "inotify_init1", SYS_inotify_init1 },
	{ "pidfd_info", SYS_ioctl }, /* only PIDFD_GET_INFO */
	{ "pidfd_open", SYS_pidfd_open },
	{ "pidfd_send_signal", SYS_pidfd_send_signal },
};

static int
number_of(const char *name)
{
	for (size_t i = 0; i < sizeof(calls) / sizeof(*calls); i++)
		if (strcmp(name, calls[i].name) == 0)
			return (int)calls[i].number;
	return -1;
}

/* Each filter may only make it worse: one for each call. */
static int
refuse(unsigned number, unsigned error)
{
	const unsigned low_word = __BYTE_ORDER__ == __ORDER_BIG_ENDIAN__ ? 4 : 0;
	struct sock_filter code[] = {
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, number, 0, 3),
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, args[1]) + low_word),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, _IOWR(0xFF, 11, char[64]), 0, number == SYS_ioctl),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | error),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
	};
	struct sock_fprog program = { sizeof(code) / sizeof(*code), code };

	return prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program);
}

int
main(int argc, char *argv[])
{
	unsigned error = argc > 1 && strcmp(argv[1], "EPERM") == 0 ? EPERM : ENOSYS;
	int i, number;

	if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == -1)
		return 71;
	for (i = 2; i < argc && strcmp(argv[i], "--") != 0; i++) {
		number = number_of(argv[i]);
		if (number == -1 || refuse((unsigned)number, error) == -1) {
			fprintf(stderr, "refuse: %s: %s\n", argv[i], number == -1 ? "not in my table" : strerror(errno));
			return 71;
		}
	}
	if (i >= argc - 1)
		return 64;
	execvp(argv[i + 1], argv + i + 1);
	return 127;
}
