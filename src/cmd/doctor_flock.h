/* SPDX-License-Identifier: MIT */
/* doctor's check "flock", which needs no server. */
#ifndef DOCTOR_FLOCK_H
#define DOCTOR_FLOCK_H

struct doctor_finding;
struct options;

/* Report which flock a shell runs, and if NAME is a path, where it is locked.
 */
void doctor_flock_examine(const struct options *o,
    void (*found)(void *arg, const struct doctor_finding *), void *arg);

#endif
