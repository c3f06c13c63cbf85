/* SPDX-License-Identifier: MIT */
#include "lock/file/file_name.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "lock/lock.h"

/* Whether C, at the beginning if FIRST, must be encoded. */
static bool
is_special(char c, bool first)
{
	return c == '/' || c == '%' || (c == '.' && first);
}

void
file_name_all(struct file_names *names, const char *directory, const char *name)
{
	char encoded[3 * LIMIT_NAME + 1] = "", *at = encoded;
	bool literal = strchr(name, '/') == NULL && strcmp(name, ".") != 0 &&
	    strcmp(name, "..") != 0;

	for (const char *c = name; *c != '\0' && c < name + LIMIT_NAME; c++)
		at += snprintf(
		    at, 4, is_special(*c, c == name) ? "%%%02X" : "%c", *c);
	snprintf(names->paths[0], PATH_MAX + 1, "%s/%s", directory, encoded);
	snprintf(names->paths[1], PATH_MAX + 1, "%s/%s", directory, name);
	names->count = literal && strcmp(encoded, name) != 0 ? 2 : 1;
}

/* The character that AT encodes, or '\0'. */
static char
decode(const char *at, bool first)
{
	if (strncmp(at, "%2F", 3) == 0)
		return '/';
	if (strncmp(at, "%25", 3) == 0)
		return '%';
	return first && strncmp(at, "%2E", 3) == 0 ? '.' : '\0';
}

const char *
file_name_lock(char name[static NAME_MAX + 1], const char *file)
{
	size_t len = 0;

	for (const char *at = file; *at != '\0' && len < NAME_MAX; len++) {
		bool special = is_special(*at, at == file);

		name[len] = special ? decode(at, at == file) : *at;
		if (name[len] == '\0')
			return file;
		at += special ? 3 : 1;
	}
	name[len] = '\0';
	return name;
}

enum result
file_name_refuse(
    const char *verb, const char *path, int error, struct failure *f)
{
	bool ours = error == ENOLCK || error == ENOMEM || error == EMFILE ||
		    error == ENFILE;
	bool forbidden = error == EACCES || error == EPERM || error == EROFS;

	return lock_fail(f,
	    ours	? STATUS_OS
	    : forbidden ? STATUS_REFUSED
			: STATUS_CONFIG,
	    "cannot %s '%s': %s", verb, path,
	    error == ENOENT ? "there is no such directory" : strerror(error));
}
