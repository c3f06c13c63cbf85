/* SPDX-License-Identifier: MIT */
/*
 * What happens to the processes that are left when a job's main process has
 * ended (design.md: interrupted jobs).  These are pure decisions.
 *
 * interrupt_decide() says whether the job was interrupted.  If so, its work is
 * stopped or waited for.  membership.h says which processes those are.
 */
#ifndef INTERRUPT_H
#define INTERRUPT_H

#include <signal.h>
#include <stdint.h>

#include "base/os/signal_names.h"
#include "base/time/deadline.h"
#include "run/members/traits.h"

#define INTERRUPT_REQUESTS \
	(SIGNAL_BIT(SIGTERM) | SIGNAL_BIT(SIGINT) | SIGNAL_BIT(SIGQUIT))
#define INTERRUPT_SIGNALS (INTERRUPT_REQUESTS | SIGNAL_BIT(SIGHUP))
/* How long a new daemon may take to leave the session and set itself up. */
#define INTERRUPT_DETACH_TIME (200 * DEADLINE_MS)

struct interrupt_facts {
	int wstatus;	    /* see wait(2); -1: not known */
	uint64_t received;  /* the SIGNAL_BITs that reached our processes */
	uint64_t forwarded; /* those that it passed on to the command */
	uint64_t to_group; /* those that were seen to reach its process group */
	bool running;	   /* the main process has only closed the descriptor */
	bool waiter_died;  /* flock has, without reporting a status */
	bool abandoned;	   /* the job has only ended because its file is gone */
	bool unwatched;	   /* the job can get signals that netflock does not */
	bool advisory;	   /* the job's processes need no lock */
	bool wait_all, kill_all;
};

enum interrupt_action {
	INTERRUPT_LEAVE,      /* release the lock; they run on without it */
	INTERRUPT_WAIT,	      /* keep the lock until they have ended */
	INTERRUPT_WAIT_WORK,  /* the same, except for those that are spared */
	INTERRUPT_WAIT_TIMED, /* only for those that have outlived a timeout */
	INTERRUPT_STOP_WORK,  /* stop them, except those that are spared */
	INTERRUPT_STOP_ALL
};

/* Whether NUMBER is one of INTERRUPT_SIGNALS. */
bool interrupt_is_stop_signal(int number);
enum interrupt_action interrupt_decide(const struct interrupt_facts *facts);
/*
 * Whether a main process that has ended with WSTATUS may have died of a signal
 * other than those SEEN before, or may report that timeout(1) has sent one.
 */
bool interrupt_is_news(int wstatus, uint64_t seen);
/* The status that a shell gives for WSTATUS; -1 if that is not known. */
int interrupt_status(int wstatus);

/* The stop signals on which T runs code of its own, as SIGNAL_BITs. */
uint64_t interrupt_traps(const struct traits *t);

#endif
