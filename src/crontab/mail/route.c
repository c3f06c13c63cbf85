/* SPDX-License-Identifier: MIT */
#include "crontab/mail/route.h"

/* An environment file may have left quotes. */
bool
route_is_recipient(struct span word)
{
	word = span_trim(word, " \t\"'");
	return word.len > 0 && !span_is(word, "/dev/null");
}

static bool
names_recipient(struct span list)
{
	for (; list.len > 0; list = span_from(list, 1))
		if (route_is_recipient(span_until(list, ", \t", &list)))
			return true;
	return false;
}

/*
 * Many images have a sendmail that nobody has set up, so a loop relies on mail
 * only if MAILTO asks for it.  What a pass logs, cron would mail.
 */
struct route
route_choose(const struct route_facts *facts)
{
	const char *to = facts->mailto;
	bool has_recipient = to != NULL && names_recipient(span_of(to));

	if (!facts->has_sendmail)
		return (struct route){ .logs = true };
	return (struct route){ .mails = to == NULL || has_recipient,
		.logs = facts->loop && !has_recipient };
}
