/* SPDX-License-Identifier: MIT */
/* How a host presents its crontab to the roster (lock/roster.h). */
#ifndef CRONTAB_LISTING_H
#define CRONTAB_LISTING_H

#include "crontab/crontab.h"

#define LISTING_VERSION 40

/*
 * The same for all files that mean the same to the server.  LOCAL is the zone
 * of lines without CRON_TZ.  Returns DST.
 */
char *listing_version(char dst[static LISTING_VERSION], const struct crontab *c,
    const struct zone *local);
/* A line for each job that is to be watched. */
void listing_names(struct text *names, const struct crontab *c);
/* How long the listing of a host lasts after its last pass. */
int64_t listing_life_ms(const struct crontab *c);

#endif
