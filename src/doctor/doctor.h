/* SPDX-License-Identifier: MIT */
/*
 * Whether a server is fit to keep locks, and we to use it: one finding after
 * the other, each with what to do about it.  The proof is a lock of our own,
 * taken as run would and given back; nothing is left on the server but the
 * scripts that it knows then.
 *
 * Steps of use: fill the first members of a zeroed struct doctor;
 * doctor_run(), which calls found() for each finding, in the same order.
 *
 *     doctor.c  asks the server, and tells what was found
 *     judge.c   what facts mean: pure functions
 *     product.c  which kind of server it is, and its limits
 *     trial.c   the proof
 *     rights.c  which rights a user needs, and has
 *     directory.c  the same for a directory, whose locks are files
 */
#ifndef DOCTOR_H
#define DOCTOR_H

#include <stdint.h>

#include "lock/terms.h"

struct lock_backend;
struct session_settings;

enum doctor_level {
	DOCTOR_OK,
	DOCTOR_UNKNOWN, /* we may not ask, or the server does not know */
	DOCTOR_WARNING,
	DOCTOR_PROBLEM /* netflock will not work, or not be safe */
};

struct doctor_finding {
	const char *check; /* "latency": static */
	enum doctor_level level;
	char text[640];	  /* raw, as in a struct failure */
	char advice[640]; /* what to do; "" for nothing */
};

struct doctor {
	/* filled by the caller; pointers outlive the call */
	const struct session_settings *settings; /* its name: NULL for any lock */
	const struct lock_backend *backend; /* the kind of lock */
	const char *url_from; /* where the URL was said: "command line" */
	int64_t connect_ns;   /* until the first reply */
	struct terms terms; /* of run */
	bool default_ttl, endless;   /* as in a struct lock_request */
	void (*found)(void *arg, const struct doctor_finding *finding);
	void *arg;
};

void doctor_run(const struct doctor *doctor);

/* "ok", "unknown", "warning", "problem" */
const char *doctor_level_word(enum doctor_level level);

#endif
