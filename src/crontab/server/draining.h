/* SPDX-License-Identifier: MIT */
/*
 * A job is draining if no file lists it any more, but a run of it goes on.  The
 * roster keeps these names, so that status finds the runs without a SCAN.
 */
#ifndef CRONTAB_DRAINING_H
#define CRONTAB_DRAINING_H

struct client;

/*
 * Finish an edit: send ROSTER_SYNCED with those of the unlisted and draining
 * jobs that are in use now.  CLIENT records a failure.
 */
void draining_sync(struct client *client);

#endif
