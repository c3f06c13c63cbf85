/* SPDX-License-Identifier: MIT */
/* A private working directory, and the messages that the program prints. */
#ifndef TEST_SCRATCH_H
#define TEST_SCRATCH_H

#include <fcntl.h>
#include <ftw.h>
#include <limits.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/message.h"
#include "base/text.h"

static char scratch[PATH_MAX];
static struct text messages; /* a line for each, such as "note: shop: text" */

static inline int
enter_scratch(void **state)
{
	const char *parent = getenv("TMPDIR");

	(void)state;
	snprintf(scratch, sizeof(scratch), "%s/u.XXXXXX",
	    parent != NULL ? parent : "/tmp");
	return mkdtemp(scratch) != NULL ? chdir(scratch) : -1;
}

static inline int
remove_entry(const char *path, const struct stat *st, int type, struct FTW *at)
{
	(void)st;
	(void)type;
	(void)at;
	return remove(path);
}

static inline int
leave_scratch(void **state)
{
	(void)state;
	text_free(&messages);
	return nftw(scratch, remove_entry, 4, FTW_DEPTH | FTW_PHYS);
}

/* Only its owner may read, write and run the file. */
static inline void
write_file(const char *path, const char *text)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC, 0700);

	assert_int_equal(write(fd, text, strlen(text)), strlen(text));
	close(fd);
}

/* What FD has now.  It lasts until the next call. */
static inline const char *
read_available(int fd)
{
	static char data[16384];
	ssize_t n = read(fd, data, sizeof(data) - 1);

	data[n > 0 ? n : 0] = '\0';
	return data;
}

static inline bool
keep_message(void *arg, enum message_event event, const char *line)
{
	static const char *const kinds[MESSAGE_EVENTS] = { [MESSAGE_WARNING] =
							       "warning",
		[MESSAGE_HAZARD] = "hazard",
		[MESSAGE_NOTE] = "note",
		[MESSAGE_ERROR] = "error",
		[MESSAGE_ALWAYS] = "always",
		[MESSAGE_SHUTDOWN] = "shutdown",
		[MESSAGE_OUTAGE] = "outage",
		[MESSAGE_RECOVERED] = "recovered",
		[MESSAGE_FAILED] = "failed" };

	(void)arg;
	text_format(&messages, "%s%s\n",
	    kinds[event] != NULL ? kinds[event] : "other",
	    line + strlen("netflock"));
	return true;
}

static inline void
keep_messages(void)
{
	text_empty(&messages);
	message_level(MESSAGE_VERBOSE);
	message_divert(keep_message, NULL);
}

/* EXPECTED may be NULL for "". */
static inline void
assert_text(const char *title, const char *found, const char *expected)
{
	if (expected == NULL)
		expected = "";
	if (strcmp(found, expected) != 0)
		fail_msg("%s:\n   found '%s'\nexpected '%s'", title, found,
		    expected);
}

#endif
