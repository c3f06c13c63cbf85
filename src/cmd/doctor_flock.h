/* SPDX-License-Identifier: MIT */
/* doctor's check "flock", which needs no server. */
#ifndef DOCTOR_FLOCK_H
#define DOCTOR_FLOCK_H

struct doctor_finding;
struct options;

/* F is valid only during the call. */
typedef void doctor_flock_found(void *arg, const struct doctor_finding *f);

/*
 * Report to FOUND which flock a shell runs.  If O's first name is a path, also
 * report whether it is locked on this host or across hosts.
 */
void doctor_flock_examine(
    const struct options *o, doctor_flock_found *found, void *arg);

#endif
