/* SPDX-License-Identifier: MIT */
/*
 * The addresses and headers of a job's mail, as in Debian's cron 3.0pl1.  Only
 * a few variables get an X-Cron-Env header, since others may hold passwords.
 *
 * Steps of use: mail_prepare(); sendmail_run(); mail_free().
 */
#ifndef CRONTAB_MAIL_H
#define CRONTAB_MAIL_H

#include "base/text/span.h"
#include "base/text/strings.h"
#include "base/text/text.h"
#include "crontab/mail/encoding.h"
#include "crontab/mail/route.h"

struct crontab_call;
struct failure;
struct variable;

/* What a mail is about: a job, or a pass. */
struct mail_source {
	const struct crontab_call *call;
	const char *name, *command;
	struct variable *variables; /* the last one above the job, or NULL */
	bool only_failure;	    /* cronie's -n */
};

struct mail {
	char *program;
	struct strings argv;
	char **envp;
	struct text head;	/* with its empty line */
	enum encoding encoding; /* which the body still needs */
};

struct route mail_route(const struct mail_source *s);
/* The encoding of the job's output.  A mail's BODY must be decoded from it. */
enum encoding mail_encoding(const struct mail_source *s);
/* Returns 0, or -1 with F set.  mail_free() in any case. */
int mail_prepare(struct mail *m, const struct mail_source *s, struct span body,
    struct failure *f);
void mail_free(struct mail *m);

#endif
