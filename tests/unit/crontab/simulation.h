/* SPDX-License-Identifier: MIT */
/*
 * A simulated clock and terminal, for the one source file of a test program.
 * The clock stands still, except that a poll(2) for which nothing is ready
 * advances it by its timeout.  So a test can check long waits exactly, and
 * they take no time.  A forked child has a clock of its own.
 */
#ifndef TEST_SIMULATION_H
#define TEST_SIMULATION_H

#include <poll.h>
#include <stdbool.h>
#include <stdint.h>
#include <time.h>
#include <unistd.h>

#define MINUTE INT64_C(1772421300000) /* 2026-03-02 03:15 UTC */
#define COUNT(array) (sizeof(array) / sizeof(*(array)))

static struct simulation {
	int64_t elapsed_ms;
	int64_t wall_ms; /* after MINUTE, when no time had elapsed */
	bool on_terminal;
	/* Whether a real event will end this wait, so that no time passes. */
	bool (*expects_event)(int timeout_ms);
} simulation;

int
clock_gettime(clockid_t id, struct timespec *t)
{
	int64_t ms =
	    simulation.elapsed_ms +
	    (id == CLOCK_REALTIME ? MINUTE + simulation.wall_ms : 1000000);

	t->tv_sec = (time_t)(ms / 1000);
	t->tv_nsec = (long)(ms % 1000 * 1000000);
	return 0;
}

int
poll(struct pollfd *fds, nfds_t count, int timeout_ms)
{
	const struct timespec none = { 0 }, moment = { .tv_nsec = 2000000 };
	int ready = ppoll(fds, count, &none, NULL);

	if (ready != 0 || timeout_ms == 0)
		return ready;
	if (simulation.expects_event != NULL &&
	    simulation.expects_event(timeout_ms))
		return ppoll(fds, count, &moment, NULL);
	if (timeout_ms == -1)
		return ppoll(fds, count, NULL, NULL);
	simulation.elapsed_ms += timeout_ms;
	return 0;
}

int
isatty(int fd)
{
	return fd == STDERR_FILENO && simulation.on_terminal;
}

#endif
