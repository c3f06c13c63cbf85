/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=operator limit=60 */
/* netflock held, renew and release, with a backend in memory. */
#include <inttypes.h>

#include "lock/backend.h"
#include "lock/operator.h"
#include "lock/token.h"
#include "options/call.h"
#include "options/form.h"
#include "snapshots.h"

struct scene {
	const char *line;
	const struct snapshot *lock;
	const char *fails; /* the name of the request that does */
	bool gone;	   /* the holder, after the inspection */
	int status;
	const char *changes; /* the requests after the inspection */
	const char *said;
};

static const struct scene *scene;
static struct text changes;

static enum result
answer(const char *request, struct failure *f)
{
	if (scene->fails != NULL && strcmp(scene->fails, request) == 0)
		return lock_fail(f, STATUS_REFUSED, "no luck");
	return RESULT_OK;
}

static enum result
inspect(struct operator *a, const char *name, int waiters,
    struct snapshot *lock, struct failure *f)
{
	assert_string_equal(name, "a");
	assert_string_equal(a->token, "t1");
	if (answer("inspect", f) != RESULT_OK)
		return RESULT_FAILED;
	snapshots_build(lock, scene->lock, (size_t)waiters);
	return RESULT_OK;
}

static enum result
extend(struct operator *a, struct operator_extension *e, struct failure *f)
{
	(void)a;
	ADD_WORD(&changes, "extend %s %s %s #%" PRId64 " %" PRId64 "%s",
	    e->name, e->token, e->id, e->fence, e->lease_ms,
	    e->once ? " once" : "");
	e->ours = !scene->gone;
	return answer("extend", f);
}

static enum result
reset(struct operator *a, struct operator_removal *r, struct failure *f)
{
	(void)a;
	assert_non_null(strchr(r->by, '@'));
	assert_false(r->now || r->dry || r->retire || r->waiters != 0);
	ADD_WORD(&changes, "%s %s %s %s", r->release ? "release" : "reset",
	    r->name, r->token, r->id);
	r->count = !scene->gone;
	return answer("reset", f);
}

static const struct lock_operator requests = {
	.inspect = inspect, .extend = extend, .reset = reset
};
static const struct lock_backend backend = {
	.name = "native", .can = ~0U, .operator = &requests
};
const struct lock_backend *const lock_backends[] = { &backend, NULL };

static void
check(const struct scene *scenes, size_t count)
{
	for (scene = scenes; scene < scenes + count; scene++) {
		int status;

		PARSE(.line = scene->line);
		status = options_form(parsed)->main(parsed);
		if (status != scene->status ||
		    differs("changes", text_string(&changes), scene->changes) ||
		    differs("said", text_string(&call_messages), scene->said))
			fail_msg("row %d, %s: status %d", (int)(scene - scenes),
			    scene->line, status);
		text_free(&changes);
	}
}

/* clang-format off */
#define ONE(...) .lock = LOCK("a", HELD(__VA_ARGS__))
#define OTHERS(...) .lock = LOCK("a", HOLDERS(HOLDER("2", .fence = 2), HOLDER("3", __VA_ARGS__)))
#define AMONG_OTHERS(...) .lock = LOCK("a", HOLDERS(HOLDER("10", .fence = 2), HOLDER("1", __VA_ARGS__), HOLDER("", .fence = 9)))
#define NOT_HELD .status = 1, .said = "a: not held by this token (released, reset, expired or never valid)"
#define NO_MORE(why) .status = 1, .said = "a: not held by this token any more: it was " why
#define FAILS(request) .fails = (request), .status = 77, .said = "a: no luck"
#define UNTOLD .status = 69, .said = "a: held by a netflock whose token is not known: it could not set the file's extended attribute"
#define EXTENDS(ms) .changes = "extend a t1 i1 #7 " ms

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
	{ .line = "renew a t1", ONE(), .gone = true, EXTENDS("30000"), NOT_HELD },
	{ .line = "renew a t1", ONE(), FAILS("extend"), EXTENDS("30000") },
	{ .line = "renew a t1", ONE(.lease_ms = ZERO), NOT_HELD },
	{ .line = "renew a t1", ONE(.state = SNAPSHOT_REVOKED), NO_MORE("reset") },
	{ .line = "renew a t1", OTHERS(), NOT_HELD },
};

static const struct scene releases[] = {
	{ .line = "release a t1", AMONG_OTHERS(.kind = SNAPSHOT_LEASE), .changes = "release a t1 i1" },
	{ .line = "release a t1", ONE(.kind = SNAPSHOT_SCRIPT), .changes = "release a t1 i1" },
	{ .line = "release a t1", ONE(.kind = SNAPSHOT_PROGRAM), .changes = "release a t1 i1" },
	{ .line = "release a t1", ONE(.kind = SNAPSHOT_COMMAND), .changes = "reset a t1 i1" },
	{ .line = "release a t1", ONE(.kind = SNAPSHOT_LEASE, .state = SNAPSHOT_REVOKED), .changes = "release a t1 i1", NO_MORE("reset") },
	{ .line = "release a t1", ONE(), .gone = true, .changes = "reset a t1 i1", NOT_HELD },
	{ .line = "release a t1", ONE(), FAILS("reset"), .changes = "reset a t1 i1" },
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
