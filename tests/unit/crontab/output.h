/* SPDX-License-Identifier: MIT */
/* What the program prints or writes to a descriptor. */
#ifndef TEST_OUTPUT_H
#define TEST_OUTPUT_H

#include <string.h>
#include <unistd.h>

#include "cmocka/test.h"

#include "base/message.h"
#include "base/text/text.h"

static struct text messages; /* a line for each, such as "note: shop: text" */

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
