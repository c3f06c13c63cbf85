/* SPDX-License-Identifier: MIT */
#include "base/secrets/stamp.h"

#include <fnmatch.h>
#include <string.h>
#include <sys/stat.h>

static bool
names_descriptor(const char *path)
{
	return strncmp(path, "/dev/fd/", 8) == 0 ||
	       strcmp(path, "/dev/stdin") == 0 ||
	       (strncmp(path, "/proc/", 6) == 0 &&
		   fnmatch("/proc/*/fd/*", path, 0) == 0);
}

bool
stamp_is_stream(const char *path)
{
	struct stat st;

	return names_descriptor(path) ||
	       (stat(path, &st) == 0 && S_ISFIFO(st.st_mode));
}

bool
stamp_refresh(struct stamp *stamp, const char *path)
{
	struct stamp now;
	struct stat st;

	if (names_descriptor(path) || stat(path, &st) == -1 ||
	    !S_ISREG(st.st_mode))
		return false;
	now = (struct stamp){ .device = st.st_dev,
		.inode = st.st_ino,
		.size = st.st_size,
		.changed_ns = (int64_t)st.st_ctim.tv_sec * 1000000000 +
			      st.st_ctim.tv_nsec };
	if (memcmp(&now, stamp, sizeof(now)) == 0)
		return false;
	*stamp = now;
	return true;
}
