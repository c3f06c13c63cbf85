/* SPDX-License-Identifier: MIT */
/* The command's environment: the caller's, with ours replaced in it. */
#ifndef ENVIRONMENT_H
#define ENVIRONMENT_H

struct job;

/*
 * A copy of the environment with NETFLOCK_NAME, _TOKEN, _FENCE, _SLOT, _TTL_MS,
 * _WAITED_MS, _HELD, _FALLBACK and _CHAIN (the marks of all ancestors, and ours)
 * for JOB, without NETFLOCK_URL, REDIS_URL and REDISCLI_AUTH if it is to be scrubbed.
 * What a service manager has addressed to our pid (LISTEN_PID and its kind) is
 * for the command: these entries stand first, *PID_COUNT of them, and the
 * command puts its own pid behind their "=".
 * It is never freed, since the process execs or exits.
 */
char **environment_make(const struct job *job, int *pid_count);
/* Whether ENTRY, NAME=VALUE, is one of those that are scrubbed. */
bool environment_is_secret(const char *entry);

#endif
