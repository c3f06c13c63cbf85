/* SPDX-License-Identifier: MIT */
/*
 * Reading /proc into a snapshot.  It decides nothing.  What cannot be read, or
 * does not fit, stays unknown.
 *
 * Steps of use: reader_begin(); the others in any order.  A process has one
 * snapshot, which lasts until the next reader_begin().
 */
#ifndef READER_H
#define READER_H

#include "run/members/proctab.h"
#include "run/members/streams.h"

struct reader {
	struct streams_reference input; /* the job's */
	/* Whether PID has the lock's descriptor.  NULL: there is none. */
	bool (*is_holder)(void *arg, pid_t pid);
	void *arg;
	bool finds_leaders; /* of process groups, which is rarely needed */
};

struct proctab *reader_begin(void);
/* Whether there is room for another process with its family. */
bool reader_has_room(void);
/* Add the traits and streams of PID. */
void reader_add(pid_t pid);
/* The same, with the other facts for its own verdict. */
void reader_examine(const struct reader *r, pid_t pid);
/* Add all that family_gather() needs for PARENT and CHILD. */
void reader_add_family(const struct reader *r, pid_t parent, pid_t child);
/* Whether the program of PID is one of those shells. */
bool reader_is_bash_or_zsh(pid_t pid);

#endif
