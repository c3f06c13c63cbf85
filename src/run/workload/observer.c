/* SPDX-License-Identifier: MIT */
#include "run/workload/observer.h"

#include <string.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/proc.h"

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
	*o = (struct observer){ .process = *p, .pidfd = pidfd };
}

bool
observer_sample(struct observer *o)
{
	struct tree_process steps[OBSERVER_STEPS] = { { 0 } };
	pid_t pids[OBSERVER_STEPS];
	size_t count =
	    proc_awaited_children(o->process.pid, pids, OBSERVER_STEPS);

	for (size_t i = 0; i < count; i++) {
		tree_identify(pids[i], &steps[i]);
		count += proc_awaited_children(
		    pids[i], pids + count, OBSERVER_STEPS - count);
	}
	/* A process that has died meanwhile showed no step. */
	if (!tree_runs(&o->process))
		return false;
	memcpy(o->steps, steps, sizeof(steps));
	return true;
}

/* musl's ioctl(3) takes an int, which this request does not fit. */
static int
reaped_status(int pidfd)
{
	struct process_info info = { .mask = INFO_EXIT };

	if (syscall(SYS_ioctl, pidfd, GET_INFO, &info) == -1 ||
	    (info.mask & INFO_EXIT) == 0)
		return -1;
	return info.wstatus;
}

int
observer_status(const struct observer *o)
{
	pid_t pid = o->process.pid;
	int64_t stat[PROC_FIELDS];

	if (pid == 0 || tree_runs(&o->process))
		return OBSERVER_RUNNING;
	if (proc_stat_all(pid, stat) == -1 || stat[PROC_EXIT_CODE] == -1 ||
	    stat[PROC_START_TICKS] != (int64_t)o->process.started)
		return reaped_status(o->pidfd);
	return (int)stat[PROC_EXIT_CODE];
}

bool
observer_step_survives(const struct observer *o)
{
	for (size_t i = 0; i < OBSERVER_STEPS; i++)
		if (tree_lives(&o->steps[i]))
			return true;
	return false;
}
