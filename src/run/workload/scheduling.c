/* SPDX-License-Identifier: MIT */
#include "run/workload/scheduling.h"

#include <sched.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#define USUAL_SLACK 50000	/* the kernel's, in ns */

/* Calls by number: prctl(3) cuts the answer, and musl has no sched_*(). */
void
scheduling_take(struct scheduling *s)
{
	long slack = syscall(SYS_prctl, PR_GET_TIMERSLACK, 0, 0, 0, 0);

	if (slack <= USUAL_SLACK)
		return;
	s->slack = (unsigned long)slack;
	prctl(PR_SET_TIMERSLACK, USUAL_SLACK, 0, 0, 0);
}

int
scheduling_rise(struct scheduling *s)
{
	struct sched_param param;
	long policy = syscall(SYS_sched_getscheduler, 0);

	if ((policy != SCHED_FIFO && policy != SCHED_RR) ||
	    syscall(SYS_sched_getparam, 0, &param) == -1)
		return 0;
	s->priority = param.sched_priority++;
	if (syscall(SYS_sched_setscheduler, 0, policy, &param) == -1)
		return -1;
	s->policy = (int)policy;
	return 0;
}

void
scheduling_give_back(const struct scheduling *s)
{
	const struct sched_param param = { .sched_priority = s->priority };

	if (s->policy != 0)
		syscall(SYS_sched_setscheduler, 0, s->policy, &param);
	if (s->slack != 0)
		prctl(PR_SET_TIMERSLACK, s->slack, 0, 0, 0);
}
