/* SPDX-License-Identifier: MIT */
/*
 * Time zones other than the process's own.  libc does the conversions, but it
 * takes an unknown zone for UTC, and cannot name a zone to another host.
 *
 * Steps of use: zone_find(); zone_enter(); zone_offset() any number of times;
 * zone_leave().  In between, the process has no environment except TZ.
 */
#ifndef ZONE_H
#define ZONE_H

#include <stdint.h>

#define ZONE_TEXT 128
/* For a message about a zone that is unknown. */
#define ZONE_ADVICE "(use a name such as Europe/Berlin, and install tzdata)"

/* The name and the rule are single words of printable ASCII. */
struct zone {
	char name[ZONE_TEXT]; /* "Europe/Berlin", or else the rule */
	/* Its current rule in POSIX form, the same for all aliases; or "-". */
	char rule[ZONE_TEXT];
	char setting[4 * ZONE_TEXT]; /* "TZ=..." */
};

/*
 * TZ is a value of that variable, or NULL for the system's zone.  DIRECTORY is
 * $TZDIR, or NULL.  Returns 0, or -1 if this host does not know the zone.
 */
int zone_find(struct zone *z, const char *tz, const char *directory);
/* The zone of another host: NAME if it has that RULE here, else RULE alone. */
int zone_find_remote(struct zone *z, const char *name, const char *rule);

/* Returns the argument for zone_leave(). */
char **zone_enter(const struct zone *z);
/* Local time minus UTC at TIME, both in seconds. */
int64_t zone_offset(int64_t time);
void zone_leave(char **environment);

/* What decides whether a difference of zones moves the due times of a job. */
struct zone_cycle {
	int period; /* they repeat after these seconds; 0: not within a day */
	int months; /* bit N: some are in month N, counted from 0 */
};

/*
 * A hash of the offsets that a host's zone has for CYCLE, in the year after
 * NOW_MS.  Zones with the same hash give the same due times.
 */
uint64_t zone_fingerprint(const char *name, const char *rule,
    struct zone_cycle cycle, int64_t now_ms);
/* NAME for a message, with its RULE if it misleads or equals OTHER_NAME. */
#define ZONE_LABEL (2 * ZONE_TEXT + 4)
char *zone_label(char dst[static ZONE_LABEL], const char *name,
    const char *rule, const char *other_name);

#endif
