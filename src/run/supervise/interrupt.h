/* SPDX-License-Identifier: MIT */
/*
 * What happens to the processes that are left when a job's main process has
 * ended (design.md: interrupted jobs).  This is a pure decision.
 */
#ifndef INTERRUPT_H
#define INTERRUPT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/signal_names.h"

#define INTERRUPT_REQUESTS \
	(SIGNAL_BIT(SIGTERM) | SIGNAL_BIT(SIGINT) | SIGNAL_BIT(SIGQUIT))

struct interrupt_facts {
	int wstatus;	    /* see wait(2); -1: not known */
	uint64_t received;  /* the SIGNAL_BITs that reached our processes */
	uint64_t forwarded; /* those that it passed on to the command */
	bool running;	  /* the main process has only closed the descriptor */
	bool waiter_died; /* flock has, without reporting a status */
	bool abandoned;	  /* the job has only ended because its file is gone */
	bool step_survives; /* a child that the main process waited for */
	bool unwatched;	    /* the job can get signals that netflock does not */
	bool wait_all, kill_all;
};

enum interrupt_action {
	INTERRUPT_LEAVE,	/* release the lock; they run on without it */
	INTERRUPT_WAIT,		/* keep the lock until they have ended */
	INTERRUPT_WAIT_SESSION, /* the same, except for daemons (tree.h) */
	INTERRUPT_STOP_SESSION, /* stop them, except daemons */
	INTERRUPT_STOP_ALL
};

enum interrupt_action interrupt_decide(const struct interrupt_facts *facts);
/* The status that a shell gives for WSTATUS; -1 if that is not known. */
int interrupt_status(int wstatus);

#endif
