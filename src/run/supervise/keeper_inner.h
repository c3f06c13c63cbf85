/* SPDX-License-Identifier: MIT */
/*
 * What the files of the keeper share.  keeper.c is its life, from the fork to
 * the exit; keeper_lock.c renews the lock, loses it and gives it back, and
 * stops what runs under it.  command.c and script.c begin that, and
 * keeper_end.c deals with what is left after its end.
 */
#ifndef KEEPER_INNER_H
#define KEEPER_INNER_H

#include "base/message.h"
#include "run/supervise/keeper.h"
#include "run/workload/workload.h"

struct renewal;

enum keeper_stage {
	RUNNING,  /* the command runs, or the script */
	DRAINING, /* it has ended, and its children keep the lock */
	STOPPING, /* all were told to end; KILL at kill_at */
	ENDED	  /* nothing runs, or what does is left alone */
};

/* Times are instants; DEADLINE_NEVER if nothing is due. */
struct keeper {
	struct job *job;
	struct workload *work; /* the job's */
	struct keeper_page *page;
	const struct deadline_terms *terms;
	int channel;	    /* to the front; -1 when that is gone */
	int timer;	    /* CLOCK_BOOTTIME: counts suspend */
	int pings;	    /* of a background keeper (ping.h); or -1 */
	enum keeper_stage stage;
	int64_t started;
	int64_t stop_at;    /* --max-runtime */
	int64_t stop_rest_at; /* the first signal for what the job has left */
	int64_t kill_at;
	int64_t rehearse_at;
	bool unkillable;    /* it has a process that we may not signal; reported */
	bool timed_out;	    /* it ran longer than --max-runtime */

	/* keeper_lock.c: */
	struct renewal *renewal; /* NULL: there is no lock, or it has ended */
	int64_t renewal_at; /* when to start its thread */
	bool renewing;	    /* the thread runs */
	bool threadless;    /* it cannot be made now, and we said so */
	int64_t tried_alone; /* the end of the lease that we tried to renew */
	bool slow;	    /* we cannot stop it in time, and said so */
	bool lock_lost;	    /* after a reset it is still renewed until all ended */
	bool lease_lost;    /* that, too: others may have the lock */
	bool reset_by_signal; /* a file lock's */
	bool returned;	    /* the script itself gave the lock back */
	bool in_use;	    /* not to be given back: something still runs */
};

/* Tell the user, by way of the front; dropped if that takes nothing. */
void keeper_say(struct keeper *k, enum message_event event,
    const char *format, ...) __attribute__((format(printf, 3, 4)));

/* Somebody may have told the script its token (script.h). */
void keeper_hear_link(struct keeper *k);

/* The main process has ended: leave, wait for or stop the others. */
void keeper_end(struct keeper *k);
/* Complete that, if it had to wait for the front. */
void keeper_end_if_synced(struct keeper *k);

/* Tell all processes to end, now; those that live at KILL_AT are killed. */
void keeper_stop(struct keeper *k, int64_t kill_at);
/* The same, with all the time that the user allows while the lock is ours. */
void keeper_stop_gently(struct keeper *k);
/* KILL until nothing is left. */
void keeper_kill(struct keeper *k);

/* Whether the lease is near its end: then the lock is lost. */
void keeper_check_lease(struct keeper *k, int64_t now);
/*
 * Start the thread that renews the lock; if there can be none, renew it here.
 */
void keeper_check_renewal(struct keeper *k, int64_t now);
/* When that has something to do. */
int64_t keeper_next_renewal(const struct keeper *k);
/* Act on what the thread has told us. */
void keeper_hear_renewal(struct keeper *k);
/* The front has got a reset of a file lock. */
void keeper_hear_reset(struct keeper *k);
/* Give the lock back.  RAN: something has run under it. */
void keeper_release(struct keeper *k, bool ran);

#endif
