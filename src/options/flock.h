/* SPDX-License-Identifier: MIT */
/* What the command line of flock(1) has besides netflock's own options. */
#ifndef OPTIONS_FLOCK_H
#define OPTIONS_FLOCK_H

struct failure;
struct options;

struct options_flock {
	const char *file; /* NULL: the descriptor is the caller's */
	bool close, no_fork, verbose;
	/* --fcntl, --start or --length as it was written; or NULL. */
	const char *byte_range;
	bool wrapped; /* NETFLOCK_WRAPPED is set */
	bool local;   /* no server is used, and FILE has not been opened */
	int failed;   /* if that is due to a printed error: its status */
};

const struct options_flock *options_flock(const struct options *o);
/* Open FILE as flock(1) does.  Returns the descriptor, or -1 with F set. */
int options_flock_open(const char *file, struct failure *f);

#endif
