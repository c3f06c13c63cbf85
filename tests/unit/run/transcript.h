/* SPDX-License-Identifier: MIT */
/* The messages of a test, each as a line "EVENT: text". */
#ifndef RUN_TRANSCRIPT_H
#define RUN_TRANSCRIPT_H

#include <stdio.h>

#include "base/message.h"
#include "testing.h"

static char transcript[65536];

static inline void
transcript_add(enum message_event event, const char *text)
{
	static const char *const names[MESSAGE_EVENTS] = { [MESSAGE_WARNING] =
							       "warning",
		[MESSAGE_HAZARD] = "hazard",
		[MESSAGE_NOTE] = "note",
		[MESSAGE_ERROR] = "error",
		[MESSAGE_WAITING] = "waiting",
		[MESSAGE_OUTAGE] = "outage",
		[MESSAGE_RECOVERED] = "recovered",
		[MESSAGE_BUSY] = "busy",
		[MESSAGE_SKIPPED] = "skipped",
		[MESSAGE_FAILED] = "failed",
		[MESSAGE_FALLBACK] = "fallback",
		[MESSAGE_UNLOCKED] = "unlocked",
		[MESSAGE_ACQUIRED] = "acquired",
		[MESSAGE_RESTORED] = "restored",
		[MESSAGE_LOST] = "lost",
		[MESSAGE_RESET] = "reset",
		[MESSAGE_TIMED_OUT] = "timed out",
		[MESSAGE_STOPPED] = "syslog",
		[MESSAGE_LEFT_OVER] = "left over",
		[MESSAGE_KEPT] = "kept" };
	size_t len = strlen(transcript);

	snprintf(transcript + len, sizeof(transcript) - len, "%s%s: %s",
	    len > 0 ? "\n" : "", names[event] != NULL ? names[event] : "other",
	    text);
}

/* For message_divert().  It drops the prefix of the lock "job". */
static inline bool
transcript_take(void *, enum message_event event, const char *line)
{
	static const char prefix[] = "netflock: job: ";
	size_t len = sizeof(prefix) - 1;

	transcript_add(
	    event, strncmp(line, prefix, len) == 0 ? line + len : line);
	return true;
}

/* Compare all messages since the last call.  NULL: there were none. */
static inline void
check_transcript(const char *row, const char *expected)
{
	static char taken[sizeof(transcript)];

	memcpy(taken, transcript, strlen(transcript) + 1);
	transcript[0] = '\0';
	check_text(row, taken, expected);
}

#endif
