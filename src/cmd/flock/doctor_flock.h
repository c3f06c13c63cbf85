/* SPDX-License-Identifier: MIT */
/* doctor's check "flock", which needs no server. */
#ifndef DOCTOR_FLOCK_H
#define DOCTOR_FLOCK_H

struct doctor_finding;

struct doctor_flock {
	const char *name;   /* the operand of doctor, or "" */
	const char *paths;  /* the setting flock-paths */
	const char *search; /* PATH or NULL */
};

/* F is valid only during the call. */
typedef void doctor_flock_found(void *arg, const struct doctor_finding *f);

/*
 * Report to FOUND which flock a shell runs.  If the name in D is a path, also
 * report whether it is locked on this host or across hosts.
 */
void doctor_flock_examine(
    const struct doctor_flock *d, doctor_flock_found *found, void *arg);

#endif
