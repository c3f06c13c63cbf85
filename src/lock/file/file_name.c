/* SPDX-License-Identifier: MIT */
#include "lock/file/file_name.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/failure.h"
#include "base/status.h"
#include "base/text.h"

/* Whether C, at the beginning if FIRST, must be encoded. */
static bool
is_special(char c, bool first)
{
	return c == '/' || c == '%' || (c == '.' && first);
}

void
file_name_path(struct text *t, const char *directory, const char *name)
{
	text_put(t, directory);
	text_put(t, "/");
	for (const char *c = name; *c != '\0'; c++)
		if (is_special(*c, c == name))
			text_format(t, "%%%02X", (unsigned char)*c);
		else
			text_add(t, c, 1);
}

int
file_name_all(struct file_names *names, const char *directory, const char *name)
{
	struct text encoded = { 0 };
	bool literal = strchr(name, '/') == NULL && strcmp(name, ".") != 0 &&
	    strcmp(name, "..") != 0;
	int result;

	/* What is truncated here is too long for open(2) as well. */
	file_name_path(&encoded, directory, name);
	snprintf(names->paths[0], PATH_MAX + 1, "%s", text_string(&encoded));
	snprintf(names->paths[1], PATH_MAX + 1, "%s/%s", directory, name);
	names->count =
	    literal && strcmp(names->paths[0], names->paths[1]) != 0 ? 2 : 1;
	result = encoded.failed ? -1 : 0;
	text_free(&encoded);
	return result;
}

/* The character that AT encodes, or '\0'. */
static char
decode(const char *at, bool first)
{
	static const char special[] = "/%.";
	char code[4];

	for (const char *c = special; *c != '\0'; c++) {
		snprintf(code, sizeof(code), "%%%02X", (unsigned char)*c);
		if (is_special(*c, first) && strncmp(at, code, 3) == 0)
			return *c;
	}
	return '\0';
}

bool
file_name_lock(struct text *t, const char *file)
{
	char c;

	for (const char *at = file; *at != '\0'; at++) {
		c = *at;
		if (is_special(c, at == file)) {
			c = decode(at, at == file);
			if (c == '\0')
				return false;
			at += 2;
		}
		text_add(t, &c, 1);
	}
	return true;
}

enum result
file_name_refuse(
    const char *verb, const char *path, int error, struct failure *f)
{
	bool ours = error == ENOLCK || error == ENOMEM || error == EMFILE ||
		    error == ENFILE;
	bool forbidden = error == EACCES || error == EPERM || error == EROFS;

	failure_set(f,
	    ours	? STATUS_OS
	    : forbidden ? STATUS_REFUSED
			: STATUS_CONFIG,
	    "cannot %s '%s': %s", verb, path,
	    error == ENOENT ? "there is no such directory" : strerror(error));
	return RESULT_FAILED;
}
