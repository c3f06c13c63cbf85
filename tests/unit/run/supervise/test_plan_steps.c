/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=supervisor limit=60 */
/*
 * Single steps of the supervisor's plan, with their exact actions and times,
 * and its verdicts.  What the oracle of test_plan.c checks needs no row here.
 */
#include "run/supervise/plan.h"

#include <limits.h>

#include "base/error/status.h"
#include "run/testing.h"

#define SCRIPT .locked = true, .losable = true
#define COMMAND .foreground = true, SCRIPT
#define NEVER DEADLINE_NEVER
#define FIRST_LOSS (PLAN_RECORD_LOSS | PLAN_MARK_LOST)
#define ENDED .kind = PLAN_ON_REAPED, .ended = true
#define FRONT(name) .stage = PLAN_##name, .front = true

/*
 * Unless a row differs, the job is a COMMAND that began at 100 ms, and it is
 * 1 s after boot.  In "before", a time of 0 is never.  "after" has the states
 * and flags that change.  In "after" and "actions", a time, a count, a wait
 * status or a renewal of 0 is not compared.
 */
struct row {
	const char *name;
	struct plan_policy policy;
	struct plan before;
	struct plan_event event;
	int64_t now;
	struct plan after;
	bool resets; /* the states and flags that "after" omits become 0 */
	struct plan_actions actions;
	bool stops_renewing;
};

static const struct plan_lease lease = {
	.term_at = MS(20000), .kill_at = MS(25000), .end = MS(26000)
};
static const struct terms terms = { .ttl = MS(30000),
	.slack = MS(400),
	.kill_after = MS(5000),
	.io = MS(2000) };
#define STOP_TIMEOUT MS(7000)
#define SHUTDOWN_GRACE MS(3000)

static const struct row starts[] = {
	{ .name = "a new command is not renewed during the warm-up",
	    .event = { .kind = PLAN_ON_STARTED, .began = MS(926) },
	    .after = { .stage = PLAN_RUNNING,
		.started = MS(926),
		.due = NEVER },
	    .actions = { .todo = PLAN_ANNOUNCE, .wake_at = MS(1001) },
	    .stops_renewing = true },
	{ .name = "after 75 ms it is",
	    .event = { .kind = PLAN_ON_STARTED, .began = MS(925) },
	    .after.stage = PLAN_RUNNING,
	    .actions = { .todo = PLAN_ANNOUNCE,
		.renew = PLAN_RENEW_HOLD,
		.wake_at = MS(20000),
		.signal_at = MS(20000) } },
	{ .name = "a lock that cannot be lost is not renewed",
	    .policy = { .foreground = true, .locked = true },
	    .before.stage = PLAN_RUNNING,
	    .stops_renewing = true },
	{ .name = "a replacement keeps the start of the job",
	    .policy = { SCRIPT },
	    .before.stage = PLAN_RUNNING,
	    .event = { .kind = PLAN_ON_STARTED, .began = MS(900) },
	    .after.started = MS(100),
	    .actions.todo = PLAN_ANNOUNCE },
	{ .name = "a replacement repeats TERM",
	    .policy = { SCRIPT },
	    .before = { .stage = PLAN_STOPPING,
		.cause = PLAN_TIMEOUT,
		.kill_at = MS(4000) },
	    .event.kind = PLAN_ON_STARTED,
	    .actions = { .todo = PLAN_ANNOUNCE | PLAN_TERMINATE,
		.wake_at = MS(4000) } },
	{ .name = "a replacement kills again before it keeps the lock",
	    .policy = { SCRIPT },
	    .before = { .stage = PLAN_OUTLASTING,
		.cause = PLAN_TIMEOUT,
		.keeping = PLAN_KEPT,
		.kill_at = MS(1000) },
	    .event.kind = PLAN_ON_STARTED,
	    .after = { .stage = PLAN_KILLING, .cause = PLAN_TIMEOUT },
	    .resets = true,
	    .actions = { .todo = PLAN_ANNOUNCE, .request = PLAN_KILL } },
	{ .name = "a stopped keeper of an advisory lease is always continued",
	    .policy.advisory = true,
	    .before = { FRONT(WATCHING), .keeper_stops = 1 },
	    .event.kind = PLAN_ON_KEEPER_STOPPED,
	    .actions.todo = PLAN_CONTINUE_KEEPER },
	{ .name = "a failed start is released with its status",
	    .event = { .kind = PLAN_ON_NOT_STARTED, .number = 127 },
	    .after = { .stage = PLAN_RELEASING,
		.wstatus = EXITED(127),
		.ended = MS(1000) },
	    .actions.wake_at = MS(1000) },
	{ .name = "a replacement that cannot start only exits",
	    .policy = { SCRIPT },
	    .before = { .stage = PLAN_RUNNING, .due = MS(500) },
	    .event.kind = PLAN_ON_NOT_STARTED,
	    .actions.todo = PLAN_EXIT },
	{ .name = "a script that confirms is looked at",
	    .policy = { SCRIPT },
	    .before.stage = PLAN_OFFERED,
	    .event.kind = PLAN_ON_CONFIRMED,
	    .after.stage = PLAN_RUNNING,
	    .actions.request = PLAN_REAP },
	{ .name = "a script that confirms after a loss is stopped",
	    .policy = { SCRIPT },
	    .before = { .stage = PLAN_OFFERED,
		.lock = PLAN_LOST,
		.kill_at = MS(6000) },
	    .event.kind = PLAN_ON_CONFIRMED,
	    .after = { .stage = PLAN_STOPPING,
		.cause = PLAN_LOCK_LOSS,
		.kill_at = MS(6000) },
	    .actions = { .todo = PLAN_SAY_LOST | PLAN_TERMINATE,
		.request = PLAN_REAP } },
	{ .name = "a loss during a cancelled offer is reported",
	    .policy = { SCRIPT },
	    .before = { .stage = PLAN_OFFERED, .lock = PLAN_LOST },
	    .event.kind = PLAN_ON_CANCELLED,
	    .after.stage = PLAN_RELEASING,
	    .actions.todo = PLAN_SAY_LOST_AT_END },
	{ .name = "a script that ends during the offer settles it",
	    .policy = { SCRIPT },
	    .before.stage = PLAN_OFFERED,
	    .event = { ENDED, .empty = true },
	    .actions.request = PLAN_SETTLE },
};

