/* SPDX-License-Identifier: MIT */
#include "run/supervise/watchdog.h"

#include <sys/timerfd.h>
#include <unistd.h>

#include "run/supervise/plan.h"

#define INTERVAL (50 * DEADLINE_MS)
/* This stands for never, and still fits into a time_t of 32 bits. */
#define FAR (INT32_MAX / 2 * (1000 * DEADLINE_MS))

int
watchdog_open(struct watchdog *w)
{
	w->fd = timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC | TFD_NONBLOCK);
	return w->fd != -1 ? 0 : -1;
}

void
watchdog_expect(struct watchdog *w, int64_t at)
{
	int64_t now = deadline_now();

	at = at > now ? deadline_min(at, FAR) : now;
	atomic_store(&w->due, at);
	/* A short run sets it only once. */
	if (w->fires_at > at && w->fires_at <= at + PLAN_PATIENCE)
		return;
	w->fires_at = at + PLAN_PATIENCE;
	deadline_repeat(w->fd, w->fires_at, INTERVAL);
}

void
watchdog_extend(struct watchdog *w, int64_t until)
{
	atomic_store(&w->due, until);
}

void
watchdog_acknowledge(const struct watchdog *w)
{
	uint64_t expirations;

	(void)!read(w->fd, &expirations, sizeof(expirations));
}
