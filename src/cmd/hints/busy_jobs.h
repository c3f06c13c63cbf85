/* SPDX-License-Identifier: MIT */
/* The answer of reset to the name of a crontab: the call that stops its jobs.
 */
#ifndef BUSY_JOBS_H
#define BUSY_JOBS_H

struct connection;
struct operator;

struct busy_jobs_request {
	struct operator* server;
	const struct connection *connection;
	const char *name;  /* of the lock that was not held */
	bool now, waiters; /* the options that the call repeats */
};

/*
 * Returns false, without a message, if there is no such crontab or it cannot be
 * read.  The call has exact names: a pattern could match other locks, and
 * reset-all needs a terminal.
 */
bool busy_jobs_report(const struct busy_jobs_request *request);

#endif