static const struct row ends[] = {
	{ .name = "a command without children is released at once",
	    .before.stage = PLAN_RUNNING,
	    .event = { ENDED, .empty = true, .wstatus = EXITED(3) },
	    .after = { .stage = PLAN_RELEASING,
		.wstatus = EXITED(3),
		.due = MS(5000) } },
	{ .name = "a success that must be recorded has six timeouts",
	    .policy.once = true,
	    .before.stage = PLAN_RUNNING,
	    .event = { ENDED, .empty = true },
	    .after = { .stage = PLAN_RELEASING, .due = MS(13000) } },
	{ .name = "no release outlasts the lease",
	    .policy.once = true,
	    .before.stage = PLAN_RUNNING,
	    .now = MS(19000),
	    .event = { ENDED, .empty = true },
	    .after = { .stage = PLAN_RELEASING, .due = MS(26000) } },
	{ .name = "the front is asked once",
	    .before.stage = PLAN_SYNCING,
	    .event = { ENDED } },
	{ .name = "children are left behind with a note",
	    .before.stage = PLAN_SYNCING,
	    .event = { ENDED, .synced = true },
	    .after.stage = PLAN_RELEASING,
	    .actions.todo = PLAN_SAY_LEFT_BEHIND },
	{ .name =
		"those of a failed command keep the lock without a time limit",
	    .before = { .stage = PLAN_SYNCING, .due = MS(5000) },
	    .event = { ENDED, .synced = true, .end.wstatus = EXITED(143) },
	    .after = { .stage = PLAN_DRAINING,
		.ending = ENDING_FAILED,
		.due = NEVER },
	    .actions.request = PLAN_REAP },
	{ .name = "a script without children gets no note",
	    .policy = { SCRIPT },
	    .before.stage = PLAN_RUNNING,
	    .event = { ENDED, .empty = true },
	    .after.stage = PLAN_RELEASING },
	{ .name = "the work of a killed command gets 200 ms",
	    .before.stage = PLAN_SYNCING,
	    .event = { ENDED, .synced = true, .end.wstatus = SIGKILL },
	    .after = { .stage = PLAN_DRAINING,
		.cause = PLAN_INTERRUPTED,
		.ending = ENDING_INTERRUPTED,
		.due = MS(1200),
		.until = MS(1200) },
	    .actions.request = PLAN_REAP },
	{ .name = "with an advisory lease it is left behind",
	    .policy.advisory = true,
	    .before.stage = PLAN_SYNCING,
	    .event = { ENDED, .synced = true, .end.wstatus = SIGKILL },
	    .after.stage = PLAN_RELEASING,
	    .actions.todo = PLAN_SAY_LEFT_BEHIND },
	{ .name = "the work of a script that exits with 143 is awaited",
	    .policy = { SCRIPT },
	    .before.stage = PLAN_RUNNING,
	    .event = { ENDED, .end.wstatus = EXITED(143) },
	    .after = { .stage = PLAN_DRAINING, .ending = ENDING_UNCERTAIN },
	    .actions.request = PLAN_REAP },
	{ .name = "a running trap gets --stop-timeout",
	    .before = { .stage = PLAN_DRAINING,
		.cause = PLAN_INTERRUPTED,
		.ending = ENDING_INTERRUPTED,
		.until = MS(1100),
		.due = MS(1100) },
	    .event = { ENDED, .cleaning = true },
	    .after.due = MS(8100) },
	{ .name = "after the trap, the rest gets 200 ms",
	    .before = { .stage = PLAN_DRAINING,
		.cause = PLAN_INTERRUPTED,
		.ending = ENDING_INTERRUPTED,
		.due = MS(8100) },
	    .event = { ENDED },
	    .after.due = MS(1200) },
	{ .name = "a trap does not delay a stop of all processes",
	    .before = { .stage = PLAN_DRAINING,
		.cause = PLAN_INTERRUPTED,
		.until = MS(1100),
		.due = MS(1100) },
	    .event = { ENDED, .cleaning = true },
	    .after.due = MS(1100) },
	{ .name = "work that is only awaited is not stopped",
	    .policy = { SCRIPT },
	    .before = { .stage = PLAN_DRAINING, .ending = ENDING_UNCERTAIN },
	    .event = { ENDED },
	    .after.due = NEVER },
	{ .name = "awaited processes are named",
	    .before = { .stage = PLAN_DRAINING, .until = MS(1000) },
	    .after.named_awaited = true,
	    .actions.todo = PLAN_SAY_WAITING },
	{ .name = "they are named once",
	    .before = { .stage = PLAN_DRAINING,
		.until = MS(1000),
		.named_awaited = true } },
	{ .name = "a script that has released the lock needs no release",
	    .policy = { SCRIPT },
	    .before.stage = PLAN_RUNNING,
	    .event.kind = PLAN_ON_RETURNED,
	    .after.stage = PLAN_DONE,
	    .actions.todo = PLAN_EXIT },
	{ .name = "a release beside a step is put off, and ends the time limit",
	    .policy = { SCRIPT },
	    .before = { .stage = PLAN_RUNNING, .due = MS(1500) },
	    .event = { .kind = PLAN_ON_RETURNED, .kept = true },
	    .after.due = NEVER,
	    .actions.wake_at = MS(3000) },
	{ .name = "after a signal to the group, the trap gets --stop-timeout",
	    .policy = { SCRIPT },
	    .before.stage = PLAN_RUNNING,
	    .event = { .kind = PLAN_ON_RETURNED,
		.kept = true,
		.end.to_group = 1 },
	    .actions.wake_at = MS(8000) },
	{ .name = "a late keeper first looks whether the script still runs",
	    .policy = { SCRIPT },
	    .before = { .stage = PLAN_RUNNING, .release_at = MS(500) },
	    .actions.wake_at = MS(500) },
	{ .name = "if it does, the lock is released",
	    .policy = { SCRIPT },
	    .before = { .stage = PLAN_RUNNING, .release_at = MS(500) },
	    .event.kind = PLAN_ON_REAPED,
	    .after.stage = PLAN_RELEASING },
	{ .name = "until then, a loss does not stop the script",
	    .policy = { SCRIPT },
	    .before = { .stage = PLAN_RUNNING, .release_at = MS(2000) },
	    .event = { .kind = PLAN_ON_LOSS, .lock = PLAN_LOST },
	    .after.lock = PLAN_LOST,
	    .actions = { .todo = FIRST_LOSS, .wake_at = MS(1000) } },
	{ .name = "but a reset stops the step if the script turns out to be "
		  "killed",
	    .policy = { SCRIPT },
	    .before = { .stage = PLAN_RUNNING,
		.lock = PLAN_RESET_PENDING,
		.release_at = MS(2000) },
	    .event = { ENDED, .end.wstatus = -1 },
	    .after = { .stage = PLAN_STOPPING,
		.cause = PLAN_LOCK_LOSS,
		.ending = ENDING_UNCERTAIN },
	    .actions = { .todo = PLAN_TERMINATE, .request = PLAN_REAP } },
	{ .name = "--kill-all ends with the release",
	    .policy = { SCRIPT, .kill_all = true },
	    .before = { .stage = PLAN_RUNNING, .release_at = MS(2000) },
	    .event = { ENDED, .empty = true },
	    .after.stage = PLAN_RELEASING },
};

