/* SPDX-License-Identifier: MIT */
#include "crontab/mail/route.h"

#include <string.h>

/*
 * Many images have a sendmail that nobody has set up, so a loop relies on mail
 * only if MAILTO asks for it.  What a pass logs, cron would mail.
 */
struct route
route_choose(const struct route_facts *facts)
{
	const char *to = facts->mailto;
	bool has_recipient = to != NULL && to[strspn(to, ", \t")] != '\0';

	if (!facts->has_sendmail)
		return (struct route){ .logs = true };
	return (struct route){ .mails = to == NULL || has_recipient,
		.logs = facts->loop && !has_recipient };
}
