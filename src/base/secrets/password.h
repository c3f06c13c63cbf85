/* SPDX-License-Identifier: MIT */
/*
 * A password file that may be rotated while we run.  It keeps the last value
 * that could be read, and the one before it, because the file may change before
 * the server does.
 *
 * Steps of use: password_open(); password_refresh() before each use of
 * "current"; set "accepted" when a server accepts that; password_close().
 * It belongs to the thread that owns the sessions which use it.
 */
#ifndef PASSWORD_H
#define PASSWORD_H

#include "base/secrets/stamp.h"

struct failure;

struct password {
	const char *path;
	struct stamp stamp;
	bool rereadable;  /* a regular file, and not a pipe */
	char *current;	  /* valid until the next password_refresh() */
	unsigned version; /* of "current", from 1 on */
	bool accepted;
	char *previous; /* the last earlier value that was accepted, or NULL */
};

/* P is zeroed, and PATH outlives it.  Returns 0, or -1 with F set. */
int password_open(struct password *p, const char *path, struct failure *f);
/* As password_open(), but P continues from OTHER, which has read that PATH. */
void password_copy(
    struct password *p, const char *path, const struct password *other);
/* Reread the file if it changed.  One that is missing or unfit is ignored. */
void password_refresh(struct password *p);
/* Overwrite the values.  A zeroed P is fine. */
void password_close(struct password *p);

#endif