static const struct row detached[] = {
	{ .name = "a detached process has time to exit",
	    .before = { .stage = PLAN_DRAINING, .until = MS(1001) },
	    .event = { ENDED, .empty = true, .kept = true },
	    .after.kept = true },
	{ .name = "then it is named, and the output is collected",
	    .before = { .stage = PLAN_DRAINING, .until = MS(1000) },
	    .event = { ENDED, .empty = true, .kept = true },
	    .after = { .stage = PLAN_LINGERING,
		.ending = ENDING_LINGERING,
		.kept = true,
		.ended = MS(1000) },
	    .actions = { .todo = PLAN_SAY_KEPT,
		.request = PLAN_COLLECT,
		.until = MS(2000) } },
	{ .name = "after a loss it is abandoned at once",
	    .before = { .stage = PLAN_DRAINING, .lock = PLAN_LOST },
	    .event = { ENDED, .empty = true, .kept = true },
	    .after = { .stage = PLAN_RELEASING,
		.ending = ENDING_LINGERING,
		.kept = true,
		.due = MS(3000) },
	    .actions.todo = PLAN_SAY_ABANDONED },
	{ .name = "the end of the work ends its stop",
	    .before = { .stage = PLAN_OUTLASTING,
		.keeping = PLAN_KEPT,
		.kill_at = MS(500) },
	    .event = { .kind = PLAN_ON_KILLED, .kept = true },
	    .after = { .stage = PLAN_LINGERING,
		.ending = ENDING_LINGERING,
		.kept = true,
		.kill_at = NEVER },
	    .resets = true,
	    .actions = { .todo = PLAN_SAY_KEPT, .request = PLAN_COLLECT } },
	{ .name = "from then on its status and its end are settled",
	    .before = { .stage = PLAN_LINGERING,
		.collected = true,
		.returns_early = true,
		.wstatus = EXITED(STATUS_OS),
		.ended = MS(500) },
	    .event = { ENDED, .empty = true, .kept = true },
	    .after = { .kept = true,
		.wstatus = EXITED(STATUS_OS),
		.ended = MS(500) } },
};

#define FAILED                                                              \
	.stage = PLAN_LINGERING, .ran = true, .main_ending = ENDING_FAILED, \
	.wstatus = EXITED(3)
#define SENT .result = PLAN_RESULT_SENT, .sent_at = MS(500)
#define LINK SCRIPT, .records = true

static const struct row results[] = {
	{ .name = "a result gets as much time as a release",
	    .policy.records = true,
	    .before = { FAILED },
	    .event.kind = PLAN_ON_COLLECTED,
	    .after = { .collected = true,
		.result = PLAN_RESULT_SENT,
		.final_at = MS(5000) },
	    .actions.wake_at = MS(5000) },
	{ .name = "where a failover is possible, it gets the whole lease",
	    .policy = { .records = true, .movable = true },
	    .before = { FAILED },
	    .event.kind = PLAN_ON_COLLECTED,
	    .after = { .collected = true,
		.result = PLAN_RESULT_SENT,
		.final_at = MS(26000) },
	    .actions.wake_at = MS(20000) },
	{ .name = "a signal ends that patience",
	    .before = { FAILED, SENT, .collected = true,
		.final_at = MS(26000) },
	    .event.kind = PLAN_ON_SIGNAL,
	    .after.final_at = MS(4500),
	    .actions.todo = PLAN_SIGNAL_MAIN },
	{ .name =
		"the call says so before it returns without the server's reply",
	    .before = { FAILED, SENT, .collected = true, .final_at = MS(1000) },
	    .after.result = PLAN_RESULT_FINAL,
	    .actions = { .todo = PLAN_SAY_UNRECORDED, .wake_at = MS(1000) } },
	{ .name = "flock's ping beside an open descriptor sends its result",
	    .policy = { LINK },
	    .before = { .stage = PLAN_RUNNING, .wstatus = EXITED(3) },
	    .event.kind = PLAN_ON_PING,
	    .now = MS(101),
	    .after.result = PLAN_RESULT_SENT,
	    .actions.renew = PLAN_RENEW_HOLD },
	{ .name = "a ping sends nothing while the command runs",
	    .policy = { LINK },
	    .before = { .stage = PLAN_RUNNING, .wstatus = -1 },
	    .event.kind = PLAN_ON_PING },
	{ .name = "nor does the end of the command, as flock may be closing",
	    .policy = { LINK },
	    .before.stage = PLAN_RUNNING,
	    .event = { .kind = PLAN_ON_REAPED, .wstatus = EXITED(3) } },
	{ .name = "flock's result does not wait for a stop",
	    .policy = { LINK },
	    .before = { .stage = PLAN_STOPPING,
		.cause = PLAN_INTERRUPTED,
		.wstatus = SIGTERM },
	    .after.result = PLAN_RESULT_SENT },
	{ .name = "a command's does, because its call waits too",
	    .policy.records = true,
	    .before = { .stage = PLAN_STOPPING,
		.cause = PLAN_INTERRUPTED,
		.wstatus = SIGTERM } },
};

static const struct row stops[] = {
	{ .name = "--max-runtime has not passed",
	    .before = { .stage = PLAN_RUNNING, .due = MS(1000) + 1 },
	    .actions = { .wake_at = MS(1000) + 1, .signal_at = MS(1000) + 1 } },
	{ .name = "--max-runtime has passed",
	    .before = { .stage = PLAN_RUNNING, .due = MS(1000) },
	    .after = { .stage = PLAN_STOPPING,
		.cause = PLAN_TIMEOUT,
		.since = MS(1000) },
	    .actions = { .todo = PLAN_SAY_TIMEOUT | PLAN_TERMINATE,
		.wake_at = MS(8000),
		.signal_at = MS(8000) } },
	{ .name = "the lease runs out",
	    .before.stage = PLAN_RUNNING,
	    .now = MS(20000),
	    .after = { .stage = PLAN_STOPPING,
		.cause = PLAN_LOCK_LOSS,
		.lock = PLAN_LOST,
		.kill_at = MS(25000) },
	    .actions.todo =
		PLAN_SAY_SLOW | FIRST_LOSS | PLAN_SAY_LOST | PLAN_TERMINATE,
	    .stops_renewing = true },
	{ .name = "a pending reset that becomes a loss is reported once",
	    .before = { .stage = PLAN_STOPPING,
		.cause = PLAN_LOCK_LOSS,
		.lock = PLAN_RESET_PENDING,
		.kill_at = MS(8000) },
	    .event = { .kind = PLAN_ON_LOSS, .lock = PLAN_RESET },
	    .after = { .lock = PLAN_RESET, .kill_at = MS(6000) } },
	{ .name = "a reset does not turn into a loss",
	    .policy.warn_only = true,
	    .before = { .stage = PLAN_RUNNING, .lock = PLAN_RESET },
	    .event = { .kind = PLAN_ON_LOSS, .lock = PLAN_LOST } },
	{ .name = "a loss during the offer is not reported yet",
	    .policy = { SCRIPT },
	    .before.stage = PLAN_OFFERED,
	    .event = { .kind = PLAN_ON_LOSS, .lock = PLAN_LOST },
	    .after.lock = PLAN_LOST,
	    .actions = { .todo = FIRST_LOSS, .request = PLAN_SETTLE } },
	{ .name = "a loss during KILL is left to the release",
	    .before.stage = PLAN_KILLING,
	    .event = { .kind = PLAN_ON_LOSS, .lock = PLAN_LOST } },
	{ .name = "unless a detached process delays that",
	    .before = { .stage = PLAN_OUTLASTING, .kept = true },
	    .event = { .kind = PLAN_ON_LOSS, .lock = PLAN_LOST },
	    .after = { .lock = PLAN_LOST, .cause = PLAN_LOCK_LOSS },
	    .actions.todo = FIRST_LOSS | PLAN_SAY_LOST },
	{ .name = "a shutdown waits for --stop-timeout",
	    .before.stage = PLAN_RUNNING,
	    .event.kind = PLAN_ON_SHUTDOWN,
	    .actions = { .wake_at = MS(8000), .signal_at = MS(8000) } },
	{ .name = "a second shutdown does not extend that",
	    .before = { .stage = PLAN_RUNNING, .shutdown_at = MS(1000) },
	    .event.kind = PLAN_ON_SHUTDOWN,
	    .after = { .stage = PLAN_STOPPING,
		.cause = PLAN_INTERRUPTED,
		.ending = ENDING_INTERRUPTED,
		.shut_down = true,
		.kill_at = MS(4000) },
	    .actions.todo = PLAN_TERMINATE },
	{ .name = "a command that has ended was not shut down",
	    .policy.wait_all = true,
	    .before = { .stage = PLAN_DRAINING, .shutdown_at = MS(1000) },
	    .after = { .stage = PLAN_STOPPING, .cause = PLAN_INTERRUPTED },
	    .actions.todo = PLAN_TERMINATE },
	{ .name = "the death of the front kills the work",
	    .before.stage = PLAN_RUNNING,
	    .event.kind = PLAN_ON_FRONT_GONE,
	    .after = { .stage = PLAN_KILLING,
		.cause = PLAN_FRONT_DIED,
		.ending = ENDING_INTERRUPTED },
	    .actions = { .request = PLAN_KILL, .until = MS(3000) } },
	{ .name = "KILL gets half of what is left of the lease",
	    .now = MS(24000),
	    .before = { .stage = PLAN_STOPPING,
		.lock = PLAN_LOST,
		.kill_at = MS(24000) },
	    .after.stage = PLAN_KILLING,
	    .actions = { .request = PLAN_KILL, .until = MS(25000) } },
	{ .name = "KILL gets at least 20 ms",
	    .now = MS(25990),
	    .before = { .stage = PLAN_STOPPING,
		.lock = PLAN_LOST,
		.kill_at = MS(24000) },
	    .after.stage = PLAN_KILLING,
	    .actions = { .request = PLAN_KILL, .until = MS(26010) } },
	{ .name = "the pause between KILLs grows",
	    .before = { .stage = PLAN_KILLING, .since = MS(998) },
	    .event = { .kind = PLAN_ON_KILLED, .number = 1 },
	    .actions.wake_at = MS(1002) + 1 },
	{ .name = "that pause is at most 5 ms",
	    .before = { .stage = PLAN_KILLING,
		.since = MS(900),
		.until = MS(1000) + 1 },
	    .event = { .kind = PLAN_ON_KILLED, .number = 1 },
	    .actions.wake_at = MS(1005) },
	{ .name = "a search that was cut short is resumed, however late it is",
	    .policy = { SCRIPT },
	    .before = { .stage = PLAN_KILLING, .until = MS(1000) },
	    .event = { .kind = PLAN_ON_KILLED, .number = 1, .cut_short = true },
	    .after.until = MS(1000),
	    .actions.wake_at = MS(1005) },
};

