/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=supervisor limit=60 */
/*
 * The supervisor's plan in simulated time, for every kind of job.  In plan/:
 *
 *   server, processes, world   what the plan acts on
 *   renewer, simulation        the event loops of the front and the keeper
 *   oracle                     the rules, which see only the world
 *   move, search               what can happen, and in which orders
 */

#include "cmocka/test.h"

/* Every unit test is built from a single source file. */
/* NOLINTBEGIN(bugprone-suspicious-include) */
#include "plan/move.c"
#include "plan/oracle.c"
#include "plan/processes.c"
#include "plan/renewer.c"
#include "plan/search.c"
#include "plan/server.c"
#include "plan/simulation.c"
#include "plan/world.c"
/* NOLINTEND(bugprone-suspicious-include) */

#define TTL_MS 3000
#define BEYOND_LEASE (4 * WORLD_SECOND)
#define SHORT_TIME (WORLD_SECOND / 4)

/* Stuck processes get less effort, because each costs hundreds of KILLs. */
static const struct {
	const char *name;
	struct processes_traits traits;
	int basic_depth, depth, samples;
} jobs[] = {
	{ "all die of TERM", { 0 }, 3, 3, 300 },
	{ "the worker needs KILL", { .need_kill = PROCESSES_WORKER }, 6, 3,
	    300 },
	{ "all need KILL", { .need_kill = PROCESSES_ALL }, 3, 3, 300 },
	{ "all exit with 0 on TERM", { .handle_term = PROCESSES_ALL }, 3, 2,
	    100 },
	{ "the worker is another user's", { .denied = PROCESSES_WORKER }, 6, 3,
	    300 },
	{ "the work is stuck", { .stuck = PROCESSES_WORK }, 2, 2, 100 },
	{ "one has detached", { .detached = true }, 3, 2, 200 },
	{ "one has detached, and all need KILL",
	    { .detached = true, .need_kill = PROCESSES_ALL }, 3, 2, 200 },
	{ "one has detached, and is another user's",
	    { .detached = true, .denied = PROCESSES_DETACHED }, 2, 1, 50 },
	{ "one has detached, and the worker is stuck",
	    { .detached = true, .stuck = PROCESSES_WORKER }, 2, 1, 50 },
	{ "a step outlives its timeout",
	    { .detached = true,
		.timed = true,
		.need_kill = PROCESSES_DETACHED },
	    3, 2, 200 },
};

static void
simulate(struct plan_policy policy)
{
	long played = 0;

	terms_init(&policy.terms, TTL_MS, -1, -1);
	if (policy.stop_timeout == 0)
		policy.stop_timeout = policy.terms.kill_after;
	/* The defaults have this ratio. */
	policy.shutdown_grace = policy.terms.kill_after * 3 / 5;
	for (size_t i = 0; i < COUNT(jobs); i++) {
		struct simulation s = simulation_new(&policy, &jobs[i].traits);
		long wide = search_all(&s, MOVE_COUNT, jobs[i].depth);
		long deep =
		    search_all(&s, MOVE_BASIC_COUNT, jobs[i].basic_depth);

		if (wide == -1 || deep == -1 ||
		    search_sample(&s, jobs[i].samples) == -1)
			fail_msg("in a job where %s", jobs[i].name);
		played += wide + deep;
	}
	assert_true(played > 1000);
}

static void
simulate_script(struct plan_policy policy)
{
	policy.locked = policy.losable = true;
	simulate(policy);
}

static void
simulate_command(struct plan_policy policy)
{
	policy.foreground = policy.locked = policy.losable = true;
	simulate(policy);
}

TEST(a_command_is_supervised_in_every_order_of_events)
{
	simulate_command((struct plan_policy){ .once = false });
}

TEST(so_is_one_with_a_time_limit)
{
	simulate_command((struct plan_policy){
	    .max_runtime = WORLD_SECOND / 2, .stop_timeout = BEYOND_LEASE });
	simulate_command((struct plan_policy){ .max_runtime = BEYOND_LEASE,
	    .stop_timeout = SHORT_TIME,
	    .once = true });
}

