/* SPDX-License-Identifier: MIT */
/*
 * A kernel without CONFIG_PROC_CHILDREN, preloaded into netflock (build/tools/childlessshim.so): there is no
 * /proc/PID/task/TID/children.  With HIDDEN_FILE, the paths that contain that text are missing instead.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "fortified.h"

static int
missing(const char *path)
{
	const char *name = getenv("HIDDEN_FILE");

	if (strstr(path, name != NULL ? name : "/children") == NULL)
		return 0;
	errno = ENOENT;
	return 1;
}

int
faccessat(int directory, const char *path, int mode, int flags)
{
	(void)flags;
	return missing(path) ? -1 :
	    (int)syscall(SYS_faccessat, directory, path, mode);
}

int
openat(int directory, const char *path, int flags, ...)
{
	int mode;
	va_list args;

	if (missing(path))
		return -1;
	va_start(args, flags);
	mode = va_arg(args, int);	/* whatever it is when there is none */
	va_end(args);
	return (int)syscall(SYS_openat, directory, path, flags, mode);
}
int openat64(int directory, const char *path, int flags, ...)
    __attribute__((alias("openat")));
FORTIFIED(__openat64_2, openat);
