/* SPDX-License-Identifier: MIT */
/* What /proc/PID/stat shows about a process, and what kind that suggests. */
#ifndef TRAITS_H
#define TRAITS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/os/proc.h"

struct traits {
	pid_t pid, group, session;
	pid_t foreground; /* the group that has its terminal; -1: none */
	uint64_t ignored, caught, blocked; /* SIGNAL_BITs */
	int64_t stack; /* its address, which only exec changes; 0: hidden */
	char name[PROC_NAME_SIZE];
	bool asleep, threaded, exiting;
	bool forked; /* it has not called exec since its fork */
	bool opaque; /* see proc_is_opaque() */
};

/* The standard input of a process, compared with that of its starter. */
enum traits_input {
	TRAITS_INHERITED,
	TRAITS_OTHER,
	TRAITS_UNKNOWN,
	/* /dev/null, opened anew ... */
	TRAITS_NULL,	 /* ... for writing, as by daemon(3) */
	TRAITS_NULL_READ /* ... for reading only, as by "&" and "</dev/null" */
};

/* Returns false if PID has ended, or is hidden. */
bool traits_read(pid_t pid, struct traits *t);
/* Whether PID is exiting now, or cannot be read any more. */
bool traits_is_exiting(pid_t pid);

/* Whether T may be a shell: all of them handle SIGCHLD. */
bool traits_is_shell(const struct traits *t);
/* Whether T handles signals as the master of nginx or PostgreSQL does. */
bool traits_is_server(const struct traits *t);
bool traits_is_interactive_shell(const struct traits *t);
bool traits_is_timeout(const struct traits *t);

#endif
