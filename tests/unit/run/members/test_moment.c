/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=supervisor sanitized limit=60 */
#include "run/members/moment.h"

#include "base/os/kernel.h"
#include "cmocka/needs.h"
#include "run/child.h"
#include "run/members/tree.h"

TEST(pids_order_the_processes_of_one_tick)
{
	static const struct {
		const char *name;
		uint64_t started;
		pid_t pid;
		bool later;
	} rows[] = {
		{ .name = "the next tick",
		    .started = 101,
		    .pid = 4999,
		    .later = true },
		{ .name = "the tick before", .started = 99, .pid = 5001 },
		{ .name = "the next pid",
		    .started = 100,
		    .pid = 5001,
		    .later = true },
		{ .name = "the newest pid", .started = 100, .pid = 5000 },
		{ .name = "a much lower pid", .started = 100, .pid = 3976 },
		{ .name = "a wrapped pid",
		    .started = 100,
		    .pid = 3975,
		    .later = true },
		{ .name = "a hidden start", .pid = 4999, .later = true },
	};
	const struct moment m = { .ticks = 100, .newest = 5000 };

	for (size_t i = 0; i < COUNT(rows); i++) {
		const struct tree_process p = { .pid = rows[i].pid,
			.started = rows[i].started };

		CHECK(rows[i].name, moment_precedes(m, &p), rows[i].later);
	}
}

TEST(pids_rise_only_within_a_short_time_and_if_both_are_known)
{
	static const struct {
		const char *name;
		struct moment from, to;
		bool rise;
	} rows[] = {
		{ "the same tick", { 100, 5000 }, { 100, 5001 }, true },
		{ "ten ticks", { 100, 5000 }, { 110, 9000 }, true },
		{ "time for a whole cycle", { 100, 5000 }, { 111, 5001 },
		    false },
		{ "a wrap", { 100, 5000 }, { 101, 400 }, false },
		{ "an emulated last pid", { 100, 5000 }, { 101, 5000 }, false },
		{ "the first is unknown", { 100, 0 }, { 101, 5000 }, false },
		{ "the second is unknown", { 100, 5000 }, { 101, 0 }, false },
	};

	for (size_t i = 0; i < COUNT(rows); i++)
		CHECK(rows[i].name, moment_pids_rise(rows[i].from, rows[i].to),
		    rows[i].rise);
}

TEST(the_later_of_two_moments_is_found_in_either_order)
{
	const struct moment ascending[] = { { 0, 0 }, { 100, 7 }, { 100, 8 },
		{ 101, 1 }, MOMENT_NEVER };

	for (size_t i = 1; i < COUNT(ascending); i++) {
		struct moment a = ascending[i - 1], b = ascending[i];
		struct moment x = moment_later(a, b), y = moment_later(b, a);

		assert_true(x.ticks == b.ticks && x.newest == b.newest);
		assert_true(y.ticks == b.ticks && y.newest == b.newest);
	}
}

TEST(a_stored_moment_lies_between_two_forks)
{
	struct moment_cell cell = { 0 };
	struct tree_process before, after;

	NEEDS_KERNEL(!kernel_is_gvisor(), "the start of a process");
	assert_true(tree_identify(child_start(NULL), &before));
	assert_true(moment_precedes(moment_load(&cell), &before));
	moment_store_now(&cell);
	assert_true(tree_identify(child_start(NULL), &after));
	assert_false(moment_precedes(moment_load(&cell), &before));
	assert_true(moment_precedes(moment_load(&cell), &after));
	assert_false(moment_precedes(MOMENT_NEVER, &after));
	child_end(before.pid);
	child_end(after.pid);
}

RUN_TESTS()
