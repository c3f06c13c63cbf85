/* SPDX-License-Identifier: MIT */
#include "lock/lease.h"

#include "base/time/schedule.h"
#include "lock/lock.h"
#include "redis/topology/failover.h"

/* By default, chronyd changes the rate of a clock by up to a twelfth. */
static constexpr int SLEW_SHARE = 12;
/* The part of its period for which a scheduled job does without the server. */
static constexpr int PERIOD_SHARE = 4;

int64_t
lease_with_slew_ms(int64_t ms)
{
	return ms + ms / SLEW_SHARE;
}

int64_t
lease_server_ms(const struct lock_request *want)
{
	int64_t ttl_ms = want->terms.ttl / DEADLINE_MS;

	/* Nobody counts such a lease, and it is expected to end on time. */
	if (!want->renewed)
		return ttl_ms;
	return lease_with_slew_ms(ttl_ms) + want->cut_off_ms;
}

void
lease_cover_schedule(struct lock_request *want)
{
	/* If the host dies, these would wait for the whole lease. */
	bool others_need_it = want->attempts > 1 || want->with_count > 0;

	if (!want->default_ttl || want->schedule == nullptr || want->advisory ||
	    others_need_it)
		return;

	int64_t period_ms =
	    schedule_next(want->schedule, want->due_ms) - want->due_ms;

	(void)terms_cover(&want->terms, period_ms / PERIOD_SHARE);
}

bool
lease_cover_failover(struct lock_request *want, const struct failover *failover)
{
	int64_t before_ms = lease_server_ms(want);

	if (want->default_ttl)
		(void)terms_cover(&want->terms, failover->outage_ms);
	want->cut_off_ms = failover->cut_off_ms;
	return lease_server_ms(want) != before_ms;
}