#define OUTLASTING(how) .stage = PLAN_OUTLASTING, .keeping = PLAN_##how
#define SURVIVORS(n) .kind = PLAN_ON_KILLED, .number = (n)

static const struct row survivors[] = {
	{ .name = "the lock is kept for what has not died in time",
	    .before = { .stage = PLAN_KILLING, .until = MS(1000) },
	    .event = { SURVIVORS(1) },
	    .after = { OUTLASTING(ASKING), .survivors = INT_MAX },
	    .actions = { .request = PLAN_KILL,
		.until = MS(1000),
		.renew = PLAN_RENEW_OUTLAST } },
	{ .name = "without a lock nothing is renewed for survivors",
	    .policy.foreground = true,
	    .before.stage = PLAN_KILLING,
	    .event = { SURVIVORS(1), .denied = true },
	    .after = { OUTLASTING(UNNEEDED) },
	    .actions.request = PLAN_KILL,
	    .stops_renewing = true },
	{ .name = "survivors that get fewer have another 2 s",
	    .before = { OUTLASTING(KEPT), .survivors = 3, .until = MS(500) },
	    .event = { SURVIVORS(2) },
	    .after = { .survivors = 2, .until = MS(3000) },
	    .actions.wake_at = MS(1050) },
	{ .name = "otherwise they are reported as stuck",
	    .before = { OUTLASTING(KEPT), .survivors = 2, .until = MS(1000) },
	    .event = { SURVIVORS(2) },
	    .after.named_survivors = true,
	    .actions = { .todo = PLAN_SAY_SURVIVORS | PLAN_SAY_STUCK,
		.renew = PLAN_RENEW_OUTLAST } },
	{ .name = "survivors are reported once",
	    .before = { OUTLASTING(KEPT), .named_survivors = true },
	    .event = { SURVIVORS(2), .denied = true } },
	{ .name = "the report waits for the server's answer",
	    .before = { OUTLASTING(ASKING) },
	    .now = MS(30000) - 1,
	    .event = { SURVIVORS(2), .denied = true } },
	{ .name = "a renewal that hangs is given up after two timeouts",
	    .before = { OUTLASTING(ASKING) },
	    .now = MS(30000),
	    .event = { SURVIVORS(2) },
	    .after = { OUTLASTING(DROPPED), .lock = PLAN_LOST,
		.named_survivors = true },
	    .actions.todo = PLAN_RECORD_LOSS | PLAN_SAY_SURVIVORS,
	    .stops_renewing = true },
	{ .name = "after the lease, those count from the first request",
	    .before = { OUTLASTING(KEPT), .since = MS(27000) },
	    .now = MS(30000),
	    .event = { SURVIVORS(2) } },
	{ .name = "a lock that was kept and then hangs is reported again",
	    .before = { OUTLASTING(KEPT), .named_survivors = true },
	    .now = MS(30000),
	    .event = { SURVIVORS(2), .denied = true },
	    .after = { .stage = PLAN_DONE,
		.keeping = PLAN_DROPPED,
		.lock = PLAN_LOST },
	    .actions.todo = PLAN_RECORD_LOSS | PLAN_SAY_SURVIVORS |
			    PLAN_SAY_STUCK | PLAN_EXIT },
	{ .name = "without a lock, stuck survivors end the run",
	    .policy.foreground = true,
	    .before = { OUTLASTING(UNNEEDED) },
	    .event = { SURVIVORS(2), .denied = true },
	    .after = { .stage = PLAN_RELEASING, .named_survivors = true },
	    .resets = true,
	    .actions.todo = PLAN_SAY_SURVIVORS | PLAN_SAY_STUCK },
	{ .name = "the server keeps the lock",
	    .before = { OUTLASTING(ASKING) },
	    .event.kind = PLAN_ON_KEEPING,
	    .after = { OUTLASTING(KEPT) },
	    .actions.request = PLAN_KILL },
	{ .name = "a refusal leaves the status of a dead keeper alone",
	    .before = { OUTLASTING(ASKING), .front = true,
		.cause = PLAN_KEEPER_DIED },
	    .event = { .kind = PLAN_ON_KEEPING, .lock = PLAN_LOST },
	    .after = { OUTLASTING(DROPPED) },
	    .actions.request = PLAN_KILL },
	{ .name = "a late answer does not bring the lock back",
	    .before = { OUTLASTING(DROPPED) },
	    .event.kind = PLAN_ON_KEEPING },
	{ .name = "a lock that was dropped is not released",
	    .before = { OUTLASTING(DROPPED) },
	    .event = { SURVIVORS(0) },
	    .after.stage = PLAN_DONE,
	    .actions.todo = PLAN_EXIT },
};

