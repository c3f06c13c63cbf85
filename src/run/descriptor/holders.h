/* SPDX-License-Identifier: MIT */
/*
 * The workload of the descriptor form: the processes that have a copy of a
 * marked descriptor (marker.h).  It ends with the last copy, or when the file
 * is deleted and neither the command nor a calling shell uses it.  The keeper
 * runs in the background, as it does for a script (script.h).
 *
 * The descendants of holders also belong to the workload, because they may have
 * closed the descriptor that their parent holds for them; those that have left
 * (membership.h) do not.  The command of flock(1) belongs to it with all its
 * descendants.
 *
 * Unless the caller is root, /proc hides the descriptors of set-uid programs
 * and of other users.  Such a holder is stopped only if it descends from a
 * visible one.  Otherwise it keeps the lock while the lease can be renewed.
 *
 * The main process, whose death interrupts the job, is the caller's oldest
 * ancestor that is a holder, or else the command.
 *
 * Steps of use: holders_prepare(); place the marker and acquire the lock;
 * holders_expect_command() if there is one; holders_begin();
 * background_start(); holders_announce_command(); background_confirm().
 */
#ifndef HOLDERS_H
#define HOLDERS_H

struct failure;
struct marker;
struct witness;
struct workload;

/* MARKER and WITNESS must outlive W.  Returns 0, or -1 with F set. */
int holders_prepare(struct workload *w, const struct marker *marker,
    struct witness *witness, struct failure *f);
/* Note the ancestors that are holders.  BY_PATH: the path names the lock. */
void holders_begin(struct workload *w, bool by_path);
/* After that: warn, about the lock NAME, if holders could not be stopped. */
void holders_warn_if_unstoppable(const struct workload *w, const char *name);
/*
 * There will be a command.  If the caller WAITS for it, the caller is not
 * stopped.  Returns 0, or -1 with F set.
 */
int holders_expect_command(struct workload *w, bool waits, struct failure *f);
/* The calling process is the command.  Async-signal-safe.  False: an error. */
bool holders_announce_command(struct workload *w);
/* Give the keeper the command's wait status, before closing the descriptor. */
void holders_report(struct workload *w, int wstatus);

#endif
