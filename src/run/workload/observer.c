/* SPDX-License-Identifier: MIT */
#include "run/workload/observer.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "base/os/descriptors.h"
#include "base/os/proc.h"
#include "base/os/syscalls.h"
#include "run/workload/exits.h"

/* The kernel's first struct pidfd_info, which older headers lack. */
struct process_info {
	uint64_t mask;
	uint64_t cgroup;
	uint32_t ids[11];
	int32_t wstatus;
};
#define GET_INFO _IOWR(0xFF, 11, struct process_info)
#define INFO_EXIT (UINT64_C(1) << 3)

void
observer_begin(struct observer *o, const struct tree_process *p, int pidfd)
{
	if (pidfd == -1)
		pidfd = (int)syscall(SYS_pidfd_open, p->pid, 0);
	*o = (struct observer){ .process = *p, .pidfd = pidfd, .wstatus = -1 };
}

bool
observer_has_pidfds(void)
{
	int fd = (int)syscall(SYS_pidfd_open, getpid(), 0);
	bool refused = (fd == -1 || syscall(SYS_pidfd_send_signal, fd, 0, NULL,
					0) == -1) &&
		       (errno == ENOSYS || errno == EPERM);

	descriptors_close(&fd);
	return !refused;
}

/* musl's ioctl(3) takes an int, which this request does not fit. */
static bool
read_info(int pidfd, struct process_info *info)
{
	*info = (struct process_info){ .mask = INFO_EXIT };
	return syscall(SYS_ioctl, pidfd, GET_INFO, info) != -1;
}

/* Linux 6.13 and 6.14 answer the request too, but never with a status. */
static bool
pidfd_has_status(const struct observer *o)
{
	struct process_info info;
	struct utsname system;

	return read_info(o->pidfd, &info) && uname(&system) == 0 &&
	       strverscmp(system.release, "6.15") >= 0;
}

void
observer_subscribe(struct observer *o)
{
	if (o->process.pid == 0 || o->source != OBSERVER_UNDECIDED)
		return;
	o->source = OBSERVER_BY_PIDFD;
	if (pidfd_has_status(o))
		return;
	o->socket = exits_subscribe(o->process.pid);
	o->source =
	    o->socket != -1 ? OBSERVER_SUBSCRIBED : OBSERVER_UNSUBSCRIBED;
	if (!tree_lives(&o->process)) /* its pid may be reused */
		observer_unsubscribe(o);
}

bool
observer_has_exited(const struct observer *o)
{
	struct pollfd end = { o->pidfd, POLLIN, 0 };

	if (o->process.pid == 0)
		return false;
	if (o->pidfd != -1)
		return poll(&end, 1, 0) == 1;
	return getsid(o->process.pid) == -1 && errno == ESRCH;
}

void
observer_unsubscribe(struct observer *o)
{
	if (o->source != OBSERVER_SUBSCRIBED)
		return;
	exits_unsubscribe(o->socket);
	o->source = OBSERVER_UNSUBSCRIBED;
}

static int
reaped_status(struct observer *o)
{
	struct process_info info;

	if (read_info(o->pidfd, &info) && (info.mask & INFO_EXIT) != 0)
		return info.wstatus;
	if (o->source == OBSERVER_SUBSCRIBED) {
		o->wstatus = exits_status(o->socket);
		observer_unsubscribe(o);
	}
	return o->wstatus;
}

int
observer_status(struct observer *o)
{
	pid_t pid = o->process.pid;
	int64_t stat[PROC_FIELDS];
	bool dead;

	if (pid == 0 || tree_runs(&o->process))
		return OBSERVER_RUNNING;
	if (o->wstatus != -1)
		return o->wstatus;
	dead = !tree_lives(&o->process); /* until then it may show status 0 */
	if (proc_stat_all(pid, stat) == -1 || proc_is_opaque(stat) ||
	    stat[PROC_EXIT_CODE] == -1 ||
	    stat[PROC_START_TICKS] != (int64_t)o->process.started)
		return reaped_status(o);
	/* Callers must agree, even if it is reaped between their calls. */
	if (dead)
		o->wstatus = (int)stat[PROC_EXIT_CODE];
	return (int)stat[PROC_EXIT_CODE];
}
