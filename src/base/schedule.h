/* SPDX-License-Identifier: MIT */
/*
 * A schedule of crontab(5), and its due times.  The rules are those of Debian's
 * cron 3.0pl1-162 (entry.c, cron.c), except that input which cron would ignore
 * is refused, and that a range of weekdays may end with 0.
 *
 * Steps of use: schedule_parse(); fill the zone; schedule_latest() or
 * schedule_next().  Times are ms since 1970.
 */
#ifndef SCHEDULE_H
#define SCHEDULE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/span.h"
#include "base/zone.h"

struct failure;

#define SCHEDULE_FIELDS 5
#define SCHEDULE_TEXT_MAX 1000

struct schedule {
	struct span text; /* as it was parsed, without blanks around it */
	uint64_t sets[SCHEDULE_FIELDS]; /* bit N: the field has the value N */
	bool either_day; /* neither day field begins with '*': one must match */
	bool fixed_time; /* neither the minute nor the hour begins with '*' */
	struct zone zone;
};

/* TEXT outlives S.  Returns 0, or -1 with F (STATUS_USAGE, or NULL) set. */
int schedule_parse(struct schedule *s, struct span text, struct failure *f);
/* Whether A and B mean the same fields, however they were written. */
bool schedule_same_fields(const struct schedule *a, const struct schedule *b);

/* The last due time at or before MS, and the first after it; -1: none. */
int64_t schedule_latest(const struct schedule *s, int64_t ms);
int64_t schedule_next(const struct schedule *s, int64_t ms);

/* "2026-11-21 03:15 UTC".  Returns DST. */
#define SCHEDULE_TIME 32
char *schedule_time(char dst[static SCHEDULE_TIME], int64_t ms);

#endif
