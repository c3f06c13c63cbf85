/* SPDX-License-Identifier: MIT */
/*
 * The output of one job on its way to a mail, or else to netflock's log.  It is
 * kept in bounded memory and in no file, which a container may not allow.  Once
 * a mail has failed, it and all later output go to the log.
 *
 * Steps of use: fill the first three members of a zeroed struct; spool_add()
 * and spool_flush() in any order.  Both can block.
 */
#ifndef CRONTAB_SPOOL_H
#define CRONTAB_SPOOL_H

#include "crontab/mail.h"

struct spool {
	const struct mail_source *source;
	const _Atomic int64_t *until; /* as for sendmail_run() */
	bool withheld;		      /* -n, and nothing has failed so far */
	bool to_syslog;		      /* netflock's log is closed */
	bool routed;
	enum mail_route route;
	struct text text;
	uint64_t omitted; /* bytes that did not fit while it was withheld */
};

enum mail_route spool_route(struct spool *s);
/* Whole lines are logged at once, and a full mail is sent. */
void spool_add(struct spool *s, const char *data, size_t len);
/* Add a message of netflock on a line of its own, and withhold nothing more. */
void spool_add_message(struct spool *s, const char *line);
/* Pass on all that is not withheld. */
void spool_flush(struct spool *s);

#endif
