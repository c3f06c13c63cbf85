/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=operator,schedule sanitized limit=60 */
/* When a job gets the advice on --rerun, and how many attempts it has left. */
#include "cmd/health/repair.h"

#include "cmocka/test.h"

#include "cmd/health/retry.h"
#include "cmocka/snapshots.h"
#include "lock/connection.h"

/* clang-format off */
#define ATTEMPTS(result) SCHEDULED(result), .schedule.attempts = 3, .schedule.superseded_at = NOW + HOUR
#define OF_CRONTAB(result) ATTEMPTS(result), .schedule.of_crontab = true
#define BY_HAND(result) .last = RUN(MINUTE, .status = (result))

static const struct {
	const struct snapshot *lock; /* its name describes the case */
	struct job_source source;
	int64_t left;
} retries[] = {
	{ .lock = LOCK("a failure", ATTEMPTS(1)), .left = 2 },
	{ .lock = LOCK("a vanished attempt", ATTEMPTS(-1)), .left = 2 },
	{ .lock = LOCK("a success", ATTEMPTS(0)) },
	{ .lock = LOCK("no attempt yet", ATTEMPTS(-1), .schedule.last.count = 0) },
	{ .lock = LOCK("a running attempt", ATTEMPTS(-1), HELD(.fence = FENCE(HOUR))) },
	{ .lock = LOCK("one that is being reset", ATTEMPTS(-1), HELD(.fence = FENCE(HOUR), .state = SNAPSHOT_REVOKED)), .left = 2 },
	{ .lock = LOCK("the last attempt", ATTEMPTS(1), .schedule.last.count = 3) },
	{ .lock = LOCK("a rerun after it", ATTEMPTS(1), .schedule.last.count = 4) },
	{ .lock = LOCK("a shutdown in the last attempt", ATTEMPTS(1), .schedule.last.count = 3, .schedule.last.was_stopped = true), .left = 1 },
	{ .lock = LOCK("a shutdown in the only attempt", ATTEMPTS(1), .schedule.attempts = 1, .schedule.last.was_stopped = true) },
	{ .lock = LOCK("a new due time", ATTEMPTS(1), .schedule.superseded_at = NOW) },
	{ .lock = LOCK("no further due time", ATTEMPTS(1), .schedule.superseded_at = -1), .left = 2 },
	{ .lock = LOCK("a pause beyond the next due time", ATTEMPTS(1), PAUSED) },
	{ .lock = LOCK("a shorter pause", ATTEMPTS(1), PAUSED, .schedule.pause.until = NOW + HOUR - 1), .left = 2 },
	{ .lock = LOCK("--min-hold until the next due time", ATTEMPTS(1), HELD(.state = SNAPSHOT_COOLING, .lease_ms = HOUR)) },
	{ .lock = LOCK("a call before the next minute", ATTEMPTS(1), .schedule.superseded_at = NOW + MINUTE), .left = 2 },
	{ .lock = LOCK("no pass before the next due time", OF_CRONTAB(1), .schedule.superseded_at = NOW + MINUTE) },
	{ .lock = LOCK("one pass before it", OF_CRONTAB(1), .schedule.superseded_at = NOW + 2 * MINUTE), .left = 2 },
	{ .lock = LOCK("a failure before the definition", OF_CRONTAB(1), .schedule.since = NOW - HOUR + 1) },
	{ .lock = LOCK("no host", OF_CRONTAB(1)), .source.is_abandoned = true },
	{ .lock = LOCK("an open due time", OF_CRONTAB(1)), .source.retry_from = NOW - HOUR, .left = 2 },
	{ .lock = LOCK("a settled due time", OF_CRONTAB(1)), .source.retry_from = NOW },
	{ .lock = LOCK("the same within the grace", OF_CRONTAB(1), .schedule.grace_ms = HOUR + MINUTE), .source.retry_from = NOW, .left = 2 },
};

static const struct {
	const struct snapshot *lock;
	bool in_details, in_check;
} reruns[] = {
	{ .lock = LOCK("a sound job", SCHEDULED(0), BY_HAND(0)) },
	{ .lock = LOCK("no schedule", FAILED(HOUR, 1)) },
	{ .lock = LOCK("a failure", SCHEDULED(1)), .in_details = true },
	{ .lock = LOCK("a success by hand", SCHEDULED(1), FAILED(HOUR, 1), BY_HAND(0)), .in_details = true, .in_check = true },
	{ .lock = LOCK("one before the failure", SCHEDULED(1), FAILED(0, 1), BY_HAND(0)), .in_details = true },
	{ .lock = LOCK("a failure by hand", SCHEDULED(1), BY_HAND(1)), .in_details = true },
	{ .lock = LOCK("a running attempt", SCHEDULED(-1), .schedule.before = CLAIM(2 * HOUR, 1), HELD(.fence = FENCE(HOUR))) },
	{ .lock = LOCK("a pause", SCHEDULED(1), PAUSED, BY_HAND(0)) },
	{ .lock = LOCK("a pile of runs", SCHEDULED(1), .piled_up = 61) },
	{ .lock = LOCK("a broken job", SCHEDULED(1), .damaged = "pause") },
	{ .lock = LOCK("an overdue job", SCHEDULED(0), OVERDUE) },
	{ .lock = LOCK("one that was made up by hand", SCHEDULED(0), OVERDUE, BY_HAND(0)), .in_details = true },
	{ .lock = LOCK("a run by hand before it was due", SCHEDULED(0), OVERDUE, .last = RUN(HOUR)) },
};
/* clang-format on */

TEST(attempts_are_left_only_if_one_can_follow)
{
	for (size_t i = 0; i < COUNT(retries); i++) {
		struct snapshot lock;
		struct view v;

		snapshots_build(&lock, retries[i].lock, 0);
		v = view_of(&lock);
		v.source = retries[i].source;
		if (retry_attempts_left(&v) != retries[i].left)
			fail_msg("%s", lock.name);
		snapshot_free(&lock);
	}
}

TEST(a_rerun_is_suggested_only_if_it_would_help)
{
	for (size_t i = 0; i < COUNT(reruns); i++) {
		struct text details = {}, check = {};
		struct snapshot lock;
		struct view v;

		snapshots_build(&lock, reruns[i].lock, 0);
		v = view_of(&lock);
		repair_details(&details, &(struct connection){}, &v);
		repair_remark(&check, &v);
		if ((details.len > 0) != reruns[i].in_details ||
		    (check.len > 0) != reruns[i].in_check)
			fail_msg("%s", lock.name);
		text_free(&details);
		text_free(&check);
		snapshot_free(&lock);
	}
}

RUN_TESTS()
