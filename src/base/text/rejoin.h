/* SPDX-License-Identifier: MIT */
/*
 * dash reads "job &>log" as "job &" and ">log", and ends without the status of
 * the job (base/os/ampersand.h).  A rejoined script starts the same commands in
 * the same way, but its shell waits for such jobs before it exits.
 *
 * The failure of a job becomes the script's status if it would have made the
 * script fail with ">log 2>&1", as far as its text shows.  So it does not after
 * "job &>log || true", in a condition, or before another command without
 * "set -e".  These jobs are not awaited:
 *
 * - one that the script puts into the background, as "daemon &>log &" does;
 * - one in a command substitution, in another shell, or in a subshell before
 *   further commands, because a wait there would change what runs;
 * - all, if the script sets a trap, because the wait is an EXIT trap itself.
 */
#ifndef REJOIN_H
#define REJOIN_H

struct text;

/* Append the rejoined SCRIPT to OUT.  Returns false if it awaits no job. */
bool rejoin_script(struct text *out, const char *script);

#endif
