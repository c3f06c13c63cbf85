/* SPDX-License-Identifier: MIT */
/*
 * An empty working directory for tests that need files.  scratch_enter and
 * scratch_leave are hooks for RUN_TESTS().
 */
#ifndef SCRATCH_DIRECTORY_H
#define SCRATCH_DIRECTORY_H

#include <fcntl.h>
#include <ftw.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cmocka/test.h"

static char scratch_path[PATH_MAX]; /* canonical */

static inline int
scratch_enter(void **state)
{
	const char *parent = getenv("TMPDIR");
	char path[PATH_MAX];

	(void)state;
	snprintf(path, sizeof(path), "%s/unit.XXXXXX",
	    parent != NULL ? parent : "/tmp");
	if (mkdtemp(path) == NULL || realpath(path, scratch_path) == NULL)
		return -1;
	return chdir(scratch_path);
}

static inline int
scratch_remove(
    const char *path, const struct stat *st, int type, struct FTW *at)
{
	(void)st;
	(void)type;
	(void)at;
	return remove(path);
}

static inline int
scratch_leave(void **state)
{
	(void)state;
	if (chdir("..") == -1)
		return -1;
	return nftw(scratch_path, scratch_remove, 8, FTW_DEPTH | FTW_PHYS);
}

/* Replace PATH with a new file, as an editor or a deployment does. */
static inline void
scratch_write_bytes(
    const char *path, mode_t mode, const void *bytes, size_t len)
{
	int fd = open("new", O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

	assert_int_equal(write(fd, bytes, len), len);
	assert_int_equal(fchmod(fd, mode), 0);
	assert_int_equal(close(fd), 0);
	assert_int_equal(rename("new", path), 0);
}

static inline void
scratch_write(const char *path, mode_t mode, const char *text)
{
	scratch_write_bytes(path, mode, text, strlen(text));
}

#endif
