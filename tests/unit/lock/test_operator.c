/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=operator,connection limit=60 */
/* How an operator retries, and how a walk ends.  The backend is a script. */
#include "lock/operator.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cmocka/test.h"

#include "base/text/seen.h"
#include "cmd/call/query.h"
#include "lock/backend.h"
#include "lock/connection.h"
#include "lock/walk.h"
#include "redis/session/reply.h"
#include "redis/topology/nodes.h"
#include "redis/url/url.h"

#define HOUR_MS 3600000
#define HOUR (HOUR_MS * DEADLINE_MS)
#define STEPS_MAX 6

/* What the backend does for one request. */
struct step {
	enum result result;
	int64_t count;	    /* of a reset */
	const char *key;    /* that a page finds */
	bool ends_pass;	    /* over all nodes */
	bool ends_patience; /* the walk's time without progress is up */
	bool is_last;	    /* page of the walk */
	bool loses_node;    /* of a cluster */
};

/* What it found when that request arrived. */
struct request {
	int64_t at, deadline;
	char cursor[24];
	size_t unreachable;
};

static const struct step *script;
static struct request requests[STEPS_MAX];
static size_t asked;
static int closes;
static struct operator server;
static struct failure failure;

#define SCRIPT(...) \
	(asked = 0, script = (const struct step[STEPS_MAX]){ __VA_ARGS__ })

static const struct step *
next_step(const struct operator *a)
{
	assert_true(asked < STEPS_MAX);
	requests[asked] = (struct request){ .at = deadline_now(),
		.deadline = a->deadline,
		.unreachable = a->unreachable.count };
	return &script[asked++];
}

static enum result
inspect(struct operator *a, const char *name, int waiters,
    struct snapshot *lock, struct failure *f)
{
	(void)name, (void)waiters, (void)lock, (void)f;
	return next_step(a)->result;
}

static enum result
history(struct operator *a, const char *name, struct snapshot_runs *runs,
    struct failure *f)
{
	(void)name, (void)runs, (void)f;
	return next_step(a)->result;
}

static enum result
reset(struct operator *a, struct operator_removal *removal, struct failure *f)
{
	const struct step *step = next_step(a);

	(void)f;
	removal->count = step->count;
	return step->result;
}

static enum result
pause_job(struct operator *a, struct operator_pause *p, struct failure *f)
{
	(void)p, (void)f;
	return next_step(a)->result;
}

static enum result
roster(struct operator *a, const struct roster_request *q, struct roster *r,
    struct failure *f)
{
	(void)q, (void)r, (void)f;
	return next_step(a)->result;
}

static enum result
enlist(struct operator *a, struct roster_jobs *jobs, struct failure *f)
{
	const struct step *step = next_step(a);

	(void)jobs, (void)f;
	if (step->loses_node)
		strings_add(&a->unreachable, "n");
	return step->result;
}

static enum result
extend(struct operator *a, struct operator_extension *e, struct failure *f)
{
	(void)e, (void)f;
	return next_step(a)->result;
}

static enum result
list(struct operator *a, struct operator_walk *walk, struct failure *f)
{
	const struct step *step = next_step(a);

	(void)f;
	memcpy(requests[asked - 1].cursor, walk->cursor, sizeof(walk->cursor));
	memcpy(walk->cursor, "17", sizeof("17"));
	if (step->key != NULL)
		seen_add(walk->seen, step->key, strlen(step->key));
	walk->passes += step->ends_pass;
	if (step->ends_patience)
		walk->give_up_at = 1;
	walk->done = step->is_last;
	return step->result;
}

static void
count_close(struct operator *a)
{
	(void)a;
	closes++;
}

static const struct lock_backend scripted = {
	.operator = &(const struct lock_operator){ .close = count_close,
	    .inspect = inspect,
	    .history = history,
	    .reset = reset,
	    .pause = pause_job,
	    .roster = roster,
	    .enlist = enlist,
	    .extend = extend,
	    .list = list }
};

static const struct url url = { .unix_socket = true };

static void
open_server(int64_t connect_ms, int64_t io_ms)
{
	const struct connection connection = { .backend = &scripted,
		.url = &url,
		.prefix = "p",
		.connect_ms = connect_ms,
		.io_ms = io_ms };
	const struct query query = { .server = &connection, .signal_ms = 9 };

	operator_close(&server);
	query_open(&server, &query);
}

static int
set_up(void **state)
{
	(void)state;
	open_server(HOUR_MS, -1);
	return 0;
}

static int
tear_down(void **state)
{
	(void)state;
	operator_close(&server);
	return 0;
}

static enum result
look(void)
{
	return operator_inspect(&server, "a", 0, NULL, &failure);
}

TEST(an_operator_has_the_settings_of_its_query)
{
	assert_ptr_equal(server.url, &url);
	assert_string_equal(server.prefix, "p");
	assert_int_equal(server.signal_ms, 9);
	assert_int_equal(server.connect_ns, HOUR);
	assert_int_equal(server.io_ns, 2000 * DEADLINE_MS);
	assert_int_equal(server.interrupt_fd, -1);
	closes = 0;
	open_server(HOUR_MS, 1);
	assert_int_equal(closes, 1);
	assert_int_equal(server.io_ns, DEADLINE_MS);
}

