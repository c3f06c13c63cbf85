/* SPDX-License-Identifier: MIT */
#include "processes.h"

#include <signal.h>

int
processes_count(unsigned set)
{
	int count = 0;

	for (; set != 0; set &= set - 1)
		count++;
	return count;
}

void
processes_start(struct processes *p, const struct processes_traits *t)
{
	p->alive =
	    t->detached ? PROCESSES_ALL : PROCESSES_WORK | PROCESSES_DAEMON;
}

void
processes_end(struct processes *p, unsigned set, int wstatus)
{
	if (p->alive & set & PROCESSES_MAIN)
		p->wstatus = wstatus;
	p->alive &= ~set;
}

void
processes_terminate(
    struct processes *p, const struct processes_traits *t, unsigned set)
{
	p->got_term |= set;
	processes_end(p, set & t->handle_term, 0);
	processes_end(p, set & ~(t->need_kill | t->denied | t->stuck), SIGTERM);
}

void
processes_kill(
    struct processes *p, const struct processes_traits *t, unsigned set)
{
	p->got_kill |= set;
	processes_end(p, set & ~(t->denied | t->stuck), SIGKILL);
}
