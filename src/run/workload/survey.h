/* SPDX-License-Identifier: MIT */
/*
 * Periodic walks of a running job (design.md: surveys).  Each is also a
 * rehearsal of stopping it (rules.md: measured stop time).
 *
 * Steps of use: fill in a struct survey; survey_run() whenever it is due.
 */
#ifndef SURVEY_H
#define SURVEY_H

#include <stdint.h>

struct expiry;
struct workload;

struct survey {
	int64_t began; /* the job, or the wait for the rest of it */
	int64_t at;    /* when survey_run() is due */
};

/* Sets W's "denied", S's "at", and the stop time in LEASE unless it is NULL. */
void survey_run(struct workload *w, struct survey *s, struct expiry *lease);

#endif