/* The last call had PATIENCE for all its requests, from BEGAN on. */
static void
assert_patience(int64_t began, int64_t patience)
{
	assert_int_in_range(
	    server.until, began + patience, requests[0].at + patience);
	assert_int_equal(requests[asked - 1].deadline, server.until);
}

TEST(the_first_answer_adds_the_io_timeout_to_later_calls)
{
	int64_t began;

	open_server(HOUR_MS, HOUR_MS / 2);
	SCRIPT({ .result = RESULT_FAILED });
	assert_int_equal(look(), RESULT_FAILED);
	began = deadline_now();
	SCRIPT({ .result = RESULT_RETRY }, { .result = RESULT_OK });
	assert_int_equal(look(), RESULT_OK);
	assert_patience(began, HOUR);
	began = deadline_now();
	SCRIPT({ .result = RESULT_OK });
	assert_int_equal(look(), RESULT_OK);
	assert_patience(began, HOUR + HOUR / 2);
}

TEST(passing_failures_are_retried_after_growing_delays)
{
	SCRIPT({ .result = RESULT_BROKEN }, { .result = RESULT_TIMEOUT },
	    { .result = RESULT_REFUSED });
	assert_int_equal(look(), RESULT_FAILED);
	assert_int_equal(asked, 3);
	assert_true(requests[1].at - requests[0].at >= LOCK_RETRY_FIRST);
	assert_true(requests[2].at - requests[1].at >= 2 * LOCK_RETRY_FIRST);
	assert_int_equal(server.backoff.first, LOCK_RETRY_FIRST);
	assert_int_equal(server.backoff.limit, 500 * DEADLINE_MS);
}

TEST(no_retry_begins_that_would_come_too_late)
{
	open_server(LOCK_RETRY_FIRST / DEADLINE_MS, -1);
	SCRIPT({ .result = RESULT_RETRY });
	assert_int_equal(look(), RESULT_FAILED);
	assert_int_equal(asked, 1);
	SCRIPT({ .result = RESULT_INTERRUPTED });
	assert_int_equal(look(), RESULT_INTERRUPTED);
}

TEST(a_signal_ends_the_wait_for_a_retry)
{
	int ends[2];

	assert_int_equal(pipe(ends), 0);
	operator_interrupt(&server, ends[0]);
	assert_true(operator_sleep(&server, NULL, 0));
	close(ends[1]);
	SCRIPT({ .result = RESULT_RETRY });
	assert_int_equal(look(), RESULT_INTERRUPTED);
	assert_int_equal(asked, 1);
	SCRIPT({ .result = RESULT_REFUSED });
	assert_int_equal(look(), RESULT_FAILED);
	close(ends[0]);
}

TEST(every_kind_of_request_is_retried)
{
	struct operator_extension extension = { 0 };

	SCRIPT({ .result = RESULT_RETRY }, { .result = RESULT_OK },
	    { .result = RESULT_RETRY }, { .result = RESULT_REFUSED });
	assert_int_equal(
	    operator_history(&server, "a", NULL, &failure), RESULT_OK);
	assert_int_equal(
	    operator_pause(&server, NULL, &failure), RESULT_FAILED);
	asked = 0;
	assert_int_equal(
	    operator_roster(&server, NULL, NULL, &failure), RESULT_OK);
	assert_int_equal(
	    operator_extend(&server, &extension, &failure), RESULT_FAILED);
	assert_false(extension.ours);
}

TEST(a_lock_without_an_end_needs_no_extension)
{
	static const struct lock_operator none;
	const struct lock_backend endless = { .operator = &none };
	struct operator a = { .backend = &endless };
	struct operator_extension extension = { 0 };

	assert_int_equal(operator_extend(&a, &extension, &failure), RESULT_OK);
	assert_true(extension.ours);
}

static int64_t
holders_reset(void)
{
	struct operator_removal removal = { 0 };

	(void)operator_reset(&server, &removal, &failure);
	return removal.count;
}

TEST(a_reset_whose_reply_was_lost_counts_as_done)
{
	SCRIPT({ .count = 0 });
	assert_int_equal(holders_reset(), 0);
	SCRIPT({ .result = RESULT_BROKEN }, { .count = 0 });
	assert_int_equal(holders_reset(), 1);
	SCRIPT({ .result = RESULT_BROKEN }, { .count = 2 });
	assert_int_equal(holders_reset(), 2);
	SCRIPT({ .result = RESULT_BROKEN }, { .result = RESULT_FAILED });
	assert_int_equal(holders_reset(), 0);
}

