/* SPDX-License-Identifier: MIT */
/*
 * poll(2) and ppoll(2) in simulated time.  While no descriptor is ready, a wait
 * advances the clock of clock.h to the next event or to its timeout.  So a test
 * can check long waits exactly, and they take no time.  A wait that nothing
 * would end fails the test.
 *
 * The program that includes this defines wait_check().
 */
#ifndef TESTS_WAIT_H
#define TESTS_WAIT_H

#include <poll.h>
#include <signal.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "cmocka/clock.h"
#include "cmocka/test.h"
#include "tools/fortified.h"

struct wait {
	struct pollfd *fds;
	nfds_t count;
	int timeout_ms;
	int64_t until; /* wait_check() may bring it forward */
	int64_t next_event;
};

/*
 * Set the revents as of clock_now, and return how many descriptors are ready.
 * If that may change before the timeout, set w->next_event.
 */
int wait_check(struct wait *w);

/* The kernel's poll(2), in real time. */
static inline int
wait_really(struct pollfd *fds, nfds_t count, int ms)
{
	long timeout[2] = { ms / 1000, ms % 1000 * 1000000L };

	return (int)syscall(
	    SYS_ppoll, fds, count, ms < 0 ? NULL : timeout, NULL, 0);
}

/*
 * These get libc's names only for the linker: glibc's headers may define poll()
 * inline, and declare that it only writes to its array.
 */
int wait_poll(struct pollfd *, nfds_t, int) __asm__("poll");
int wait_ppoll(struct pollfd *, nfds_t, const struct timespec *,
    const sigset_t *) __asm__("ppoll");

int
wait_poll(struct pollfd *fds, nfds_t count, int timeout_ms)
{
	struct wait w = { .fds = fds,
		.count = count,
		.timeout_ms = timeout_ms,
		.until = timeout_ms < 0
			     ? DEADLINE_NEVER
			     : clock_now + timeout_ms * DEADLINE_MS };

	for (;;) {
		int64_t next;
		int ready;

		w.next_event = DEADLINE_NEVER;
		ready = wait_check(&w);
		if (ready != 0 || clock_now >= w.until)
			return ready;
		next = deadline_min(w.next_event, w.until);
		if (next == DEADLINE_NEVER)
			fail_msg("nothing would end this wait");
		clock_now = next;
	}
}
FORTIFIED(__poll_chk, poll);

int
wait_ppoll(struct pollfd *fds, nfds_t count, const struct timespec *timeout,
    const sigset_t *mask)
{
	(void)mask;
	if (timeout == NULL)
		return wait_poll(fds, count, -1);
	return wait_poll(fds, count,
	    (int)(timeout->tv_sec * 1000 +
		  (timeout->tv_nsec + 999999) / 1000000));
}
FORTIFIED(__ppoll_chk, ppoll);

#endif
