/* SPDX-License-Identifier: MIT */
/*
 * The workload of the descriptor form: the processes that have a copy of a
 * marked descriptor (marker.h).  It ends when the marker is gone.  The keeper
 * runs in the background, as it does for a script (script.h).
 *
 * The descendants of holders also belong to the workload, because they may have
 * closed the descriptor that their parent holds for them; daemons (tree.h) do
 * not.  The command of flock(1) belongs to it with all its descendants.
 *
 * The main process, whose death interrupts the job, is the caller's oldest
 * ancestor that is a holder, or else the command.
 *
 * Steps of use: holders_prepare(); place the marker and acquire the lock;
 * holders_add_command() if there is one; holders_begin(); background_start().
 */
#ifndef HOLDERS_H
#define HOLDERS_H

#include <sys/types.h>

struct failure;
struct marker;
struct workload;

/* MARKER must outlive W.  Returns 0, or -1 with F set. */
int holders_prepare(
    struct workload *w, const struct marker *marker, struct failure *f);
/*
 * Note the ancestors that are holders.  Warn, about the lock NAME, if holders
 * could not be stopped.
 */
void holders_begin(struct workload *w, const char *name);
/*
 * PID is the command.  Unless that is the calling process, the caller waits for
 * it and is not stopped.  Returns 0, or -1 with F set.
 */
int holders_add_command(struct workload *w, pid_t pid, struct failure *f);
/* Give the keeper the command's wait status, before closing the descriptor. */
void holders_report(struct workload *w, int wstatus);

#endif
