/* SPDX-License-Identifier: MIT */
/*
 * A library to preload, with which the host's name is $HOSTSHIM.  Tests use it
 * through with-hostname.sh.
 */
#undef _FORTIFY_SOURCE /* It would define gethostname() inline. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/utsname.h>
#include <unistd.h>

int
gethostname(char *name, size_t len)
{
	const char *host = getenv("HOSTSHIM");
	struct utsname kernel;

	if (host == NULL) {
		if (uname(&kernel) == -1)
			return -1;
		host = kernel.nodename;
	}
	if (strlen(host) >= len) {
		errno = ENAMETOOLONG;
		return -1;
	}
	memcpy(name, host, strlen(host) + 1);
	return 0;
}
