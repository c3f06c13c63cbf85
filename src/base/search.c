/* SPDX-License-Identifier: MIT */
#include "base/search.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/interpreter.h"

#define DEFAULT_PATH "/bin:/usr/bin"
#define NESTING_MAX 6 /* five scripts and a dynamic program, as in Linux */

/* 0 if PATH can be executed, else errno. */
static int
executable(const char *path)
{
	struct stat st;

	if (stat(path, &st) == -1)
		return errno;
	if (!S_ISREG(st.st_mode))
		return EACCES;
	return access(path, X_OK) == -1 ? errno : 0;
}

/* A copy of PATH, or NULL (errno) if one of its interpreters cannot run. */
static char *
copy_if_startable(const char *path)
{
	char interpreter[INTERPRETER_SIZE];
	const char *p = path;

	for (int i = 0; i < NESTING_MAX && interpreter_find(interpreter, p); i++) {
		p = interpreter;
		errno = executable(p);
		if (errno != 0)
			return NULL;
	}
	return strdup(path);
}

char *
search_program(const char *file, const char *directories)
{
	const char *p = directories != NULL ? directories : DEFAULT_PATH;
	char path[PATH_MAX];
	int error = ENOENT, tried;

	if (*file == '\0' || strchr(file, '/') != NULL) {
		errno = executable(file);
		return errno == 0 ? copy_if_startable(file) : NULL;
	}
	for (;; p++) {
		size_t len = strcspn(p, ":");
		int n = snprintf(path, sizeof(path), "%.*s%s%s", (int)len, p,
		    len > 0 ? "/" : "./", file);	/* "" is "." */

		tried = n < (int)sizeof(path) ? executable(path) : ENOENT;
		if (tried == 0)
			return copy_if_startable(path);
		if (tried == EACCES)
			error = EACCES;
		p += len;
		if (*p == '\0')
			break;
	}
	errno = error;
	return NULL;
}
