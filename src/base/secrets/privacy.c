/* SPDX-License-Identifier: MIT */
#include "base/secrets/privacy.h"

#include <sys/prctl.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/os/task.h"

/*
 * One byte is too little for a core file.  It is also the only limit at which
 * Linux starts no program of a piped core_pattern: that ignores a limit of 0.
 * So a crash handler still gets a core if the hard limit is 0, and also if
 * core_pattern names a socket.
 */
#define NO_CORE 1

/* Attributes of the process, which a fork handler must find. */
static bool exposed;
static struct rlimit callers_limit; /* if exposed */

void
privacy_restore_limit(void)
{
	if (exposed)
		setrlimit(RLIMIT_CORE, &callers_limit);
}

void
privacy_protect(void)
{
	/* A sanitizer traces its own process. */
#if !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__)
	prctl(PR_SET_DUMPABLE, 0);
#endif
}

static void
hide(void)
{
	privacy_protect();
	privacy_restore_limit();
	exposed = false;
}

static void
expose(void)
{
	static bool has_handler;
	struct rlimit limit;

	if (!has_handler)
		has_handler = task_after_fork(hide) == 0;
	if (!has_handler || getrlimit(RLIMIT_CORE, &callers_limit) == -1)
		return;
	limit = callers_limit;
	limit.rlim_cur = limit.rlim_max > 0 ? NO_CORE : 0;
	exposed = setrlimit(RLIMIT_CORE, &limit) == 0;
	if (exposed)
		prctl(PR_SET_DUMPABLE, 1);
}

void
privacy_configure(bool scrub)
{
	if (scrub)
		hide();
	else if (!exposed && getpid() == 1)
		expose();
}
