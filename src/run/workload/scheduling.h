/* SPDX-License-Identifier: MIT */
/*
 * We must be woken in time to stop the command.  If that has a real-time policy
 * (chrt) and never sleeps, it keeps all others of the same priority from
 * running: so ours is one step higher.  And all our waits would be late by the
 * timer slack of the caller: so we have the usual one.  The command gets back
 * what the caller had.
 *
 * Steps of use: scheduling_take(), before anything is waited for;
 * scheduling_rise(), when the lock is held and before the keeper is forked.
 */
#ifndef SCHEDULING_H
#define SCHEDULING_H

struct scheduling {
	unsigned long slack; /* of timers, in ns; 0: ours is the same */
	int policy;	     /* FIFO or RR; 0: any other, or we did not rise */
	int priority;	     /* under that policy */
};

void scheduling_take(struct scheduling *s);
/* Returns 0, or -1 if that is forbidden: then ours is S->priority, too. */
int scheduling_rise(struct scheduling *s);
/* In the command, between vfork and exec: async-signal-safe. */
void scheduling_give_back(const struct scheduling *s);

#endif
