/* SPDX-License-Identifier: MIT */
#include "lock/terms.h"

/* With 3 s a holder with the default lease survives an outage of 21 s. */
static constexpr int64_t RENEW_LEAST = 3000 * DEADLINE_MS;
static constexpr int64_t RENEW_MOST = 10000 * DEADLINE_MS;
/* A dead host blocks its locks for a whole lease. */
static constexpr int64_t COVER_MOST = 300000 * DEADLINE_MS;

static void
set_ttl(struct terms *t, int64_t ttl)
{
	t->ttl = ttl;
	t->drift = ttl / 100 + 2 * DEADLINE_MS;
	t->slack = deadline_max(50 * DEADLINE_MS, ttl / 100);
}

void
terms_init(
    struct terms *t, int64_t ttl_ms, int64_t kill_after_ms, int64_t io_ms)
{
	int64_t ttl = ttl_ms * DEADLINE_MS;

	set_ttl(t, ttl);
	t->renew = deadline_min(ttl / 3,
	    deadline_min(deadline_max(ttl / 10, RENEW_LEAST), RENEW_MOST));
	t->kill_after = kill_after_ms >= 0
			    ? kill_after_ms * DEADLINE_MS
			    : deadline_min(ttl / 6, 5000 * DEADLINE_MS);
	t->io = io_ms >= 0 ? io_ms * DEADLINE_MS
			   : deadline_min(ttl / 10, 2000 * DEADLINE_MS);
}

int64_t
terms_spare(const struct terms *t)
{
	return t->ttl - t->drift - t->renew - t->io - 2 * t->slack;
}

bool
terms_fit(const struct terms *t)
{
	return t->ttl > 1000 * DEADLINE_MS && t->io > 0 &&
	       t->kill_after < t->ttl && t->io < t->ttl &&
	       t->kill_after < terms_spare(t);
}

/* By halving: whether a ttl fits never changes back as it grows. */
int64_t
terms_smallest_ttl_ms(int64_t kill_after_ms, int64_t io_ms)
{
	int64_t low = 1000; /* never fits */
	int64_t high = low;

	/* Twice what is given and more, below the overflow of nanoseconds. */
	high += 8 * (deadline_max(kill_after_ms, 0) + deadline_max(io_ms, 0)) +
		4000;
	high = deadline_min(high, INT64_MAX / (4 * DEADLINE_MS));
	while (low + 1 < high) {
		int64_t middle = low + (high - low) / 2;
		struct terms t;

		terms_init(&t, middle, kill_after_ms, io_ms);
		if (terms_fit(&t))
			high = middle;
		else
			low = middle;
	}
	return high;
}

int64_t
terms_outage(const struct terms *t)
{
	return terms_term_at(t, terms_lease_end(t, 0)) - t->renew;
}

bool
terms_cover(struct terms *t, int64_t outage_ms)
{
	int64_t before = t->ttl;

	while (terms_outage(t) / DEADLINE_MS < outage_ms && t->ttl < COVER_MOST)
		set_ttl(t, t->ttl + 1000 * DEADLINE_MS);
	return t->ttl != before;
}

int64_t
terms_lease_end(const struct terms *t, int64_t sent)
{
	return sent + t->ttl - t->drift;
}

int64_t
terms_term_at(const struct terms *t, int64_t lease_end)
{
	return lease_end - t->kill_after - t->slack;
}

bool
terms_may_start(const struct terms *t, int64_t lease_end, int64_t now)
{
	return now < terms_term_at(t, lease_end);
}
