/* SPDX-License-Identifier: MIT */
/*
 * Periodic walks of a running job (design.md: surveys).  Each is also a
 * rehearsal of stopping it (rules.md: measured stop time).
 */
#ifndef SURVEY_H
#define SURVEY_H

#include <stdint.h>

struct deadline_cell;
struct workload;

struct survey {
	int64_t began; /* the job */
	int64_t at;    /* when survey_run() is due */
};

/* Sets W's "denied", and the stop time in LEASE. */
void survey_run(
    struct survey *s, struct workload *w, struct deadline_cell *lease);

#endif
