/* SPDX-License-Identifier: MIT */
/* Whether the output of a job goes into a mail, to netflock's log, or both. */
#ifndef CRONTAB_ROUTE_H
#define CRONTAB_ROUTE_H

#include "base/text/span.h"

struct route_facts {
	bool loop;
	bool has_sendmail;
	const char *mailto; /* the value that the job sees; NULL: unset */
};

/* With neither, the output is discarded. */
struct route {
	bool mails, logs;
};

struct route route_choose(const struct route_facts *facts);
/* Whether WORD, an item of MAILTO, is neither empty nor /dev/null. */
bool route_is_recipient(struct span word);

#endif