TEST(so_is_one_whose_result_is_recorded_before_the_release)
{
	simulate_command((struct plan_policy){
	    .records = true, .movable = true, .max_runtime = BEYOND_LEASE });
}

TEST(so_is_one_whose_children_are_awaited)
{
	simulate_command((struct plan_policy){ .wait_all = true });
	simulate_command((struct plan_policy){
	    .wait_all = true, .max_runtime = 2 * WORLD_SECOND });
}

TEST(so_is_one_whose_children_are_stopped)
{
	simulate_command((struct plan_policy){
	    .kill_all = true, .max_runtime = 2 * WORLD_SECOND });
}

TEST(so_is_one_with_a_file_lock_or_without_a_lock)
{
	simulate((struct plan_policy){
	    .foreground = true, .locked = true, .max_runtime = BEYOND_LEASE });
	simulate((struct plan_policy){
	    .foreground = true, .max_runtime = BEYOND_LEASE });
}

TEST(so_is_one_whose_call_is_process_1)
{
	simulate_command((struct plan_policy){ .init = true });
}

TEST(so_is_a_script)
{
	simulate_script((struct plan_policy){ .once = false });
	simulate_script((struct plan_policy){
	    .max_runtime = 2 * WORLD_SECOND, .stop_timeout = BEYOND_LEASE });
}

TEST(so_is_a_job_that_may_outlive_a_loss)
{
	simulate_script((struct plan_policy){ .warn_only = true });
	simulate_command((struct plan_policy){ .warn_only = true });
	simulate_command((struct plan_policy){
	    .warn_only = true, .max_runtime = BEYOND_LEASE });
}

/* A keeper can die after it has published a loss, and before it acts on it. */
TEST(a_replacement_repeats_the_reaction_to_a_loss)
{
	static const struct {
		enum plan_stage stage;
		enum plan_lock lock;
		unsigned signal;
		enum plan_request request;
	} rows[] = {
		{ PLAN_OFFERED, PLAN_RESET_PENDING, .request = PLAN_SETTLE },
		{ PLAN_OFFERED, PLAN_LOST, .request = PLAN_SETTLE },
		{ PLAN_RUNNING, PLAN_RESET_PENDING, .signal = PLAN_TERMINATE },
		{ PLAN_RUNNING, PLAN_LOST, .signal = PLAN_TERMINATE },
	};
	const enum plan_event_kind kinds[] = { PLAN_ON_LOSS, PLAN_ON_STARTED };
	struct plan_policy policy = {
		.stop_timeout = WORLD_SECOND, .locked = true, .losable = true
	};
	struct plan_event event = { .lease = { .term_at = 2 * WORLD_SECOND,
					.kill_at = 3 * WORLD_SECOND,
					.end = 4 * WORLD_SECOND } };

	terms_init(&policy.terms, TTL_MS, -1, -1);
	for (size_t i = 0; i < COUNT(rows); i++) {
		struct plan plan = plan_new(&policy, false);

		plan.stage = rows[i].stage;
		event.lock = rows[i].lock;
		for (size_t j = 0; j < COUNT(kinds); j++) {
			struct plan_actions actions;

			event.kind = kinds[j];
			actions = plan_step(&plan, &event, SHORT_TIME);
			assert_true(actions.todo & PLAN_MARK_LOST);
			assert_int_equal(
			    actions.todo & PLAN_TERMINATE, rows[i].signal);
			assert_int_equal(actions.request, rows[i].request);
		}
	}
}

TEST(those_tests_have_fed_every_kind_of_event)
{
	for (enum plan_event_kind kind = 0; kind < PLAN_EVENT_KINDS; kind++)
		if (!simulation_has_fed(kind))
			fail_msg("no event of kind %d was fed", kind);
}

RUN_TESTS()
