/* SPDX-License-Identifier: MIT */
/*
 * The output of one job on its way to a mail, to netflock's log, or to both. It
 * is kept in bounded memory and in no file, which a container may not allow.
 * Once a mail has failed, it and all later output go to the log, but not twice.
 *
 * There are at most three mails.  While all that are left are reserved, output
 * is held, and only its beginning and its end if it is too much.
 *
 * Steps of use: fill the first four members of a zeroed struct; then call the
 * functions in any order.  Adding and flushing can block.
 */
#ifndef CRONTAB_SPOOL_H
#define CRONTAB_SPOOL_H

#include "crontab/mail/body.h"
#include "crontab/mail/mail.h"

struct spool {
	const struct mail_source *source;
	const _Atomic int64_t *until; /* as for sendmail_run() */
	bool withheld;		      /* -n, and nothing has failed so far */
	int reserved;		      /* mails that must be left for later */
	bool to_syslog;		      /* netflock's log is closed */
	bool routed;
	struct route route;
	bool diverted; /* the log stands in for a mail that has failed */
	int sent;      /* mails */
	struct encoding_decoder decoder;
	struct body body;
	struct text messages; /* kept out of the body, and so out of its gap */
	struct text log;      /* a line that waits for its newline */
};

struct route spool_route(struct spool *s);
/* Whole lines are logged at once, and a full mail is sent. */
void spool_add(struct spool *s, const char *data, size_t len);
/* Add a message of netflock on a line of its own, and withhold nothing more. */
void spool_add_message(struct spool *s, const char *line);
/* Decode and log a last line that has no newline. */
void spool_flush_log(struct spool *s);
/* Whether anything waits to be mailed. */
bool spool_has_mail(const struct spool *s);
/* Mail all that waits, unless it is withheld or all mails are reserved. */
void spool_flush_mail(struct spool *s);
/* The same when this process may end: use the reserve, and else the log. */
void spool_finish(struct spool *s);

#endif
