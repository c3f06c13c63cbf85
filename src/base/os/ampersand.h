/* SPDX-License-Identifier: MIT */
/*
 * To bash, "job &>log" redirects both outputs.  To dash it is "job &" and then
 * ">log": the shell ends at once with status 0, and the job runs on.  The check
 * sees only the script of a direct "sh -c".  It misses a script file, eval, and
 * a shell behind another program, as in "nice sh -c".
 */
#ifndef AMPERSAND_H
#define AMPERSAND_H

struct failure;

/*
 * Returns -1 with F set if ARGV calls a shell that would split its script so,
 * and otherwise 0.  SEARCH is the PATH, or NULL.  Only the system's sh or dash
 * is suspected, and it is asked in a child process, because sh may be bash.
 * SIGCHLD must not be ignored.
 */
int ampersand_check(char *const *argv, const char *search, struct failure *f);

#endif
