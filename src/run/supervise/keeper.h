/* SPDX-License-Identifier: MIT */
/*
 * The keeper: the process between the front and what runs under the lock (the
 * job's workload).  It owns the lock once that is held, starts the command,
 * keeps the deadline, and gives the lock back when nothing runs under it any
 * more.
 *
 * While all goes well its main thread waits for nothing but poll(2): no server,
 * no terminal, no log.  What it has to say goes to the front through CHANNEL,
 * and is dropped if that is full.  Only three things can hold it up: an exec
 * that hangs (front_inner.h), a renewal that no thread can be made for, and
 * processes that cannot be killed (workload.h).
 *
 * Steps of use (front.c): make a page that both share; fork; keeper_main() in
 * the child, which never returns; in the parent, lock_abandon() and watch: a
 * packet on the channel is a message (struct keeper_message), its end is the
 * keeper's.  Then page->phase says how far the keeper came.
 */
#ifndef KEEPER_H
#define KEEPER_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/deadline.h"
#include "lock/lock.h"
#include "run/supervise/front.h"

struct job;

enum keeper_phase {
	KEEPER_STARTING,
	KEEPER_RUNNING,
	KEEPER_KILLING, /* KILL has been sent, and is sent again */
	KEEPER_OUTLASTING, /* what is left has survived KILL (workload.h) */
	KEEPER_OVER,	/* nothing runs under the lock: the result is valid */
	KEEPER_DONE	/* the lock is given back */
};

/* Whether the front has read the signals that came before the command's end. */
enum keeper_sync { KEEPER_SYNC_NONE, KEEPER_SYNC_REQUESTED, KEEPER_SYNC_DONE };

/* Shared by front and keeper; outlives both. */
struct keeper_page {
	struct deadline_cell lease;
	_Atomic int phase;   /* enum keeper_phase */
	_Atomic bool begun;  /* the command may run, or the script has its token */
	_Atomic bool lost;   /* the lock */
	_Atomic int64_t kill_at; /* as planned after a loss; 0: not planned */
	/*
	 * 0: there is no command, or none any more; SIGCONT: it runs, or the
	 * front knows that it does not; else the signal that has stopped it.
	 */
	_Atomic int state;
	_Atomic uint64_t received, forwarded; /* see struct interrupt_facts */
	_Atomic int sync; /* enum keeper_sync */
	pid_t front;
	int ping_index; /* of a background keeper (ping.h) */
	/* Its start and its failure are valid as soon as they are known. */
	struct front_result result;
	bool said;	     /* the user has been told of the failure */
	bool released;	     /* the lock is, or is to be, given back */
	struct lock_run run; /* what the server is told then */
};

/* From the keeper to the front; what comes back is a signal's number ... */
struct keeper_message {
	char event; /* enum message_event */
	char text[700];
};

#define KEEPER_RESET (-1) /* ... or this: the lock of a file was reset */
#define KEEPER_WAKE 0	  /* ... or this: look at the page */

/* CHANNEL: our end; the front's must be closed already. */
_Noreturn void keeper_main(struct job *job, struct keeper_page *page,
    int channel);

#endif
