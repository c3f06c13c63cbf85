/* SPDX-License-Identifier: MIT */
/*
 * The server's password is in netflock's memory, so its processes are not
 * dumpable: they leave no core, and their user cannot trace them.  The password
 * can still be written to swap.
 *
 * Process 1 is the exception.  In a container, jobs log to /proc/1/fd/1, which
 * they can open only if that process is dumpable.  It prevents a core with
 * RLIMIT_CORE instead.  A child of fork(2) undoes both changes by itself.
 *
 * Steps of use: privacy_protect() at the start; privacy_configure() before jobs
 * run, and when the settings change; privacy_restore_limit() before exec.
 */
#ifndef PRIVACY_H
#define PRIVACY_H

/* Make this process undumpable. */
void privacy_protect(void);
/* Make process 1 dumpable, unless SCRUB: jobs must not learn the password. */
void privacy_configure(bool scrub);
/* Restore only the caller's core limit.  Safe in a child of vfork(2). */
void privacy_restore_limit(void);

#endif