static const struct row releases[] = {
	{ .name = "the output gets half a timeout",
	    .before.stage = PLAN_RELEASING,
	    .after.until = MS(5000),
	    .actions = { .request = PLAN_COLLECT, .until = MS(2000) } },
	{ .name = "an expired lock gets one timeout",
	    .before.stage = PLAN_RELEASING,
	    .now = MS(26000),
	    .after.until = MS(28000),
	    .actions.request = PLAN_COLLECT },
	{ .name = "lost output does not replace a failure",
	    .before = { .stage = PLAN_RELEASING,
		.until = MS(4000),
		.wstatus = EXITED(3) },
	    .event = { .kind = PLAN_ON_COLLECTED, .output_lost = true },
	    .after.wstatus = EXITED(3),
	    .actions = { .request = PLAN_RELEASE, .until = MS(4000) } },
	{ .name = "the release waits for the renewal thread",
	    .before = { .stage = PLAN_RELEASING, .due = MS(4000) },
	    .event.renewing = true,
	    .actions.wake_at = MS(1050) },
	{ .name = "a renewal that hangs is reported",
	    .before = { .stage = PLAN_RELEASING, .due = MS(1000) },
	    .event.renewing = true,
	    .after.stage = PLAN_DONE,
	    .actions.todo = PLAN_SAY_RENEWAL_HANGS | PLAN_EXIT },
	{ .name = "after a loss it is not",
	    .before = { .stage = PLAN_RELEASING,
		.due = MS(1000),
		.lock = PLAN_LOST },
	    .event.renewing = true,
	    .after.stage = PLAN_DONE,
	    .actions.todo = PLAN_EXIT },
	{ .name = "the release finds a loss",
	    .before = { .stage = PLAN_RELEASING, .ran = true },
	    .event = { .kind = PLAN_ON_RELEASED, .lock = PLAN_LOST },
	    .after = { .stage = PLAN_DONE, .lock = PLAN_LOST },
	    .actions.todo = FIRST_LOSS | PLAN_SAY_LOST_AT_END | PLAN_EXIT },
	{ .name = "the front reports that loss later",
	    .before = { FRONT(RELEASING), .ran = true },
	    .event = { .kind = PLAN_ON_RELEASED, .lock = PLAN_LOST },
	    .after = { .stage = PLAN_DONE, .lock = PLAN_LOST },
	    .actions.todo = FIRST_LOSS | PLAN_EXIT },
	{ .name = "that loss does not matter if nothing ran",
	    .before.stage = PLAN_RELEASING,
	    .event = { .kind = PLAN_ON_RELEASED, .lock = PLAN_LOST },
	    .after.stage = PLAN_DONE,
	    .actions.todo = PLAN_EXIT },
	{ .name = "nor after a takeover",
	    .before = { FRONT(RELEASING), .ran = true,
		.cause = PLAN_KEEPER_DIED },
	    .event = { .kind = PLAN_ON_RELEASED, .lock = PLAN_LOST },
	    .after.stage = PLAN_DONE,
	    .actions.todo = PLAN_EXIT },
	{ .name = "a reset stays the reason",
	    .before = { .stage = PLAN_RELEASING,
		.ran = true,
		.lock = PLAN_FILE_RESET },
	    .event = { .kind = PLAN_ON_RELEASED, .lock = PLAN_LOST },
	    .after.stage = PLAN_DONE,
	    .actions.todo = PLAN_EXIT },
};

#define WATCHING .before = { FRONT(WATCHING) }
#define GONE(name) .kind = PLAN_ON_KEEPER_GONE, .keeper.stage = PLAN_##name

#define KEEPER(name) .keeper.stage = PLAN_##name
#define BLOCKED .blocked_at = MS(900)
#define REAPING(...) \
	.stage = PLAN_REAPING, .cause = PLAN_KEEPER_STOPPED, __VA_ARGS__

/* test_overdue.c has the times at which the front acts. */
static const struct row watches[] = {
	{ .name =
		"the front looks at its keeper every second, and never renews",
	    WATCHING,
	    .event = { KEEPER(RUNNING), BLOCKED },
	    .now = MS(5000),
	    .actions.wake_at = MS(6000),
	    .stops_renewing = true },
	{ .name = "an overdue keeper is killed, and has 5 ms to die",
	    WATCHING,
	    .event = { KEEPER(RUNNING) },
	    .now = MS(25500),
	    .after = { REAPING(.overdue = true) },
	    .actions = { .todo = PLAN_KILL_KEEPER, .wake_at = MS(25505) } },
	{ .name = "after the job, it has a quarter of the slack",
	    .before = { FRONT(WATCHING), .ended = MS(900) },
	    .event = { KEEPER(RUNNING), BLOCKED, .ended = true },
	    .now = MS(1900),
	    .after = { REAPING(.overdue = true) },
	    .actions = { .todo = PLAN_KILL_KEEPER, .wake_at = MS(2000) } },
	{ .name = "the keeper of a script that has ended is killed for another",
	    .policy = { SCRIPT },
	    WATCHING,
	    .event = { KEEPER(RUNNING), BLOCKED, .ended = true },
	    .now = MS(1900),
	    .after = { REAPING(.replaced_hung = true), .ended = MS(1900) },
	    .actions.todo = PLAN_KILL_KEEPER },
	{ .name = "the front counts the grace of a loss from its discovery",
	    WATCHING,
	    .event = { KEEPER(RUNNING), .kind = PLAN_ON_LOSS, .lock = PLAN_LOST,
		.began = MS(500) },
	    .after = { .lock = PLAN_LOST, .kill_at = MS(5500) } },
	{ .name = "while others are excluded, that is --stop-timeout",
	    .policy.warn_only = true,
	    WATCHING,
	    .event = { KEEPER(RUNNING), .kind = PLAN_ON_LOSS,
		.lock = PLAN_FILE_RESET, .began = MS(500) },
	    .after = { .lock = PLAN_FILE_RESET, .kill_at = MS(7500) } },
	{ .name = "with --on-lost warn, a loss sets no deadline",
	    .policy.warn_only = true,
	    WATCHING,
	    .event = { KEEPER(RUNNING), .kind = PLAN_ON_LOSS, .lock = PLAN_LOST,
		.began = MS(500) },
	    .after = { .lock = PLAN_LOST, .kill_at = NEVER } },
	{ .name = "the second time it is killed",
	    .before = { FRONT(WATCHING), .keeper_stops = 1 },
	    .event.kind = PLAN_ON_KEEPER_STOPPED,
	    .after = { .stage = PLAN_REAPING, .cause = PLAN_KEEPER_STOPPED },
	    .actions.todo = PLAN_KILL_KEEPER },
	{ .name = "a keeper that has released has 1 s to exit",
	    WATCHING,
	    .event = { .kind = PLAN_ON_KEEPER_EXITING,
		.keeper.stage = PLAN_RELEASING },
	    .after.stage = PLAN_REAPING,
	    .actions.wake_at = MS(2000) },
	{ .name = "the front of a script stays with a lingering keeper",
	    .policy = { SCRIPT },
	    WATCHING,
	    .event.keeper = { .stage = PLAN_LINGERING,
		.returns_early = true } },
};

