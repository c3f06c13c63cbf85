/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=supervisor limit=60 */
/* When the front stops waiting for its keeper. */
#include "run/supervise/overdue.h"

#include "base/error/status.h"
#include "run/testing.h"

#define NEVER DEADLINE_NEVER
#define COMMAND .policy.foreground = true
#define KEEPER(name) .keeper.stage = PLAN_##name
#define BLOCKED(ms) .blocked_at = MS(ms)
#define ENDED(status) .ended = true, .end.wstatus = (status)
#define STOPPING                                        \
	KEEPER(STOPPING), .keeper.cause = PLAN_TIMEOUT, \
			  .keeper.kill_at = MS(1500)
#define AT(ms) .times.take_over_at = MS(ms)
/* Halfway between the lease's KILL and its end. */
#define AT_LEASE_END AT(25500)

static const struct plan_lease lease = {
	.term_at = MS(20000), .kill_at = MS(25000), .end = MS(26000)
};

/*
 * It is 1 s after boot, the keeper was forked at 100 ms, and the end of the
 * main process was seen at 900 ms.  Unless a row differs, --stop-timeout is
 * 7 s, and the slack is 1 s, so two looks are 75 ms apart.  A time of 0 is
 * never, but a "look_at" of 0 is not compared.
 */
struct row {
	const char *name;
	struct plan_policy policy;
	struct plan front;
	struct plan_event event;
	struct overdue_times times;
};

static const struct row kills[] = {
	{ .name = "a hang alone is no reason",
	    COMMAND,
	    .event = { KEEPER(RUNNING), BLOCKED(200) },
	    AT_LEASE_END },
	{ .name = "with --on-lost warn, neither is the lease",
	    .policy.warn_only = true,
	    .event = { KEEPER(RUNNING), BLOCKED(200) } },
	{ .name = "a slow keeper may be late for KILL",
	    .event = { STOPPING },
	    AT_LEASE_END },
	{ .name = "a blocked one only for a second look",
	    .event = { STOPPING, BLOCKED(200) },
	    AT(1575) },
	{ .name = "which counts from the first",
	    .event = { STOPPING, BLOCKED(4000) },
	    AT(4075) },
	{ .name = "and comes sooner with little slack",
	    .policy.terms.slack = MS(40),
	    .event = { STOPPING, BLOCKED(200) },
	    AT(1510) },
	{ .name = "a slow keeper that is killing may outlast the lease",
	    .event = { KEEPER(KILLING), .keeper.due = MS(500) } },
	{ .name = "a blocked one may not miss a round",
	    .event = { KEEPER(KILLING), .keeper.due = MS(500), BLOCKED(900) },
	    AT(975) },
	{ .name = "the time limit has its grace",
	    .event = { KEEPER(RUNNING), .keeper.due = MS(500), BLOCKED(200) },
	    AT(7575) },
	{ .name = "during exec it counts from the fork",
	    .policy.max_runtime = MS(2000),
	    .event = { .executing = true, BLOCKED(200) },
	    AT(9175) },
	{ .name = "a shutdown has its grace",
	    .front.shutdown_at = MS(2000),
	    .event = { KEEPER(RUNNING), BLOCKED(200) },
	    AT(5075) },
	{ .name = "so has a loss that the keeper has missed",
	    .front = { .lock = PLAN_RESET, .kill_at = MS(3000) },
	    .event = { KEEPER(RUNNING), BLOCKED(200) },
	    AT(3075) },
	{ .name = "otherwise the keeper's time counts",
	    .front = { .lock = PLAN_RESET, .kill_at = MS(1200) },
	    .event = { STOPPING, .keeper.lock = PLAN_RESET, BLOCKED(200) },
	    AT(1575) },
	{ .name = "a keeper that has started nothing has 1 s to say why",
	    .front.since = MS(25000),
	    AT(26000) },
	{ .name = "one that has reached exec has not",
	    .front.since = MS(25000),
	    .event.executing = true,
	    AT_LEASE_END },
};

