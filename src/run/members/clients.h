/* SPDX-License-Identifier: MIT */
/*
 * Programs that hand their work to a daemon, such as docker and ssh.  That work
 * is outside the job's tree, so stopping the client may not stop it.  netflock
 * can only warn (design.md: clients of daemons).  The warning misses a client
 * that a signal to the process group ends before a survey has seen it.
 *
 * A set of clients is a bit mask.
 */
#ifndef CLIENTS_H
#define CLIENTS_H

#include <sys/types.h>

struct client {
	const char *name;  /* of its process */
	const char *place; /* where its work runs */
};

/* The set that has only the client called NAME, or the empty set. */
unsigned clients_named(const char *name);
/* The same for the name of process PID. */
unsigned clients_of_process(pid_t pid);
/* The first client of SET, or NULL if that is empty. */
const struct client *clients_first(unsigned set);

#endif