static const struct row takeovers[] = {
	{ .name = "the front spares nothing",
	    WATCHING,
	    .event = { GONE(OUTLASTING), .keeper.ending = ENDING_INTERRUPTED,
		.keeper.kept = true, .keeper.keeping = PLAN_KEPT },
	    .after = { .stage = PLAN_KILLING, .cause = PLAN_KEEPER_DIED },
	    .actions.request = PLAN_KILL,
	    .stops_renewing = true },
	{ .name = "the front finishes a release",
	    .policy = { SCRIPT },
	    WATCHING,
	    .event = { GONE(RELEASING) },
	    .after = { .stage = PLAN_RELEASING, .due = MS(5000) } },
	{ .name = "a lingering keeper takes the lock with it",
	    WATCHING,
	    .event = { GONE(LINGERING) },
	    .after = { .stage = PLAN_DONE, .lock = PLAN_LOST },
	    .actions.todo = PLAN_RECORD_LOSS | PLAN_EXIT },
	{ .name = "a script gets 100 new keepers",
	    .policy = { SCRIPT },
	    .before = { FRONT(WATCHING), .replaced = 99 },
	    .event = { GONE(RUNNING) },
	    .after = { .stage = PLAN_REPLACING,
		.due = MS(1020),
		.replaced = 100 },
	    .actions.request = PLAN_FORK },
	{ .name = "it gets no more",
	    .policy = { SCRIPT },
	    .before = { FRONT(WATCHING), .replaced = 100 },
	    .event = { GONE(OFFERED) },
	    .after = { .stage = PLAN_OFFERED, .cause = PLAN_KEEPER_DIED },
	    .actions.request = PLAN_SETTLE },
	{ .name = "it gets none when KILL is due",
	    .policy = { SCRIPT },
	    WATCHING,
	    .now = MS(25000),
	    .event = { GONE(RUNNING) },
	    .after = { .stage = PLAN_KILLING, .cause = PLAN_KEEPER_DIED },
	    .actions.request = PLAN_KILL },
	{ .name = "with --on-lost warn it is then left alone",
	    .policy = { SCRIPT, .warn_only = true },
	    WATCHING,
	    .now = MS(25000),
	    .event = { GONE(RUNNING) },
	    .after = { .stage = PLAN_DONE,
		.cause = PLAN_KEEPER_DIED,
		.keeping = PLAN_DROPPED },
	    .actions.todo = PLAN_EXIT },
	{ .name = "a failed fork is repeated every 20 ms",
	    .policy = { SCRIPT },
	    .before = { FRONT(REPLACING), .due = MS(1000) },
	    .after.due = MS(1020),
	    .actions.request = PLAN_FORK },
	{ .name = "it is not repeated earlier",
	    .policy = { SCRIPT },
	    .before = { FRONT(REPLACING), .due = MS(1001) },
	    .actions.wake_at = MS(1001) },
	{ .name = "it is given up when TERM is due",
	    .policy = { SCRIPT },
	    .before = { FRONT(REPLACING) },
	    .now = MS(20000),
	    .event.keeper.stage = PLAN_RUNNING,
	    .after = { .stage = PLAN_KILLING, .cause = PLAN_KEEPER_DIED },
	    .actions.request = PLAN_KILL },
	{ .name = "or when KILL is due after a reset",
	    .policy = { SCRIPT },
	    .before = { FRONT(REPLACING) },
	    .event.keeper = { .stage = PLAN_STOPPING,
		.lock = PLAN_RESET,
		.kill_at = MS(1000) },
	    .after = { .stage = PLAN_KILLING,
		.cause = PLAN_KEEPER_DIED,
		.lock = PLAN_RESET },
	    .actions.request = PLAN_KILL },
};

#define OVERDUE FRONT(REAPING), .cause = PLAN_KEEPER_STOPPED, .overdue = true
#define AFTER_END .before = { OVERDUE, .ended = MS(500) }
#define HUNG(name) KEEPER(name), .executing = true
#define KILLING(why) .stage = PLAN_KILLING, .cause = PLAN_##why, .overdue = true

/* The front has killed a keeper that hung, and that has not died. */
static const struct row hangs[] = {
	{ .name = "the job is killed without TERM",
	    .before = { OVERDUE },
	    .event = { HUNG(RUNNING) },
	    .after = { KILLING(KEEPER_STOPPED), .wstatus = SIGKILL },
	    .actions.request = PLAN_KILL },
	{ .name = "the time limit is named as the reason",
	    .before = { OVERDUE },
	    .event = { HUNG(RUNNING), .keeper.due = MS(500) },
	    .after = { KILLING(TIMEOUT) },
	    .actions = { .todo = PLAN_SAY_TIMEOUT, .request = PLAN_KILL } },
	{ .name = "but not twice",
	    .before = { OVERDUE },
	    .event = { HUNG(STOPPING), .keeper.cause = PLAN_TIMEOUT },
	    .after = { KILLING(TIMEOUT) },
	    .actions.request = PLAN_KILL },
	{ .name = "so is the end of the lease",
	    .policy = { SCRIPT },
	    .before = { OVERDUE },
	    .event = { KEEPER(RUNNING) },
	    .now = MS(20000),
	    .after = { KILLING(LOCK_LOSS), .lock = PLAN_LOST },
	    .actions = { .todo = FIRST_LOSS | PLAN_SAY_LOST,
		.request = PLAN_KILL } },
	{ .name = "so is a reset",
	    .before = { OVERDUE, .lock = PLAN_RESET },
	    .event = { HUNG(RUNNING) },
	    .after = { KILLING(LOCK_LOSS) },
	    .actions = { .todo = FIRST_LOSS | PLAN_SAY_LOST,
		.request = PLAN_KILL } },
	{ .name = "--on-lost warn does not lift a script's time limit",
	    .policy = { SCRIPT, .warn_only = true },
	    .before = { OVERDUE },
	    .event = { KEEPER(RUNNING), .keeper.due = MS(500) },
	    .after = { KILLING(TIMEOUT) },
	    .actions = { .todo = PLAN_SAY_TIMEOUT, .request = PLAN_KILL } },
	{ .name = "a command that has died with its keeper has not ended by "
		  "itself",
	    .before = { OVERDUE },
	    .event = { HUNG(RUNNING), .ended = true, .end.wstatus = SIGKILL },
	    .after = { KILLING(KEEPER_STOPPED) },
	    .actions.request = PLAN_KILL },
	{ .name = "a normal end is released with its status, even after the "
		  "limit",
	    AFTER_END,
	    .event = { HUNG(RUNNING), .keeper.due = MS(600), .empty = true,
		.end.wstatus = EXITED(3) },
	    .after = { .stage = PLAN_RELEASING,
		.overdue = true,
		.ran = true,
		.wstatus = EXITED(3) },
	    .resets = true,
	    .actions.request = PLAN_COLLECT },
	{ .name = "so is that of a script",
	    .policy = { SCRIPT },
	    AFTER_END,
	    .event = { KEEPER(RUNNING), .empty = true,
		.end.wstatus = EXITED(3) },
	    .after = { .stage = PLAN_RELEASING,
		.overdue = true,
		.wstatus = EXITED(3) },
	    .resets = true,
	    .actions.request = PLAN_COLLECT },
	{ .name = "a status that cannot be read is no success",
	    AFTER_END,
	    .event = { HUNG(RUNNING), .end.wstatus = -1 },
	    .after = { KILLING(KEEPER_STOPPED) },
	    .actions.request = PLAN_KILL },
	{ .name = "an interrupted command keeps its status",
	    AFTER_END,
	    .event = { HUNG(RUNNING), .end.wstatus = SIGINT },
	    .after = { KILLING(INTERRUPTED), .wstatus = SIGINT },
	    .actions.request = PLAN_KILL },
	{ .name = "and its daemons, if no work is left",
	    AFTER_END,
	    .event = { HUNG(DRAINING), .end.wstatus = SIGINT, .empty = true },
	    .after = { .stage = PLAN_RELEASING,
		.cause = PLAN_INTERRUPTED,
		.wstatus = SIGINT },
	    .actions.request = PLAN_COLLECT },
	{ .name = "an interrupted script is still searched for orphans",
	    .policy = { SCRIPT },
	    AFTER_END,
	    .event = { KEEPER(DRAINING), .end.wstatus = SIGINT, .empty = true },
	    .after = { KILLING(INTERRUPTED) },
	    .actions.request = PLAN_KILL },
	{ .name = "a script that has released the lock is left alone",
	    .policy = { SCRIPT },
	    .before = { OVERDUE, .returned = true },
	    .event = { KEEPER(RUNNING) },
	    .now = MS(20000),
	    .after.stage = PLAN_DONE,
	    .actions.todo = PLAN_EXIT },
};