TEST(a_node_is_left_out_only_after_a_call_has_given_up_on_it)
{
	SCRIPT({ .result = RESULT_BROKEN, .loses_node = true },
	    { .result = RESULT_OK, .loses_node = true });
	assert_int_equal(operator_enlist(&server, NULL, &failure), RESULT_OK);
	assert_int_equal(requests[1].unreachable, 0);
	assert_int_equal(server.unreachable.count, 0);
	SCRIPT({ .result = RESULT_FAILED, .loses_node = true },
	    { .result = RESULT_OK });
	assert_int_equal(
	    operator_enlist(&server, NULL, &failure), RESULT_FAILED);
	assert_int_equal(operator_enlist(&server, NULL, &failure), RESULT_OK);
	assert_int_equal(requests[1].unreachable, 1);
	assert_int_equal(server.unreachable.count, 1);
}

TEST(a_walk_starts_its_node_over_after_a_lost_page)
{
	struct operator_walk walk = { .cursor = "9",
		.node = 2,
		.passes = 3,
		.reshard.migrating = true,
		.give_up_at = 1,
		.done = true };

	SCRIPT({ .result = RESULT_OK }, { .result = RESULT_TIMEOUT },
	    { .result = RESULT_OK }, { .is_last = true });
	assert_int_equal(operator_list(&server, &walk, &failure), RESULT_OK);
	assert_int_equal(asked, 4);
	for (size_t i = 0; i < asked; i++)
		assert_string_equal(requests[i].cursor, i % 2 ? "17" : "0");
	assert_int_equal(walk.node, 0);
	assert_int_equal(walk.passes, 0);
	assert_false(walk.reshard.migrating);
}

/* A page is lost, the patience ends, STEP follows, and a page is lost again. */
static enum result
walk_with(struct step step)
{
	struct operator_walk walk = { .exact = true };

	SCRIPT({ .result = RESULT_BROKEN, .key = "a" },
	    { .ends_patience = true }, step, { .result = RESULT_BROKEN },
	    { .is_last = true });
	return operator_list(&server, &walk, &failure);
}

TEST(a_walk_gives_up_unless_it_makes_progress)
{
	assert_int_equal(walk_with((struct step){ .key = "a" }), RESULT_FAILED);
	assert_int_equal(asked, 4);
	assert_int_equal(walk_with((struct step){ .key = "b" }), RESULT_OK);
	assert_int_equal(
	    walk_with((struct step){ .ends_pass = true }), RESULT_OK);
	assert_int_equal(walk_with((struct step){ .result = RESULT_REFUSED }),
	    RESULT_FAILED);
	assert_int_equal(asked, 3);
}

/* Advance WALK past a page whose reply has CURSOR. */
static enum result
advance(struct operator_walk *walk, const char *cursor)
{
	struct redisReader *reader = NULL;
	char bytes[64];
	int len = snprintf(bytes, sizeof(bytes), "*2\r\n+%s\r\n*0\r\n", cursor);
	struct reply *page = reply_parse(&reader, bytes, (size_t)len);
	enum result result = walk_advance(walk, page, &failure);

	reply_free(page);
	reply_forget(&reader);
	return result;
}

TEST(a_walk_ends_with_the_last_page_of_the_last_node)
{
	struct nodes nodes = { .count = 2 };
	struct operator_walk walk = { .cursor = "0", .nodes = &nodes };

	assert_int_equal(advance(&walk, "0123456789"), RESULT_OK);
	assert_string_equal(walk.cursor, "0123456789");
	assert_int_equal(walk.node, 0);
	assert_int_equal(advance(&walk, "0"), RESULT_OK);
	assert_int_equal(walk.node, 1);
	assert_false(walk.done);
	assert_int_equal(advance(&walk, "0"), RESULT_OK);
	assert_true(walk.done);
}

TEST(a_cursor_that_is_no_number_or_stands_still_is_refused)
{
	static const char *const cursors[] = { "17", "1x", "-1" };
	struct nodes nodes = { .count = 1 };
	struct operator_walk walk = { .cursor = "17", .nodes = &nodes };

	for (size_t i = 0; i < COUNT(cursors); i++) {
		assert_int_equal(advance(&walk, cursors[i]), RESULT_FAILED);
		assert_int_equal(failure.status, STATUS_UNAVAILABLE);
		assert_string_equal(
		    failure.text, "unexpected reply from the server: 'scan'");
	}
}

TEST(a_walk_makes_at_most_eight_passes)
{
	struct nodes nodes = { .count = 1 };

	for (int moves = 7; moves <= 8; moves++) {
		struct operator_walk walk = { .nodes = &nodes,
			.reshard.epoch = moves };

		for (int pass = 1; pass < 8; pass++) {
			assert_int_equal(advance(&walk, "0"), RESULT_OK);
			assert_false(walk.done);
			assert_int_equal(walk.node, 0);
		}
		assert_int_equal(advance(&walk, "0"),
		    moves == 7 ? RESULT_OK : RESULT_FAILED);
		assert_int_equal(walk.done, moves == 7);
	}
	assert_int_equal(failure.status, STATUS_UNAVAILABLE);
	assert_non_null(strstr(failure.text, "slots keep moving"));
}

RUN_TESTS(.before_each = set_up, .after_each = tear_down)
