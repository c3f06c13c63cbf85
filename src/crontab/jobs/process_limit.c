/* SPDX-License-Identifier: MIT */
#include "crontab/jobs/process_limit.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/os/proc.h"

/* The keeper, its thread, the shell and one program. */
#define TASKS_LEAST 4
/* Also the relay with its two threads, the sentry, and a short pipeline. */
#define TASKS_USUAL 10

/* The standbys still wait then (role.c), and start what is left. */
#define GIVE_UP_AT_MS 40000
#define PATIENCE_LEAST_MS 1000

size_t
process_limit_reserve(size_t jobs, size_t growing)
{
	return jobs == 0 ? TASKS_LEAST : (growing + 1) * TASKS_USUAL;
}

int64_t
process_limit_patience_ms(int64_t elapsed_ms)
{
	int64_t left_ms = GIVE_UP_AT_MS - elapsed_ms;

	return left_ms > PATIENCE_LEAST_MS ? left_ms : PATIENCE_LEAST_MS;
}

/* Returns 0 for "max", and for a file that is missing. */
static size_t
read_count(const char *mount, const char *group, const char *file)
{
	char path[PATH_MAX], text[24];

	snprintf(path, sizeof(path), "%s%s/%s", mount, group, file);
	(void)proc_read(path, text, sizeof(text));
	return strtoul(text, NULL, 10);
}

/*
 * The limits of all ancestors apply.  Version 1 has a mount for "pids".  A
 * container cannot see the cgroups above its own, such as that of its pod.
 * Under such a limit, a job can fail to fork after its claim.
 */
static bool
cgroup_has_room(size_t tasks)
{
	const char *mount = "/sys/fs/cgroup/pids";
	char groups[PATH_MAX - 64], *group, *end;

	(void)proc_read("/proc/self/cgroup", groups, sizeof(groups));
	group = strstr(groups, ":pids:/");
	if (group == NULL) {
		mount = "/sys/fs/cgroup";
		group = strstr(groups, "0::/");
	}
	if (group == NULL)
		return true;
	group += strcspn(group, "/");
	for (end = strchr(group, '\n'); end != NULL;
	    end = strrchr(group, '/')) {
		size_t max;

		*end = '\0';
		max = read_count(mount, group, "pids.max");
		if (max > 0 &&
		    read_count(mount, group, "pids.current") + tasks > max)
			return false;
	}
	return true;
}

/*
 * Only the kernel knows how many tasks the user has, and who is exempt.  With a
 * lower limit during the fork, it checks the reserve too.
 */
pid_t
process_limit_fork(size_t reserve)
{
	struct rlimit limit, lower;
	pid_t pid;
	int error;

	if (!cgroup_has_room(reserve + 1)) {
		errno = EAGAIN;
		return -1;
	}
	if (getrlimit(RLIMIT_NPROC, &limit) == -1 ||
	    limit.rlim_cur == RLIM_INFINITY)
		return fork();
	lower = limit;
	lower.rlim_cur =
	    limit.rlim_cur > reserve ? limit.rlim_cur - reserve : 0;
	setrlimit(RLIMIT_NPROC, &lower);
	pid = fork();
	error = errno;
	setrlimit(RLIMIT_NPROC, &limit);
	errno = error;
	return pid;
}
