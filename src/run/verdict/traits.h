/* SPDX-License-Identifier: MIT */
/*
 * What /proc shows about how a process was started: its signal dispositions,
 * and whether its standard streams are still those of its starter.
 */
#ifndef TRAITS_H
#define TRAITS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

struct traits {
	pid_t pid, group, session;
	pid_t foreground; /* the group that has its terminal; -1: none */
	uint64_t ignored, caught, blocked; /* SIGNAL_BITs */
	int64_t stack; /* its address, which only exec changes; 0: hidden */
	bool asleep;
	bool forked; /* it has not called exec since its fork */
};

/* The standard input of a process, compared with that of its starter. */
enum traits_input {
	TRAITS_INHERITED,
	TRAITS_OTHER, /* another file, or the kernel does not tell */
	/* /dev/null, opened anew ... */
	TRAITS_NULL,	 /* ... for writing, as by daemon(3) */
	TRAITS_NULL_READ /* ... for reading only, as by "&" and "</dev/null" */
};

/* Returns false if PID has ended, or is hidden. */
bool traits_read(pid_t pid, struct traits *t);
/* Whether T was started by nohup(1), or descends from such a process. */
bool traits_is_nohup(const struct traits *t);
/* Whether T may be a shell: all of them handle SIGCHLD. */
bool traits_is_shell(const struct traits *t);
/* Whether T handles signals as the master of nginx or PostgreSQL does. */
bool traits_is_server(const struct traits *t);
bool traits_is_interactive_shell(const struct traits *t);
bool traits_is_bash_or_zsh(pid_t pid);

/*
 * A copy of our standard input to compare orphans with, if that is /dev/null.
 * Otherwise -1: none is needed, and a copy would keep a pipe open.
 */
int traits_keep_input(void);
/* Compare the standard input of PID with descriptor FD of STARTER. */
enum traits_input traits_input(pid_t pid, pid_t starter, int fd);
/* Whether PID has another standard output than STARTER, or discards it. */
bool traits_is_redirected(pid_t pid, pid_t starter);
/* A hash of the name of its standard output; 0: discarded, or hidden. */
uint64_t traits_output(pid_t pid);
/* Whether STARTER reads the standard output or error of PID. */
bool traits_is_captured(pid_t pid, pid_t starter);

#endif
