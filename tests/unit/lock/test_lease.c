/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=protocol,schedule sanitized limit=60 */
#include "lock/lease.h"

#include "base/time/schedule.h"
#include "cmocka/test.h"
#include "lock/lock.h"
#include "redis/topology/failover.h"

#define DEFAULT .default_ttl = true, .renewed = true
#define CONFIGURED .renewed = true
#define NIGHTLY .schedule = "0 0 * * *"
#define CLUSTER .failover = { .outage_ms = 32'000, .cut_off_ms = 22'500 }

/* Each request begins with a ttl of 30 s, and is due at a midnight. */
static const struct {
	struct lock_request want;
	const char *schedule;
	struct failover failover;
	int64_t holder_s, server_ms;
} leases[] = {
	{ { DEFAULT }, .holder_s = 30, .server_ms = 32'500 },
	{ { .renewed = false }, .holder_s = 30, .server_ms = 30'000 },
	{ { DEFAULT }, CLUSTER, .holder_s = 41, .server_ms = 66'916 },
	{ { CONFIGURED }, CLUSTER, .holder_s = 30, .server_ms = 55'000 },
	{ { DEFAULT }, .failover = { .outage_ms = 35'000 }, .holder_s = 44,
	    .server_ms = 47'666 },
	{ { DEFAULT }, NIGHTLY, .holder_s = 300, .server_ms = 325'000 },
	{ { DEFAULT }, NIGHTLY, CLUSTER, .holder_s = 300,
	    .server_ms = 347'500 },
	{ { DEFAULT }, .schedule = "*/5 * * * *", .holder_s = 85,
	    .server_ms = 92'083 },
	{ { DEFAULT }, .schedule = "* * * * *", .holder_s = 30,
	    .server_ms = 32'500 },
	/* The next due time counts, however long the wait after that is. */
	{ { DEFAULT }, .schedule = "0,1 0 * * *", .holder_s = 30,
	    .server_ms = 32'500 },
	{ { CONFIGURED }, NIGHTLY, .holder_s = 30, .server_ms = 32'500 },
	{ { DEFAULT, .attempts = 2 }, NIGHTLY, .holder_s = 30,
	    .server_ms = 32'500 },
	{ { DEFAULT, .with_count = 1 }, NIGHTLY, .holder_s = 30,
	    .server_ms = 32'500 },
	{ { DEFAULT, .advisory = true }, NIGHTLY, .holder_s = 30,
	    .server_ms = 32'500 },
};

TEST(a_lease_covers_its_schedule_and_a_failover_and_has_a_margin)
{
	for (size_t i = 0; i < COUNT(leases); i++) {
		struct lock_request want = leases[i].want;
		struct schedule schedule = {};

		terms_init(&want.terms, 30'000, -1, -1);
		want.due_ms = INT64_C(20'000) * 86'400'000;
		if (leases[i].schedule != nullptr) {
			assert_int_equal(
			    schedule_parse(&schedule,
				span_of(leases[i].schedule), nullptr),
			    0);
			want.schedule = &schedule;
		}
		lease_cover_schedule(&want);
		assert_int_equal(
		    lease_cover_failover(&want, &leases[i].failover),
		    leases[i].failover.outage_ms > 0);
		assert_int_equal(
		    want.terms.ttl, leases[i].holder_s * 1000 * DEADLINE_MS);
		assert_int_equal(lease_server_ms(&want), leases[i].server_ms);
		assert_false(lease_cover_failover(&want, &leases[i].failover));
	}
}

RUN_TESTS()
