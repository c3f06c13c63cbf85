/* SPDX-License-Identifier: MIT */
/*
 * "netflock stop backup" is valid: it runs "backup" under the lock "stop".  If
 * the lock "backup" is held, the user almost certainly guessed a subcommand,
 * and the run would start a second copy of the job.  On a terminal, the same is
 * assumed if "backup" is a scheduled job or a crontab, or if the server does
 * not rule that out in time.
 */
#ifndef GUESS_H
#define GUESS_H

#include <stdbool.h>

struct failure;
struct job;
struct options_typed;

/*
 * Whether JOB is refused for that reason; F is set and printed then.  The
 * server is asked only if TYPED looks like a guess (options_hint_guess()).
 * WOULD_RUN: its command exists.
 */
bool guess_refuses(struct job *job, const struct options_typed *typed,
    bool would_run, struct failure *f);

#endif
