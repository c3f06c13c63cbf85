/* SPDX-License-Identifier: MIT */
/* How a host presents its crontab to the roster (lock/roster.h). */
#ifndef CRONTAB_LISTING_H
#define CRONTAB_LISTING_H

#include "crontab/call.h"
#include "crontab/crontab.h"

/*
 * This host with the file C.  The version is the same for all files that mean
 * the same to the server.
 */
struct roster_host listing_host(
    const struct crontab *c, const struct crontab_call *call);
/*
 * A hash of the command without the passwords that the tables of frozen.h find,
 * so that it cannot confirm a guess of them.
 */
uint64_t listing_hash_masked(const struct crontab_job *job);
/* A line for each job that is to be watched. */
void listing_names(struct text *names, const struct crontab *c);
/* How many lines such a list has. */
size_t listing_count(const char *names);
/* How long the listing of a host lasts after its last pass. */
int64_t listing_life_ms(const struct crontab *c);

#endif
