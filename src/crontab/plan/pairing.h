/* SPDX-License-Identifier: MIT */
/*
 * Whether a job and its counterpart deserve a warning: they run different
 * programs, and taking them for one job keeps it from starting.  No I/O.
 */
#ifndef CRONTAB_PAIRING_H
#define CRONTAB_PAIRING_H

#include <stdint.h>

/* Times are ms since 1970, or 0 if there is none. */
struct pairing_facts {
	const char *name, *counterpart; /* both are generated */
	enum pairing_transfer {
		PAIRING_ELSEWHERE, /* another host runs the counterpart */
		PAIRING_POSTPONED,
		PAIRING_TRANSFERRED
	} transfer;
	int64_t due;
	bool is_due; /* without a counterpart, the job would start for "due" */
	int64_t crontab_paused_until;
	int64_t paused_until, claimed; /* what it has inherited */
};

enum pairing_effect {
	PAIRING_HARMLESS,
	PAIRING_PAUSES,
	PAIRING_SKIPS, /* the counterpart has claimed the due time */
	PAIRING_DELAYS,
	PAIRING_REPLACES
};

enum pairing_effect pairing_judge(const struct pairing_facts *f);

#endif
