/* SPDX-License-Identifier: MIT */
/* The system's flock(1), which the link runs for a path that is not shared. */
#ifndef SYSTEM_FLOCK_H
#define SYSTEM_FLOCK_H

#include <stdbool.h>

struct options;

/* Whether the program PATH is netflock, of any version, or a wrapper of it. */
bool system_flock_is_netflock(const char *path);
/* The first other flock in PATH or /usr/bin (malloc'ed), or NULL. */
char *system_flock_find(const struct options *o);
/* Become the program PATH, with O's command line.  Returns errno. */
int system_flock_exec(const struct options *o, char *path);

#endif
