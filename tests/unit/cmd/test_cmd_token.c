/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=operator limit=60 */
/* netflock held, renew and release, with a backend in memory. */
#include "cmocka/backend.h"
#include "lock/token.h"
#include "options/call.h"
#include "options/form.h"

#define INSPECTION "inspect a token=t1\n"

struct scene {
	const char *line;
	const struct snapshot *lock;
	struct backend_event event;
	int status;
	const char *changes; /* the requests after the inspection */
	const char *said;
};

const struct lock_backend *const lock_backends[] = { &backend_native, NULL };

static void
check(const struct scene *scenes, size_t count)
{
	for (const struct scene *scene = scenes; scene < scenes + count;
	    scene++) {
		const char *log;
		int status;

		backend_reset();
		backend.locks[0] = scene->lock;
		backend.events[0] = scene->event;
		PARSE(.line = scene->line);
		status = options_form(parsed)->main(parsed);
		log = backend_requests();
		assert_memory_equal(log, INSPECTION, strlen(INSPECTION));
		if (status != scene->status ||
		    differs(
			"changes", log + strlen(INSPECTION), scene->changes) ||
		    differs("said", text_string(&call_messages), scene->said))
			fail_msg("row %d, %s: status %d", (int)(scene - scenes),
			    scene->line, status);
	}
}

/* clang-format off */
#define ONE(...) .lock = LOCK("a", HELD(__VA_ARGS__))
#define OTHERS(...) .lock = LOCK("a", HOLDERS(HOLDER("2", .fence = 2), HOLDER("3", __VA_ARGS__)))
#define AMONG_OTHERS(...) .lock = LOCK("a", HOLDERS(HOLDER("10", .fence = 2), HOLDER("1", __VA_ARGS__), HOLDER("", .fence = 9)))
#define NOT_HELD .status = 1, .said = "a: not held by this token (released, reset, expired or never valid)"
#define NO_MORE(why) .status = 1, .said = "a: not held by this token any more: it was " why
#define FAILS(request) .event = { (request), .fails = 77 }, .status = 77, .said = "a: no luck"
#define UNTOLD .status = 69, .said = "a: held by a netflock whose token is not known: it could not set the file's extended attribute"
#define EXTENDS(ms) .changes = "extend a id=i1 token=t1 #7 " ms "\n"
#define REMOVES(request) .changes = request " a id=i1 token=t1 signed\n"
#define GONE_AT(request) .event = { (request), .lock = LOCK("a", .exists = true) }

static const char long_id[TOKEN_ROOM + 1] = "i1";

static const struct scene questions[] = {
	{ .line = "held a t1", AMONG_OTHERS() },
	{ .line = "held a t1", ONE(.endless = true, .lease_ms = -1) },
	{ .line = "held a t1", ONE(.lease_ms = INT64_MAX) },
	{ .line = "held a t1", ONE(.lease_ms = ZERO), NOT_HELD },
	{ .line = "held a t1", .lock = LOCK("a", .waiting = 1), NOT_HELD },
	{ .line = "held a t1", OTHERS(.state = SNAPSHOT_REVOKED, .by = TEXT("ann")), NOT_HELD },
	{ .line = "held a t1", ONE(.state = SNAPSHOT_GRANTED), NOT_HELD },
	{ .line = "held a t1", ONE(.partial = true), NOT_HELD },
	{ .line = "held a t1", ONE(.id = { long_id, TOKEN_ROOM - 1 }) },
	{ .line = "held a t1", ONE(.id = { long_id, TOKEN_ROOM }), NOT_HELD },
	{ .line = "held a t1", ONE(.state = SNAPSHOT_COOLING), NO_MORE("released") },
	{ .line = "held a t1", ONE(.state = SNAPSHOT_REVOKED, .by = TEXT("ann"), .why = TEXT("late")), NO_MORE("reset by ann (late)") },
	{ .line = "held a t1", OTHERS(.anonymous = true), UNTOLD },
	{ .line = "held a t1", .lock = LOCK("a", HOLDERS(HOLDER("1", .lease_ms = ZERO), HOLDER("2", .anonymous = true))), NOT_HELD },
	{ .line = "held a t1", OTHERS(.anonymous = true, .ancestor = true), UNTOLD },
	{ .line = "NETFLOCK_CHAIN=t0,t1 held a t1", OTHERS(.anonymous = true, .ancestor = true) },
	{ .line = "NETFLOCK_CHAIN=t0,t1 held a t1", OTHERS(.anonymous = true), UNTOLD },
	{ .line = "held a t1", .lock = LOCK("a", DAMAGED), .status = 78,
	    .said = "a: key 'k' is a hash, not a lock of this version of netflock" },
	{ .line = "held a t1", FAILS("inspect") },
};