static struct plan
complete(struct plan p, const struct plan_policy *policy)
{
	int64_t *const times[] = { &p.kill_at, &p.shutdown_at, &p.due,
		&p.until };

	for (size_t i = 0; i < COUNT(times); i++)
		if (*times[i] == 0)
			*times[i] = NEVER;
	p.policy = policy;
	p.started = p.stage != PLAN_STARTING ? MS(100) : 0;
	return p;
}

#define SAME(member) CHECK(row->name, got->member, want->member)
#define SAME_IF_SET(member) \
	CHECK(row->name, want->member != 0 ? got->member : 0, want->member)
#define EXPECTED(member) \
	(want->member != 0 || row->resets ? want->member : row->before.member)
#define FOLLOWS(member) CHECK(row->name, got->member, EXPECTED(member))

static void
check_plan(const struct row *row, const struct plan *got)
{
	const struct plan *want = &row->after;

	FOLLOWS(stage);
	FOLLOWS(cause);
	FOLLOWS(lock);
	FOLLOWS(keeping);
	/* A row that names no ending expects one that spares nothing. */
	CHECK(row->name, fate_spares_daemons(got->ending),
	    fate_spares_daemons(EXPECTED(ending)));
	if (EXPECTED(ending) != ENDING_NONE)
		FOLLOWS(ending);
	FOLLOWS(overdue);
	FOLLOWS(replaced_hung);
	FOLLOWS(named_awaited);
	FOLLOWS(named_survivors);
	FOLLOWS(kept);
	FOLLOWS(collected);
	FOLLOWS(returns_early);
	FOLLOWS(result);
	SAME_IF_SET(final_at);
	FOLLOWS(shut_down);
	SAME_IF_SET(started);
	SAME_IF_SET(ended);
	SAME_IF_SET(kill_at);
	SAME_IF_SET(since);
	SAME_IF_SET(due);
	SAME_IF_SET(until);
	SAME_IF_SET(wstatus);
	SAME_IF_SET(survivors);
	SAME_IF_SET(keeper_stops);
	SAME_IF_SET(replaced);
	SAME_IF_SET(ran);
	CHECK(row->name, got->front, row->before.front);
}

static void
check_actions(const struct row *row, const struct plan_actions *got)
{
	const struct plan_actions *want = &row->actions;

	SAME(todo);
	SAME(request);
	SAME_IF_SET(until);
	SAME_IF_SET(renew);
	SAME_IF_SET(wake_at);
	SAME_IF_SET(signal_at);
	if (row->stops_renewing)
		SAME(renew);
}

static void
play(const struct row *rows, size_t count)
{
	for (const struct row *row = rows; row < rows + count; row++) {
		struct plan_policy policy = row->policy;
		struct plan plan = complete(row->before, &policy);
		struct plan_event event = row->event;
		struct plan_actions actions;

		if (!policy.foreground && !policy.locked)
			policy.foreground = policy.locked = policy.losable =
			    true;
		policy.terms = terms;
		policy.stop_timeout = STOP_TIMEOUT;
		policy.shutdown_grace = SHUTDOWN_GRACE;
		plan.ran |= plan.stage == PLAN_RUNNING;
		event.lease = lease;
		event.keeper = complete(event.keeper, &policy);
		actions = plan_step(
		    &plan, &event, row->now != 0 ? row->now : MS(1000));
		check_plan(row, &plan);
		check_actions(row, &actions);
	}
}

TEST(the_keeper_takes_each_step_when_it_is_due)
{
	play(starts, COUNT(starts));
	play(ends, COUNT(ends));
	play(detached, COUNT(detached));
	play(results, COUNT(results));
	play(stops, COUNT(stops));
	play(survivors, COUNT(survivors));
	play(releases, COUNT(releases));
}

TEST(the_front_takes_over_when_that_is_due)
{
	play(watches, COUNT(watches));
	play(takeovers, COUNT(takeovers));
	play(hangs, COUNT(hangs));
}

TEST(a_new_keeper_is_not_blamed_for_its_predecessor)
{
	const struct plan_policy policy = { SCRIPT };
	const struct plan_event forked = { .kind = PLAN_ON_KEEPER_FORKED,
		.keeper.policy = &policy,
		.lease = lease };
	struct plan plan = plan_new(&policy, true);

	plan.stage = PLAN_REPLACING;
	plan.cause = PLAN_KEEPER_STOPPED;
	plan.keeper_stops = 2;
	plan_step(&plan, &forked, MS(1000));
	assert_int_equal(plan.stage, PLAN_WATCHING);
	assert_int_equal(plan.cause, PLAN_NO_CAUSE);
	assert_int_equal(plan.keeper_stops, 0);
}

TEST(a_script_that_never_got_its_token_has_not_run)
{
	const struct plan_policy policy = { SCRIPT };
	const struct plan_event cancelled = { .kind = PLAN_ON_CANCELLED,
		.lease = lease };
	struct plan plan = { .policy = &policy,
		FRONT(OFFERED),
		.cause = PLAN_KEEPER_DIED,
		.ran = true };

	plan_step(&plan, &cancelled, MS(1000));
	assert_int_equal(plan_verdict(&plan).outcome, PLAN_NOT_STARTED);
}

TEST(a_signal_goes_to_all_only_while_wait_all_waits)
{
	const struct plan_event signal = { .kind = PLAN_ON_SIGNAL,
		.lease = lease };
	const unsigned expected[][PLAN_KILLING + 1] = {
		{ [PLAN_RUNNING] = PLAN_SIGNAL_MAIN,
		    [PLAN_SYNCING] = PLAN_SIGNAL_MAIN,
		    [PLAN_DRAINING] = PLAN_SIGNAL_MAIN,
		    [PLAN_LINGERING] = PLAN_SIGNAL_MAIN,
		    [PLAN_STOPPING] = PLAN_SIGNAL_MAIN },
		{ [PLAN_RUNNING] = PLAN_SIGNAL_MAIN,
		    [PLAN_SYNCING] = PLAN_SIGNAL_ALL,
		    [PLAN_DRAINING] = PLAN_SIGNAL_ALL,
		    [PLAN_LINGERING] = PLAN_SIGNAL_MAIN,
		    [PLAN_STOPPING] = PLAN_SIGNAL_MAIN },
	};

	for (int all = 0; all < 2; all++) {
		const struct plan_policy policy = { COMMAND,
			.wait_all = all == 1 };

		for (enum plan_stage at = 0; at <= PLAN_KILLING; at++) {
			struct plan plan = complete((struct plan){ .stage = at,
							.collected = true,
							.returns_early = true },
			    &policy);

			assert_int_equal(
			    plan_step(&plan, &signal, MS(1000)).todo,
			    expected[all][at]);
		}
	}
}

