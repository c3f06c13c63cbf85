/* SPDX-License-Identifier: MIT */
#include "crontab/parse/flock_line.h"

#include <string.h>

#include "base/text/shell.h"
#include "crontab/parse/crontab.h"

/* Where the comment of SCRIPT begins, or its end if it has none for certain. */
static const char *
find_comment(const char *script)
{
	const char *p = script;

	while (p != nullptr && *p != '\0' && *p != '#')
		p = strchr(" \t\n;&|()<>", *p) != nullptr ? p + 1
							  : shell_word_end(p);
	return p != nullptr ? p : script + strlen(script);
}

/*
 * Any wrapper may run flock, and a miss is an overlap.  So each word counts
 * that is flock, a path to it or $FLOCK, if an argument follows.
 */
static bool
calls_flock(const char *script)
{
	for (const char *p = script; (p = strcasestr(p, "flock")) != nullptr;
	    p++) {
		const char *end = p + strlen("flock");
		const char *next = end + strspn(end, "}'\"");
		size_t blanks = strspn(next, " \t");
		const char *argument = next + blanks;
		bool redirects =
		    argument[strspn(argument, "0123456789")] == '>';
		bool begins_word =
		    p == script || strchr(" \t;&|(`'\"\\/${", p[-1]) != nullptr;
		bool has_argument = blanks > 0 && !redirects &&
				    strchr(";&|)<#", *argument) == nullptr;

		if (begins_word && has_argument)
			return p < find_comment(script);
	}
	return false;
}

bool
flock_line_needs_one_host(const struct crontab_job *job)
{
	return job->plain && job->settings->overlaps &&
	       calls_flock(job->command);
}
