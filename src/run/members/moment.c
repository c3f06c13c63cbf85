/* SPDX-License-Identifier: MIT */
#include "run/members/moment.h"

#include <unistd.h>

#include "base/os/proc.h"
#include "base/time/deadline.h"
#include "run/members/tree.h"

/* A pid that is further below one of the same tick has wrapped around. */
#define PIDS_PER_TICK 1024
/* At that rate, so many ticks use a third of the default 32,768 pids. */
#define TICKS_WITHOUT_WRAP 10

struct moment
moment_at(int64_t instant, pid_t newest)
{
	int64_t tick = 1000 * DEADLINE_MS / sysconf(_SC_CLK_TCK);

	return (struct moment){ (uint64_t)(instant / tick), newest };
}

struct moment
moment_now(void)
{
	pid_t newest = proc_newest();
	struct moment now = moment_at(deadline_now(), newest);

	now.ticks += newest == 0; /* only the next tick is surely later */
	return now;
}

struct moment
moment_later(struct moment a, struct moment b)
{
	if (a.ticks != b.ticks)
		return a.ticks > b.ticks ? a : b;
	return a.newest > b.newest ? a : b;
}

void
moment_store_now(struct moment_cell *cell)
{
	struct moment now = moment_now();

	atomic_store(
	    &cell->bits, now.ticks << MOMENT_PID_BITS | (uint64_t)now.newest);
}

struct moment
moment_load(const struct moment_cell *cell)
{
	uint64_t bits = atomic_load(&cell->bits);

	return (struct moment){ bits >> MOMENT_PID_BITS,
		(pid_t)(bits % (UINT64_C(1) << MOMENT_PID_BITS)) };
}

/* lxcfs shows the same last pid for seconds, so an equal one proves nothing. */
bool
moment_pids_rise(struct moment from, struct moment to)
{
	return from.newest != 0 && to.newest > from.newest &&
	       to.ticks <= from.ticks + TICKS_WITHOUT_WRAP;
}

bool
moment_precedes(struct moment m, const struct tree_process *p)
{
	bool later = p->pid > m.newest || p->pid < m.newest - PIDS_PER_TICK;

	return p->started == 0 || p->started > m.ticks ||
	       (p->started == m.ticks && later);
}
