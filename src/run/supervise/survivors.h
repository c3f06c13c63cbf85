/* SPDX-License-Identifier: MIT */
/*
 * Naming the processes that outlive a job's main process: in messages, and in
 * the lock's record, where "status" finds them.
 */
#ifndef SURVIVORS_H
#define SURVIVORS_H

#include "run/supervise/loop.h"

/* sudo resets the environment, so that the call could take another lock. */
#define SURVIVORS_USE_SUDO                                                    \
	"put sudo before netflock, provided that /etc/netflock.conf has the " \
	"URL and, for the flock link, that sudo's PATH finds the link"

/* Carry out those PLAN_SAY_* of EVENT that name processes. */
void survivors_say(struct loop *l, const struct plan_event *event);
/* Name the holders that outlive a main process, which may be INTERRUPTED. */
void survivors_say_holders(struct loop *l, bool interrupted);
/*
 * Log the processes that are new in the workload's record.  At the job's end,
 * warn of stopped clients.
 */
void survivors_say_stopped(struct loop *l);
/* Have the renewal store which of them keep the lock. */
void survivors_publish(struct loop *l);

#endif
