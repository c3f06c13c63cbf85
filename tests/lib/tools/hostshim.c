/* SPDX-License-Identifier: MIT */
/*
 * A library to preload, with which the host's name is $HOSTSHIM.  Tests use it
 * through with-hostname.sh.
 */
#undef _FORTIFY_SOURCE /* It would define gethostname() inline. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "fortified.h"

int
uname(struct utsname *name)
{
	const char *host = getenv("HOSTSHIM");

	if (syscall(SYS_uname, name) == -1)
		return -1;
	if (host != NULL)
		snprintf(name->nodename, sizeof(name->nodename), "%s", host);
	return 0;
}

int
gethostname(char *name, size_t len)
{
	struct utsname names;
	const char *host = names.nodename;

	if (uname(&names) == -1)
		return -1;
	if (strlen(host) >= len) {
		errno = ENAMETOOLONG;
		return -1;
	}
	memcpy(name, host, strlen(host) + 1);
	return 0;
}
FORTIFIED(__gethostname_chk, gethostname);
