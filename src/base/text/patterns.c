/* SPDX-License-Identifier: MIT */
#include "base/text/patterns.h"

#include <fnmatch.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text/utf8.h"

/* As many symbolic links as the kernel follows. */
#define LINKS_MAX 40

/* A comma or a colon separates only where a pattern could begin next. */
static size_t
separator(const char *p)
{
	bool mark = *p == ',' || *p == ':';

	if (mark && (p[1] == '/' || p[1] == '*' || p[1] == '\0' ||
			utf8_spaces(p + 1) > 0))
		return 1;
	return utf8_spaces(p);
}

/* Copy the next pattern of *LIST to DST.  Returns false at the end. */
static bool
next(char dst[static PATH_MAX], const char **list)
{
	const char *start = *list, *p;

	while (separator(start) > 0)
		start += separator(start);
	for (p = start; *p != '\0' && separator(p) == 0; p++)
		p += p[0] == '\\' && p[1] != '\0';
	*list = p;
	/* A canonical path never ends in a slash: this means a directory. */
	snprintf(dst, PATH_MAX, "%.*s%s", (int)(p - start), start,
	    p > start && p[-1] == '/' ? "*" : "");
	return p > start;
}

bool
patterns_are_valid(const char *list)
{
	char pattern[PATH_MAX];
	bool any = false;

	for (; next(pattern, &list); any = true)
		if (pattern[0] != '/' && pattern[0] != '*')
			return false;
	return any;
}

static void
append(char dst[static PATH_MAX], const char *name, size_t len)
{
	size_t used = strcmp(dst, "/") == 0 ? 0 : strlen(dst);

	snprintf(dst + used, PATH_MAX - used, "/%.*s", (int)len, name);
}

/* musl's realpath(3) keeps a leading "//", which no pattern matches. */
static bool
resolve_existing(char dst[static PATH_MAX], const char *path)
{
	if (realpath(path, dst) == NULL)
		return false;
	if (dst[1] == '/')
		memmove(dst, dst + 1, strlen(dst));
	return true;
}

/* PATH does not exist: resolve as much of it as does, and append the rest. */
static void
resolve_missing(char dst[static PATH_MAX], char *path)
{
	char *slash = path + strlen(path);

	while ((slash = memrchr(path, '/', (size_t)(slash - path))) != NULL) {
		bool found;

		*slash = '\0';
		found = resolve_existing(dst, slash > path ? path : "/");
		*slash = '/';
		if (found)
			break;
	}
	if (slash == NULL && getcwd(dst, PATH_MAX) == NULL)
		*dst = '\0';
	path = slash != NULL ? slash + 1 : path;
	append(dst, path, strlen(path));
}

void
patterns_resolve(char dst[static PATH_MAX], const char *path)
{
	char rest[PATH_MAX], target[PATH_MAX];

	snprintf(rest, sizeof(rest), "%s", path);
	for (int i = 0; i < LINKS_MAX && !resolve_existing(dst, rest); i++) {
		ssize_t n;

		resolve_missing(dst, rest);
		/* open(2) creates the target of a dangling link. */
		n = readlink(dst, target, sizeof(target));
		if (n <= 0)
			return;
		snprintf(rest, sizeof(rest), "%.*s",
		    target[0] == '/' ? 0 : (int)(strrchr(dst, '/') - dst), dst);
		append(rest, target, (size_t)n);
	}
}

/* Whether PATH is the target of a file that HEAD names, followed by TAIL. */
static bool
matches_target(const char *head, const char *tail, const char *path)
{
	char target[PATH_MAX];
	glob_t found = { 0 };
	bool match = false;

	(void)glob(head, GLOB_NOCHECK | GLOB_NOSORT, NULL, &found);
	for (size_t i = 0; i < found.gl_pathc && !match; i++) {
		size_t len;

		patterns_resolve(target, found.gl_pathv[i]);
		len = strcmp(target, "/") == 0 ? 0 : strlen(target);
		match = strncmp(target, path, len) == 0 &&
			fnmatch(tail, path + len, 0) == 0;
	}
	globfree(&found);
	return match;
}

/* Any component of an absolute pattern may name a symbolic link. */
static bool
matches_resolved(const char *pattern, const char *path)
{
	char head[PATH_MAX];

	for (const char *tail = pattern; *tail == '/';) {
		tail = strchrnul(tail + 1, '/');
		snprintf(
		    head, sizeof(head), "%.*s", (int)(tail - pattern), pattern);
		if (matches_target(head, tail, path))
			return true;
	}
	return false;
}

bool
patterns_match(const char *list, const char *path)
{
	char pattern[PATH_MAX];

	while (next(pattern, &list))
		if (fnmatch(pattern, path, 0) == 0 ||
		    matches_resolved(pattern, path))
			return true;
	return false;
}