#define RAN(status) .ran = true, .started = MS(100), .wstatus = (status)
#define STATUS(n) .status = (n), .run_status = (n)
#define TOLERANT .policy = { COMMAND, .tolerant = true }

static const struct {
	const char *name;
	struct plan_policy policy;
	struct plan plan;
	struct plan_verdict verdict; /* without its times */
} verdicts[] = {
	{ .name = "a success",
	    .policy = { COMMAND, .once = true },
	    .plan = { RAN(0), .returns_early = true },
	    .verdict.once = true },
	{ .name = "a failure",
	    .policy = { COMMAND, .once = true },
	    .plan = { RAN(EXITED(1)) },
	    .verdict = { STATUS(1) } },
	{ .name = "a signal",
	    .plan = { RAN(SIGUSR1) },
	    .verdict = { STATUS(128 + SIGUSR1), .signal = SIGUSR1 } },
	{ .name = "a failed start",
	    .plan.wstatus = EXITED(126),
	    .verdict = { .outcome = PLAN_NOT_STARTED,
		.status = 126,
		.run_status = -1 } },
	{ .name = "a timeout",
	    TOLERANT,
	    .plan = { RAN(SIGTERM), .cause = PLAN_TIMEOUT },
	    .verdict = { .outcome = PLAN_TIMED_OUT, STATUS(124) } },
	{ .name = "a loss after a timeout",
	    .plan = { RAN(SIGTERM), .cause = PLAN_TIMEOUT, .lock = PLAN_LOST },
	    .verdict = { .outcome = PLAN_LOST_LOCK, STATUS(76) } },
	{ .name = "a success without the lock",
	    .policy = { .once = true, .tolerant = true },
	    .plan = { RAN(0), .lock = PLAN_RESET, .returns_early = true },
	    .verdict = { .outcome = PLAN_LOST_LOCK, STATUS(76) } },
	{ .name = "a loss of a script whose status is unknown",
	    .plan = { RAN(-1), .lock = PLAN_LOST },
	    .verdict = { .outcome = PLAN_LOST_LOCK,
		.status = 76,
		.run_status = -1 } },
	{ .name = "TERM for the reset of a file lock",
	    .plan = { RAN(SIGTERM), .lock = PLAN_FILE_RESET },
	    .verdict = { .status = 143, .run_status = 76, .signal = SIGTERM } },
	{ .name = "KILL for the reset of a file lock",
	    .plan = { RAN(SIGKILL), .lock = PLAN_FILE_RESET },
	    .verdict = { .outcome = PLAN_LOST_LOCK, STATUS(76) } },
	{ .name = "a failure with a detached process",
	    .plan = { RAN(EXITED(1)), .returns_early = true },
	    .verdict = { STATUS(1) } },
	{ .name = "a reset does not change a result that is final",
	    .plan = { RAN(EXITED(3)), .lock = PLAN_RESET,
		.result = PLAN_RESULT_FINAL, .sent_at = MS(1334) },
	    .verdict = { STATUS(3) } },
	{ .name = "an unknown status stays so",
	    .plan = { RAN(-1), .returns_early = true },
	    .verdict = { STATUS(-1) } },
	{ .name = "a tolerant success", TOLERANT, .plan = { RAN(0) } },
	{ .name = "1 is tolerated",
	    .policy = { .tolerant = true, .once = true },
	    .plan = { RAN(EXITED(1)), .returns_early = true },
	    .verdict = { STATUS(1), .tolerated = true } },
	{ .name = "126 is not",
	    TOLERANT,
	    .plan = { RAN(EXITED(126)) },
	    .verdict = { STATUS(126) } },
	{ .name = "127 is not",
	    TOLERANT,
	    .plan = { RAN(EXITED(127)) },
	    .verdict = { STATUS(127) } },
	{ .name = "128 is tolerated",
	    TOLERANT,
	    .plan = { RAN(EXITED(128)) },
	    .verdict = { STATUS(128), .tolerated = true } },
	{ .name = "129 is not",
	    TOLERANT,
	    .plan = { RAN(EXITED(129)) },
	    .verdict = { STATUS(129) } },
	{ .name = "the last signal is not",
	    TOLERANT,
	    .plan = { RAN(EXITED(127 + NSIG)) },
	    .verdict = { STATUS(127 + NSIG) } },
	{ .name = "a higher status is",
	    TOLERANT,
	    .plan = { RAN(EXITED(128 + NSIG)) },
	    .verdict = { STATUS(128 + NSIG), .tolerated = true } },
	{ .name = "a shutdown is not",
	    TOLERANT,
	    .plan = { RAN(EXITED(1)), .shut_down = true },
	    .verdict = { STATUS(1) } },
	{ .name = "a dead keeper",
	    .policy = { COMMAND },
	    .plan = { RAN(SIGKILL), .cause = PLAN_KEEPER_DIED },
	    .verdict = { .outcome = PLAN_FAILED, STATUS(70) } },
	{ .name = "a dead keeper of a script",
	    .policy = { SCRIPT },
	    .plan = { RAN(-1), .cause = PLAN_KEEPER_DIED },
	    .verdict = { .outcome = PLAN_FAILED,
		.status = 70,
		.run_status = -1 } },
	{ .name = "a dead keeper after a loss",
	    .policy = { COMMAND },
	    .plan = { RAN(SIGKILL), .cause = PLAN_KEEPER_DIED,
		.lock = PLAN_LOST },
	    .verdict = { .outcome = PLAN_FAILED, STATUS(76) } },
	{ .name = "a late keeper before the start",
	    .policy = { COMMAND },
	    .plan = { .wstatus = -1, .cause = PLAN_KEEPER_STOPPED },
	    .verdict = { .outcome = PLAN_NOT_STARTED,
		.status = 69,
		.run_status = -1 } },
};

TEST(the_verdict_tells_what_has_happened)
{
	for (size_t i = 0; i < COUNT(verdicts); i++) {
		const char *name = verdicts[i].name;
		const struct plan_verdict *want = &verdicts[i].verdict;
		struct plan plan = verdicts[i].plan;
		struct plan_verdict v;

		plan.policy = &verdicts[i].policy;
		plan.ended = MS(1334);
		v = plan_verdict(&plan);
		CHECK(name, v.outcome, want->outcome);
		CHECK(name, v.status, want->status);
		CHECK(name, v.signal, want->signal);
		CHECK(name, v.run_status, want->run_status);
		CHECK(name, v.once, want->once);
		CHECK(name, v.tolerated, want->tolerated);
		CHECK(name, v.started, plan.started);
		CHECK(name, v.ran_ms, plan.ran ? 1234 : -1);
	}
}

RUN_TESTS()
