/* SPDX-License-Identifier: MIT */
#include "base/os/search.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/error/memory.h"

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

/* What a search has learned about one file. */
struct candidate {
	int error;			/* that exec would fail with */
	char culprit[INTERPRETER_SIZE];	/* the interpreter at fault, or "" */
	char program[INTERPRETER_SIZE];	/* that env(1) would run next, or "" */
};

static struct candidate
examine(const char *path)
{
	struct candidate c = { .error = executable(path) };
	struct interpreter next = { .is_loader = false };

	for (int i = 0; i < NESTING_MAX && c.error == 0 && !next.is_loader &&
	    interpreter_read(&next, i == 0 ? path : c.culprit); i++) {
		memcpy(c.culprit, next.path, sizeof(c.culprit));
		if (next.program[0] != '\0')
			memcpy(c.program, next.program, sizeof(c.program));
		c.error = executable(next.path);
	}
	return c;
}

/* As execvp(3) does, pass over the files that cannot start. */
static struct candidate
locate(char path[static PATH_MAX], const char *file, const char *directories)
{
	const char *p = directories != NULL ? directories : DEFAULT_PATH;
	struct candidate failed = { .error = ENOENT }, tried;

	if (*file == '\0' || strchr(file, '/') != NULL) {
		snprintf(path, PATH_MAX, "%s", file);
		return examine(file);
	}
	for (;; p++) {
		size_t len = strcspn(p, ":");
		int n = snprintf(path, PATH_MAX, "%.*s%s%s", (int)len, p,
		    len > 0 ? "/" : "./", file);	/* "" is "." */

		tried = examine(n < PATH_MAX ? path : "");
		if (tried.error == 0)
			return tried;
		if (failed.culprit[0] == '\0' &&
		    (tried.error == EACCES || tried.culprit[0] != '\0'))
			failed = tried;
		p += len;
		if (*p == '\0')
			return failed;
	}
}

char *
search_program(const char *file, const char *directories, char *culprit)
{
	char path[PATH_MAX], unused[PATH_MAX];
	struct candidate c = locate(path, file, directories);

	for (int i = 0; i < NESTING_MAX && c.error == 0 && c.program[0] != '\0';
	    i++) {
		struct candidate next = locate(unused, c.program, directories);

		if (next.culprit[0] == '\0')
			memcpy(next.culprit, c.program, sizeof(next.culprit));
		c = next;
	}
	if (culprit != NULL)
		snprintf(culprit, INTERPRETER_SIZE, "%s",
		    c.error != 0 ? c.culprit : "");
	errno = c.error;
	return c.error == 0 ? memory_need(strdup(path)) : NULL;
}
