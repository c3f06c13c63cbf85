/* SPDX-License-Identifier: MIT */
/*
 * Run a command for which some system calls fail, as on an old kernel (ENOSYS) or in a container that knows them not (EPERM).
 *
 * usage: refuse ENOSYS|EPERM CALL... -- COMMAND [ARG]...
 */
#include <errno.h>
#include <fcntl.h>
#include <linux/filter.h>
#include <linux/netlink.h>
#include <linux/seccomp.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "old_headers.h"

static const struct call {
	const char *name;
	unsigned number;
	unsigned argument, value; /* unless the value is 0, only calls that have it in this argument fail */
} calls[] = {
	{ "getsid", SYS_getsid, 0, 0 },
	{ "close_range", SYS_close_range, 0, 0 },
	{ "inotify_init1", SYS_inotify_init1, 0, 0 },
	{ "pidfd_info", SYS_ioctl, 1, _IOWR(0xFF, 11, char[64]) },
	{ "pidfd_open", SYS_pidfd_open, 0, 0 },
	{ "pidfd_send_signal", SYS_pidfd_send_signal, 0, 0 },
	{ "process_events", SYS_socket, 2, NETLINK_CONNECTOR },
	{ "ptrace", SYS_ptrace, 0, 0 },
	{ "death_signal", SYS_prctl, 0, PR_SET_PDEATHSIG },
	{ "subreaper", SYS_prctl, 0, PR_SET_CHILD_SUBREAPER },
	{ "eventfd", SYS_eventfd2, 0, 0 },
	{ "fchmod", SYS_fchmod, 0, 0 },
	{ "ofd_get", SYS_fcntl, 1, F_OFD_GETLK },
	{ "ofd_set", SYS_fcntl, 1, F_OFD_SETLK },
	{ "setsid", SYS_setsid, 0, 0 },
	{ "signalfd", SYS_signalfd4, 0, 0 },
	{ "timerfd_create", SYS_timerfd_create, 0, 0 },
	{ "uname", SYS_uname, 0, 0 },
	{ "unshare", SYS_unshare, 0, 0 },
};

static const struct call *
find_call(const char *name)
{
	for (size_t i = 0; i < sizeof(calls) / sizeof(*calls); i++)
		if (strcmp(name, calls[i].name) == 0)
			return &calls[i];
	return NULL;
}

/* Each filter may only make it worse: one for each call. */
static int
refuse(const struct call *call, unsigned error)
{
	const unsigned low_word = __BYTE_ORDER__ == __ORDER_BIG_ENDIAN__ ? 4 : 0;
	struct sock_filter code[] = {
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, call->number, 0, 3),
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS, (unsigned)offsetof(struct seccomp_data, args) + 8 * call->argument + low_word),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, call->value, 0, call->value != 0),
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
	int i;

	if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == -1)
		return 71;
	for (i = 2; i < argc && strcmp(argv[i], "--") != 0; i++) {
		const struct call *call = find_call(argv[i]);

		if (call == NULL || refuse(call, error) == -1) {
			fprintf(stderr, "refuse: %s: %s\n", argv[i], call == NULL ? "not in my table" : strerror(errno));
			return 71;
		}
	}
	if (i >= argc - 1)
		return 64;
	execvp(argv[i + 1], argv + i + 1);
	return 127;
}
