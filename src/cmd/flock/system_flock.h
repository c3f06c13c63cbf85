/* SPDX-License-Identifier: MIT */
/* The system's flock(1), which the link runs for a path that is not shared. */
#ifndef SYSTEM_FLOCK_H
#define SYSTEM_FLOCK_H

/* The call that the link leaves to it. */
struct system_flock {
	char **argv;	    /* the whole command line */
	const char *search; /* PATH or NULL */
	bool wrapped; /* the caller is a wrapper script that the link ran */
	unsigned closed_fds; /* as in struct caller */
};

/* Whether the program PATH is netflock, of any version, or a wrapper of it. */
bool system_flock_is_netflock(const char *path);
/* The first other flock in PATH or /usr/bin (malloc'ed), or NULL. */
char *system_flock_find(const struct system_flock *call);
/* Become the program PATH, with CALL's command line.  Returns errno. */
int system_flock_exec(const struct system_flock *call, char *path);

#endif
