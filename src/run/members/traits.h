/* SPDX-License-Identifier: MIT */
/* What /proc/PID/stat shows about a process, and what kind that suggests. */
#ifndef TRAITS_H
#define TRAITS_H

#include <stdint.h>
#include <sys/types.h>

#include "base/os/proc.h"

struct traits {
	pid_t pid, group, session;
	uint64_t ignored, caught, blocked; /* SIGNAL_BITs */
	char name[PROC_NAME_SIZE];
	bool forked; /* it has not called exec since */
	bool opaque; /* see proc_is_opaque() */
};

/* Returns false if PID has ended, or is hidden. */
bool traits_read(pid_t pid, struct traits *t);

/* Whether T may be a shell: all of them handle SIGCHLD. */
bool traits_is_shell(const struct traits *t);
/* The stop signals on which T runs code of its own, as SIGNAL_BITs. */
uint64_t traits_traps(const struct traits *t);

#endif
