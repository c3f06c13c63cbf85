/* SPDX-License-Identifier: MIT */
#include "run/workload/platform.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "base/os/descriptors.h"
#include "base/os/kernel.h"
#include "base/os/proc.h"
#include "lock/file/file_openers.h"
#include "run/members/lineage.h"
#include "run/members/traits.h"
#include "run/workload/observer.h"

static bool
was_opened(int fd)
{
	return fd != -1 && close(fd) == 0;
}

static bool
lacks_supervision(int fd)
{
	sigset_t none;

	(void)fd;
	sigemptyset(&none);
	return !was_opened(signalfd(-1, &none, SFD_CLOEXEC)) ||
	       !was_opened(timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC)) ||
	       !was_opened(eventfd(0, EFD_CLOEXEC)) ||
	       prctl(PR_SET_CHILD_SUBREAPER, 1) == -1;
}

static bool
lacks_proc(int fd)
{
	(void)fd;
	return !tree_visible();
}

/* A keeper has just been forked, so it has no such signal to lose. */
static bool
lacks_death_signal(int fd)
{
	(void)fd;
	return prctl(PR_SET_PDEATHSIG, 0) == -1;
}

/*
 * A process that is not dumpable may be denied its own fdinfo, and still read
 * that of others.
 */
static bool
hides_holders(int fd)
{
	char text[256];

	if (proc_read(PROC_PATH("self/fdinfo/%d", fd), text, sizeof(text)) ==
	    -1)
		return errno == ENOENT || kernel_is_gvisor();
	return strstr(text, "lock:") == NULL;
}

static bool
lacks_tags(int fd)
{
	(void)fd;
	return !lineage_can_tag();
}

static bool
lacks_marker(int fd)
{
	struct flock any = { .l_type = F_WRLCK };

	return fcntl(fd, F_OFD_GETLK, &any) == -1;
}

static bool
lacks_pidfd(int fd)
{
	(void)fd;
	return !observer_has_pidfds();
}

static bool
hides_signals(int fd)
{
	struct traits t;

	(void)fd;
	return traits_read(getpid(), &t) && t.opaque;
}

static bool
lacks_lock_list(int fd)
{
	(void)fd;
	return !file_openers_can_find_holders();
}

static bool
exposes_environment(int fd)
{
	struct stat st;

	(void)fd;
	return stat("/proc/self/environ", &st) == 0 &&
	       (st.st_mode & S_IROTH) != 0;
}

/* The worst come first.  A call that cannot work at all says so itself. */
static const struct platform_gap gaps[] = {
	{ .is_present = lacks_supervision,
	    .fatal = true,
	    .text = "signalfd, timerfd, eventfd or PR_SET_CHILD_SUBREAPER is "
		    "not available: no command can be started",
	    .advice = "allow them in the sandbox" },
	{ .is_present = lacks_proc,
	    .warns = PLATFORM_COMMAND | PLATFORM_SCRIPT,
	    .text = "/proc is not mounted, or belongs to another PID "
		    "namespace: if the command must be stopped, its child "
		    "processes may survive",
	    .advice = "mount this namespace's /proc" },
	{ .is_present = lacks_proc,
	    .warns = PLATFORM_DESCRIPTOR | PLATFORM_LINK,
	    .text = "/proc belongs to another PID namespace: if the lock is "
		    "lost, the job cannot be stopped" },
	{ .is_present = lacks_death_signal,
	    .warns = PLATFORM_COMMAND,
	    .text = "PR_SET_PDEATHSIG is not available: if all processes of "
		    "netflock are killed, the command runs on",
	    .advice = "allow prctl(2) in the sandbox" },
	{ .is_present = hides_holders,
	    .warns = PLATFORM_DESCRIPTOR,
	    .text = "/proc does not show who has a locked descriptor: if the "
		    "lock is lost, the script cannot be stopped",
	    .advice = PLATFORM_USE_COMMAND },
	{ .is_present = hides_holders,
	    .warns = PLATFORM_LINK,
	    .text = "/proc does not show who has a locked descriptor: if the "
		    "lock is lost, the command's orphans may survive" },
	{ .is_present = lacks_tags,
	    .warns = PLATFORM_SCRIPT | PLATFORM_DESCRIPTOR,
	    .text =
		"'ulimit -x' has a hard limit or is fixed: if a script that "
		"takes its own lock must be stopped, its orphans may survive",
	    .advice = PLATFORM_USE_COMMAND },
	{ .is_present = lacks_marker,
	    .text = "open file description locks are not available: a "
		    "descriptor cannot be locked",
	    .advice = PLATFORM_USE_COMMAND },
	{ .is_present = lacks_pidfd,
	    .text = PLATFORM_NO_PIDFD,
	    .advice = PLATFORM_USE_COMMAND },
	{ .is_present = hides_signals,
	    .text = "/proc does not show ignored signals: an interruption can "
		    "stop a service that was started with nohup",
	    .advice = "start services with 'setsid -f'" },
	{ .is_present = lacks_lock_list,
	    .text = "/proc/locks cannot be read: locks of a file: URL cannot "
		    "be shown or reset",
	    .advice = "use a server" },
	{ .is_present = exposes_environment,
	    .text = "/proc/PID/environ is readable for all users: --scrub-env "
		    "may not hide a password",
	    .advice = "keep it in a file" },
};
#define GAPS (sizeof(gaps) / sizeof(*gaps))

const char *
platform_warning(enum platform_form form, int fd)
{
	for (size_t i = 0; i < GAPS; i++)
		if ((gaps[i].warns & form) != 0 && gaps[i].is_present(fd))
			return gaps[i].text;
	return NULL;
}

void
platform_examine(platform_found *found, void *arg)
{
	int ends[2] = { -1, -1 };

	/* A pipe can be locked, and needs no directory. */
	if (pipe2(ends, O_CLOEXEC) == 0)
		flock(ends[0], LOCK_EX);
	for (size_t i = 0; i < GAPS; i++)
		if (gaps[i].advice != NULL && gaps[i].is_present(ends[0]))
			found(arg, &gaps[i]);
	descriptors_close(&ends[0]);
	descriptors_close(&ends[1]);
}