static const struct scene renewals[] = {
	{ .line = "renew a t1", AMONG_OTHERS(.ttl_ms = 45000), EXTENDS("45000") },
	{ .line = "renew -t 5s a t1", ONE(), EXTENDS("5000") },
	{ .line = "renew --add 5s a t1", ONE(), EXTENDS("25000 once") },
	{ .line = "renew --add 1ms a t1", ONE(), EXTENDS("20001 once") },
	/* A millennium below the largest number. */
	{ .line = "renew --add 5s a t1", ONE(.lease_ms = INT64_MAX), EXTENDS("9223340500854775807 once") },
	{ .line = "renew a t1", ONE(.kind = SNAPSHOT_PROGRAM, .ttl_ms = -1, .lease_ms = 32500), EXTENDS("30000") },
	{ .line = "renew a t1", ONE(.kind = SNAPSHOT_SCRIPT, .ttl_ms = 30000, .lease_ms = 55000), EXTENDS("30000") },
	{ .line = "renew a t1", ONE(.kind = SNAPSHOT_PROGRAM, .ttl_ms = -1, .lease_ms = HOUR), EXTENDS("30000"),
	    .said = "a: not extended: the lease ends in 1h, as before; give renew the same --ttl as acquire" },
	{ .line = "renew a t1", ONE(), GONE_AT("extend"), EXTENDS("30000"), NOT_HELD },
	{ .line = "renew a t1", ONE(), FAILS("extend"), EXTENDS("30000") },
	{ .line = "renew a t1", ONE(.lease_ms = ZERO), NOT_HELD },
	{ .line = "renew a t1", ONE(.state = SNAPSHOT_REVOKED), NO_MORE("reset") },
	{ .line = "renew a t1", OTHERS(), NOT_HELD },
};

static const struct scene releases[] = {
	{ .line = "release a t1", AMONG_OTHERS(.kind = SNAPSHOT_LEASE), REMOVES("release") },
	{ .line = "release a t1", ONE(.kind = SNAPSHOT_SCRIPT), REMOVES("release") },
	{ .line = "release a t1", ONE(.kind = SNAPSHOT_PROGRAM), REMOVES("release") },
	{ .line = "release a t1", ONE(.kind = SNAPSHOT_COMMAND), REMOVES("reset") },
	{ .line = "release a t1", ONE(.kind = SNAPSHOT_LEASE, .state = SNAPSHOT_REVOKED), REMOVES("release"), NO_MORE("reset") },
	{ .line = "release a t1", ONE(), GONE_AT("reset"), REMOVES("reset"), NOT_HELD },
	{ .line = "release a t1", ONE(), FAILS("reset"), REMOVES("reset") },
	{ .line = "release a t1", ONE(.state = SNAPSHOT_COOLING), NO_MORE("released") },
	{ .line = "release a t1", ONE(.state = SNAPSHOT_BROKEN), NOT_HELD },
	{ .line = "release a t1", OTHERS(), NOT_HELD },
};
/* clang-format on */

TEST(held_succeeds_only_while_the_lease_of_the_token_lasts)
{
	check(questions, COUNT(questions));
}

TEST(renew_extends_only_the_attempt_that_it_has_seen)
{
	check(renewals, COUNT(renewals));
}

TEST(release_frees_the_lock_of_a_script_and_resets_that_of_a_command)
{
	check(releases, COUNT(releases));
}

RUN_TESTS(.before_all = calls_set_up, .after_all = calls_tear_down)
