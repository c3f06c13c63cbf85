/* SPDX-License-Identifier: MIT */
/*
 * Real descriptors and processes in simulated time, and a simulated terminal,
 * for the one source file of a test program.
 */
#ifndef TEST_SIMULATION_H
#define TEST_SIMULATION_H

#include "cmocka/wait.h"

#define PASS_MINUTE INT64_C(1772421300000) /* 2026-03-02 03:15 UTC */

static struct simulation {
	bool on_terminal;
	/* Whether a real event will end this wait, so that no time passes. */
	bool (*expects_event)(int timeout_ms);
} simulation;

/* Step the wall clock, as if it had been WALL_MS after PASS_MINUTE at the
 * start. */
static inline void
simulation_set_wall(int64_t wall_ms)
{
	clock_booted_ms = PASS_MINUTE + wall_ms - STARTED_MS;
}

static inline void
simulation_reset(int64_t wall_ms)
{
	simulation = (struct simulation){ 0 };
	set_elapsed_ms(0);
	simulation_set_wall(wall_ms);
}

int
wait_check(struct wait *w)
{
	int ready;

	if (w->timeout_ms > 0 && clock_now >= w->until)
		return 0;
	ready = wait_really(w->fds, w->count, 0);
	if (ready != 0 || w->timeout_ms == 0)
		return ready;
	if (simulation.expects_event != NULL &&
	    simulation.expects_event(w->timeout_ms)) {
		w->until = clock_now;
		return wait_really(w->fds, w->count, 2);
	}
	return w->timeout_ms == -1 ? wait_really(w->fds, w->count, -1) : 0;
}

int
isatty(int fd)
{
	return fd == STDERR_FILENO && simulation.on_terminal;
}

#endif
