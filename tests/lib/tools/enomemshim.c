/* SPDX-License-Identifier: MIT */
/*
 * A host that is short of memory, preloaded into netflock.  Every other forty
 * attempts to open a process's "stat" or "children" file fail.  If ENOMEM_WHILE
 * is set, only "children" fails, for as long as the file that it names exists.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "fortified.h"

#define BURST 40

int openat(int directory, const char *path, int flags, unsigned mode);
int openat64(int directory, const char *path, int flags, unsigned mode)
    __attribute__((alias("openat")));
FORTIFIED(__openat64_2, openat);

static bool
must_fail(const char *path)
{
	static unsigned attempts;
	const char *flag = getenv("ENOMEM_WHILE");
	bool children = strstr(path, "/children") != NULL;

	if (flag != NULL)
		return children && access(flag, F_OK) == 0;
	return (children || strstr(path, "/stat") != NULL) &&
	       attempts++ / BURST % 2 == 0;
}

int
openat(int directory, const char *path, int flags, unsigned mode)
{
	if (must_fail(path)) {
		errno = ENOMEM;
		return -1;
	}
	return (int)syscall(SYS_openat, directory, path, flags, mode);
}
