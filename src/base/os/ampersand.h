/* SPDX-License-Identifier: MIT */
/*
 * To bash, "job &>log" redirects both outputs.  To dash it is "job &" and then
 * ">log": the shell ends at once with status 0, and the job runs on.
 */
#ifndef AMPERSAND_H
#define AMPERSAND_H

/* The first "&>" that SCRIPT has as an operator, or NULL.  This is pure. */
const char *ampersand_find(const char *script);
/*
 * The warning for SCRIPT if the program at the path SHELL would split it so;
 * otherwise NULL.  Only the system's sh or dash is suspected, and it is asked
 * in a child process, because sh may be bash.  SIGCHLD must not be ignored.
 */
const char *ampersand_warning(const char *shell, const char *script);

#endif
