/* SPDX-License-Identifier: MIT */
/*
 * A schedule, and its due times.  It has one or more expressions of crontab(5),
 * separated by semicolons, and is due when any of them is.
 *
 * The rules are those of Debian's cron 3.0pl1-162 (entry.c, cron.c), except
 * that input which cron would ignore is refused, and that a range of weekdays
 * may end with 0.  "?" and "FIRST/STEP" mean what they do in Kubernetes.
 *
 * Steps of use: schedule_parse(); fill the zone; schedule_latest() or
 * schedule_next().  Times are ms since 1970.
 */
#ifndef SCHEDULE_H
#define SCHEDULE_H

#include <stdint.h>

#include "base/text/span.h"
#include "base/time/zone.h"

struct failure;

#define SCHEDULE_TEXT_MAX 1000
/* cron may start a job a moment before its minute. */
#define SCHEDULE_TOLERANCE_MS 2000

struct schedule {
	struct span text; /* as it was parsed, without blanks around it */
	struct zone zone;
};

/* TEXT outlives S.  Returns 0, or -1 with F (STATUS_USAGE, or NULL) set. */
int schedule_parse(struct schedule *s, struct span text, struct failure *f);
/* Whether A and B mean the same fields, however they were written. */
bool schedule_same_fields(const struct schedule *a, const struct schedule *b);
/* A hash of those fields, for the valid TEXT of a schedule.  Servers store it.
 */
uint64_t schedule_hash(struct span text);
/* The cycle of the due times of TEXT, together with those that have OTHER. */
struct zone_cycle schedule_cycle(struct span text, struct zone_cycle other);
#define SCHEDULE_NO_CYCLE ((struct zone_cycle){ .period = 1 })
/* Whether the calendar has a day for its first expression, in any zone. */
bool schedule_has_days(const struct schedule *s);

/* The last due time at or before MS; -1 if any expression has none. */
int64_t schedule_latest(const struct schedule *s, int64_t ms);
/* The first due time after MS; -1: none. */
int64_t schedule_next(const struct schedule *s, int64_t ms);

/* "2026-11-21 03:15 UTC".  Returns DST. */
#define SCHEDULE_TIME 32
char *schedule_time(char dst[static SCHEDULE_TIME], int64_t ms);

#endif
