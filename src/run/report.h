/* SPDX-License-Identifier: MIT */
/*
 * How a run came out: its exit status and, with --report, one object of JSON
 * for programs.  The manual lists its keys; all of them are always there.
 *
 * Steps of use: report_open() before anything is locked; one of
 * report_ended(), report_refused() and report_given_up(); report_write() when
 * everything is over.  The file is replaced as a whole: a reader sees the old
 * report or the new one.  Its mode is 0666 less the umask.
 */
#ifndef REPORT_H
#define REPORT_H

#include "lock/lock.h"

struct front_result;
struct job;

struct report {
	const char *name;
	const char *path;    /* of the file; NULL: none is written */
	const char *outcome; /* "ended", "busy", ... */
	int status;	     /* what netflock exits with, as a shell sees it */
	int signal;	     /* that ended command or wait; 0: none */
	bool tolerated;	     /* see supervise/plan_facts.c */
	const char *message; /* what went wrong, in words; or NULL */
	const struct job *job;
	const struct front_result *result; /* NULL: no command was started */
};

/*
 * The lock was ours, and RESULT is what came of it, which R refers to from now
 * on.  Returns false if that is a failure of ours that nobody has told yet.
 */
bool report_ended(struct report *r, const struct front_result *result);
/* There was no lock because of F, which R refers to from now on. */
void report_refused(struct report *r, const struct failure *f);
/* The lock is somebody else's, or is not needed; or a signal ended the wait. */
void report_given_up(struct report *r, enum result result);
/* Die of the signal that has ended the run, or else return its status. */
int report_exit(const struct report *r);

/*
 * Begin the report of JOB.  Returns 0, or -1 with F set (78) if its file cannot
 * be written; R is still usable then.
 */
int report_open(struct report *r, const struct job *job, struct failure *f);
/* Returns 0, or -1 with F set. */
int report_write(const struct report *r, struct failure *f);

#endif
