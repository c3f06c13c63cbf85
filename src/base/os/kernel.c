/* SPDX-License-Identifier: MIT */
#include "base/os/kernel.h"

#include <string.h>
#include <sys/utsname.h>

/* A constant in gVisor's source.  Newer versions also name themselves. */
#define GVISOR_VERSION "#1 SMP Sun Jan 10 15:06:54 PST 2016"

bool
kernel_is_gvisor(void)
{
	struct utsname system;
	const char *suffix;

	if (uname(&system) == -1)
		return false;
	suffix = strrchr(system.release, '-');
	return strcmp(system.version, GVISOR_VERSION) == 0 ||
	       (suffix != NULL && strcmp(suffix, "-gvisor") == 0);
}
