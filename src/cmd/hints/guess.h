/* SPDX-License-Identifier: MIT */
/*
 * "netflock stop backup" would run "backup" under the lock "stop", and so
 * without its own lock.  On a terminal, that is taken for a guessed subcommand.
 * An unattended call may mean it, and is refused only if the lock "backup" is
 * held.
 */
#ifndef GUESS_H
#define GUESS_H

struct failure;
struct job;
struct options_typed;

/*
 * Whether JOB is refused for that reason; F is set and printed then.  The
 * server is asked only for an unattended call that looks like a guess
 * (options_hint_guess()).
 */
bool guess_refuses(
    struct job *job, const struct options_typed *typed, struct failure *f);

#endif
