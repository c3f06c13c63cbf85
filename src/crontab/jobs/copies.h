/* SPDX-License-Identifier: MIT */
/*
 * Cron starts a command once for each of its lines that is due.  Those lines
 * are one job with one claim, so that hosts without --as-cron agree on it.  The
 * first run makes that claim.  The others are its copies: they wait until its
 * command runs, and then share its lock.
 *
 * Steps of use: copies_open(); fork the first run, which calls copies_release()
 * if it starts; copies_follow(); fork "count" processes, which call
 * copies_await(); copies_close().  A zeroed struct means no copies.
 */
#ifndef CRONTAB_COPIES_H
#define CRONTAB_COPIES_H

#include <stddef.h>
#include <stdint.h>

struct crontab_job;
struct signals;

struct copies {
	size_t count;
	bool is_copy; /* the processes that are forked now are copies */
	int pipe[2];  /* the first run writes a byte, which nobody reads */
};

/* For the lines of JOB that are due at DUE_MS.  Returns 0, or -1 (errno). */
int copies_open(
    struct copies *c, const struct crontab_job *job, int64_t due_ms);
void copies_release(const struct copies *c);
void copies_follow(struct copies *c);
/* Returns false if the first run has not started, or one of STOPS has come. */
bool copies_await(const struct copies *c, struct signals *stops);
void copies_close(const struct copies *c);

#endif
