/* SPDX-License-Identifier: MIT */
/*
 * The text of certificate and key files, kept until the process ends.  All
 * connections of a run share it, so a pipe is read once, and a file that was
 * deleted is still available.  A regular file is read again when it changes.
 *
 * There is no mutex: only the thread that owns the sessions may call.
 */
#ifndef PEM_CACHE_H
#define PEM_CACHE_H

#include "base/secrets/stamp.h"

struct failure;

struct pem_cache_file {
	char *text;	 /* from the last read that succeeded */
	unsigned serial; /* of that read; it rises across all files */
	/* Private: */
	struct pem_cache_file *next;
	struct stamp stamp;
	bool secret;
	char path[];
};

/*
 * Bring the file PATH up to date, and return it.  NULL with F set if it has
 * never been read successfully; F calls it WHAT ("CA certificate").
 *
 * A SECRET file must pass the checks of secret.h.  Its entry also serves later
 * calls that are not SECRET, so one pipe can carry a key and its certificate.
 */
const struct pem_cache_file *pem_cache_read(
    const char *what, const char *path, bool secret, struct failure *f);

#endif
