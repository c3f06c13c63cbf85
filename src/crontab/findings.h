/* SPDX-License-Identifier: MIT */
/*
 * The errors of a crontab and the lines that it leaves to cron, until they are
 * printed.
 *
 * Steps of use: begin with zeros; findings_add() for each;
 * findings_print() or findings_print_once(); findings_free().
 */
#ifndef CRONTAB_FINDINGS_H
#define CRONTAB_FINDINGS_H

#include "base/text/strings.h"
#include "crontab/parse/crontab.h"

struct client;

/* So many are printed, since cron mails them. */
#define FINDINGS_MAX 20

struct findings {
	struct strings errors, local; /* "LINE: CAUSE" */
	uint64_t hash; /* findings with the same one need not be repeated */
};

void findings_add(struct findings *f, enum crontab_remark kind, unsigned line,
    const char *text);
/* Print up to LIMIT of each kind, for the file PATH. */
void findings_print(const struct findings *f, const char *path, size_t limit);
/* After a pass of M: print them, unless a host has or the server is down. */
void findings_print_once(const struct findings *f, struct client *client);
void findings_free(struct findings *f);

#endif