static const struct row ends[] = {
	{ .name = "after a normal end, a keeper may be blocked for 1 s",
	    COMMAND,
	    .event = { KEEPER(RUNNING), ENDED(0), BLOCKED(200) },
	    AT(1200) },
	{ .name = "the front has time to read a signal first",
	    COMMAND,
	    .event = { KEEPER(RUNNING), ENDED(0), BLOCKED(1) },
	    AT(1050) },
	{ .name = "an interrupted job has --stop-timeout",
	    COMMAND,
	    .event = { KEEPER(RUNNING), ENDED(SIGINT), BLOCKED(200) },
	    AT(7900) },
	{ .name = "unless nothing is left of it",
	    COMMAND,
	    .event = { KEEPER(RUNNING), ENDED(SIGINT), .empty = true,
		BLOCKED(200) },
	    AT(1200) },
	{ .name = "an exit does not cut a stop short",
	    COMMAND,
	    .event = { STOPPING, ENDED(0), BLOCKED(200) },
	    AT(1575) },
	{ .name = "--wait-all still waits",
	    .policy = { .foreground = true, .wait_all = true },
	    .event = { KEEPER(DRAINING), ENDED(0), BLOCKED(200) },
	    AT_LEASE_END },
	{ .name = "the step of a timeout keeps the lock",
	    COMMAND,
	    .event = { KEEPER(RUNNING), ENDED(EXITED(STATUS_TIMEOUT)),
		BLOCKED(200) },
	    AT_LEASE_END },
	{ .name = "so does a detached process, which no loss stops",
	    COMMAND,
	    .event = { KEEPER(LINGERING), ENDED(SIGINT), BLOCKED(200) } },
	{ .name = "until it has ended",
	    COMMAND,
	    .event = { KEEPER(LINGERING), ENDED(SIGINT), .empty = true,
		BLOCKED(200) },
	    AT(1200) },
	{ .name = "a release may be blocked for 1 s",
	    .event = { KEEPER(RELEASING), .keeper.due = MS(100), BLOCKED(200) },
	    AT(1200) },
	{ .name = "it may be slow for ever", .event = { KEEPER(RELEASING) } },
	{ .name = "a script that has ended gets a new keeper",
	    .event = { KEEPER(RUNNING), ENDED(0), BLOCKED(200) },
	    AT_LEASE_END,
	    .times.replace_at = MS(1200) },
	{ .name = "but only one",
	    .front.replaced_hung = true,
	    .event = { KEEPER(RUNNING), ENDED(0), BLOCKED(200) },
	    AT(1200) },
	{ .name = "and none once KILL has begun",
	    .event = { KEEPER(KILLING), .keeper.due = MS(500), ENDED(SIGINT),
		BLOCKED(900) },
	    AT(975) },
	{ .name = "nor after a loss that the keeper has missed",
	    .front = { .lock = PLAN_LOST, .kill_at = MS(3000) },
	    .event = { KEEPER(RUNNING), ENDED(SIGINT), BLOCKED(200) },
	    AT(3075) },
	{ .name = "nor after its own release",
	    .front.returned = true,
	    .event = { KEEPER(RUNNING), ENDED(SIGINT), BLOCKED(200) },
	    AT(1200) },
};

#define LOOKS_AT(ms) AT_LEASE_END, .times.look_at = MS(ms)

static const struct row looks[] = {
	{ .name = "the front looks every second",
	    .event = { KEEPER(RUNNING) },
	    LOOKS_AT(2000) },
	{ .name = "or once in each grace",
	    .policy.stop_timeout = MS(400),
	    .event = { KEEPER(RUNNING) },
	    LOOKS_AT(1400) },
	{ .name = "but at most every 150 ms",
	    .policy.stop_timeout = MS(10),
	    .event = { KEEPER(RUNNING) },
	    LOOKS_AT(1150) },
	{ .name = "it looks when KILL is due",
	    .event = { STOPPING },
	    LOOKS_AT(1500) },
	{ .name = "and often from then on",
	    .event = { KEEPER(STOPPING), .keeper.kill_at = MS(1000) },
	    LOOKS_AT(1150) },
};

static int64_t
or_else(int64_t time, int64_t otherwise)
{
	return time != 0 ? time : otherwise;
}

static struct plan
complete(struct plan p, const struct plan_policy *policy)
{
	p.policy = policy;
	p.started = MS(100);
	p.due = or_else(p.due, NEVER);
	p.kill_at = or_else(p.kill_at, NEVER);
	p.shutdown_at = or_else(p.shutdown_at, NEVER);
	return p;
}

static void
check_rows(const struct row *rows, size_t count)
{
	for (const struct row *row = rows; row < rows + count; row++) {
		const struct overdue_times *want = &row->times;
		struct plan_policy policy = row->policy;
		struct plan front = complete(row->front, &policy);
		struct plan_event event = row->event;
		struct overdue_times got;

		policy.terms.slack = or_else(policy.terms.slack, MS(1000));
		policy.terms.kill_after = MS(5000);
		policy.stop_timeout = or_else(policy.stop_timeout, MS(7000));
		policy.shutdown_grace = MS(3000);
		front.ended = event.ended ? MS(900) : 0;
		event.lease = lease;
		event.keeper = complete(event.keeper, &policy);
		got = overdue_times(&front, &event, MS(1000));
		CHECK(row->name, got.take_over_at,
		    or_else(want->take_over_at, NEVER));
		CHECK(row->name, got.replace_at,
		    or_else(want->replace_at, NEVER));
		CHECK(row->name, got.look_at,
		    or_else(want->look_at, got.look_at));
	}
}

TEST(the_front_acts_if_kill_is_overdue_or_the_lease_ends)
{
	check_rows(kills, COUNT(kills));
}

TEST(a_job_that_has_ended_does_not_wait_for_a_hung_keeper)
{
	check_rows(ends, COUNT(ends));
}

TEST(the_front_learns_of_a_stop_before_its_kill_is_due)
{
	check_rows(looks, COUNT(looks));
}

RUN_TESTS()
