/* SPDX-License-Identifier: MIT */
/*
 * To bash, "job &>log" redirects both outputs.  To dash it is "job &" and then
 * ">log": the shell ends at once with status 0, and the job runs on.  The check
 * sees the script of "sh -c", also behind the wrappers of base/text/programs.c
 * and within such a script.  It misses a script file, and eval.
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
