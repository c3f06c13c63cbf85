/* SPDX-License-Identifier: MIT */
/*
 * How a process ends that is not a child of the keeper: a script, or the main
 * process of a descriptor's job.
 *
 * /proc has its wait status until its parent reaps it, which is usually sooner
 * than the keeper looks.  From Linux 6.15 on, its pidfd has it afterwards.
 * Older kernels send it to a subscriber (exits.h).  If that is refused too, the
 * status stays unknown (design.md: a script's status).
 *
 * Steps of use: observer_begin(); in the keeper, observer_subscribe(), then
 * observer_status(), and observer_unsubscribe() before it exits.
 */
#ifndef OBSERVER_H
#define OBSERVER_H

#include "run/members/tree.h"

#define OBSERVER_RUNNING (-2)

struct observer {
	struct tree_process process; /* pid 0: there is none */
	int pidfd;		     /* -1: there is none */
	enum {
		OBSERVER_UNDECIDED,
		OBSERVER_BY_PIDFD,
		OBSERVER_SUBSCRIBED, /* with "socket" */
		OBSERVER_UNSUBSCRIBED
	} source;
	int socket;
	int wstatus; /* from that socket, or from its zombie; or -1 */
};

/* PIDFD refers to P; with -1 one is opened.  It stays open until the exit. */
void observer_begin(
    struct observer *o, const struct tree_process *p, int pidfd);
/* False before Linux 5.3, in gVisor, and under some seccomp filters. */
bool observer_has_pidfds(void);
/* Subscribe, once, if there is a process whose pidfd will have no status. */
void observer_subscribe(struct observer *o);
/*
 * Whether it has exited.  This reads nothing of the process's own, which could
 * hang and delay KILL.  So without pidfds, it counts only once it is reaped.
 */
bool observer_has_exited(const struct observer *o);
/* Its wait status, -1 if that is unknown, or OBSERVER_RUNNING. */
int observer_status(struct observer *o);
void observer_unsubscribe(struct observer *o);

#endif
