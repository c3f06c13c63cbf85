/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=supervisor sanitized limit=60 */
/* What surveys note about a job, and when a process counts as born. */
#include "run/members/job_notes.h"

#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "support/test.h"

#include "base/time/deadline.h"
#include "run/members/interrupt.h"

#define SECOND (1000 * DEADLINE_MS)
#define NOW (100 * SECOND)
#define MAIN 100
#define SESSION 50
#define TERM SIGNAL_BIT(SIGTERM)

static struct job_notes notes;
static struct proctab snapshot;
static struct proctab_job *const job = &snapshot.job;
static struct proctab_process *const main_process = snapshot.processes;

static int
set_up(void **state)
{
	(void)state;
	notes = (struct job_notes){ .job = { .running = true, .wstatus = -1 } };
	*job = (struct proctab_job){ .now = NOW,
		.main = MAIN,
		.session = SESSION,
		.state = TREE_SEEN,
		.wstatus = -1 };
	*main_process = (struct proctab_process){ .traits.pid = MAIN };
	snapshot.count = 1;
	return 0;
}

static uint64_t
ticks(int64_t ms)
{
	return (uint64_t)(ms * sysconf(_SC_CLK_TCK) / 1000);
}

#define PROCESS(...) (&(struct tree_process){ __VA_ARGS__ })

TEST(pids_order_the_processes_of_one_tick)
{
	const struct moment m = moment_at(NOW, 5000);

	assert_int_equal(m.ticks, ticks(100000));
	assert_true(
	    moment_precedes(m, PROCESS(.pid = 4999, .started = m.ticks + 1)));
	assert_false(
	    moment_precedes(m, PROCESS(.pid = 5001, .started = m.ticks - 1)));
	assert_true(
	    moment_precedes(m, PROCESS(.pid = 5001, .started = m.ticks)));
	assert_false(
	    moment_precedes(m, PROCESS(.pid = 5000, .started = m.ticks)));
	/* The pids have wrapped around if the distance is more than 1024. */
	assert_false(
	    moment_precedes(m, PROCESS(.pid = 3976, .started = m.ticks)));
	assert_true(
	    moment_precedes(m, PROCESS(.pid = 3975, .started = m.ticks)));
	assert_true(moment_precedes(m, PROCESS(.pid = 1, .started = 0)));
}

TEST(a_ring_keeps_the_last_distinct_values)
{
	struct job_notes_ring *ring = &notes.stacks;

	for (int64_t value = 0; value <= JOB_NOTES_RING; value++) {
		job_notes_ring_add(ring, value);
		job_notes_ring_add(ring, value);
		assert_false(job_notes_ring_has(ring, 0));
	}
	assert_true(job_notes_ring_has(ring, 1));
	job_notes_ring_add(ring, -1);
	assert_false(job_notes_ring_has(ring, 1));
	assert_true(job_notes_ring_has(ring, 2));
	assert_true(job_notes_ring_has(ring, JOB_NOTES_RING));
	assert_true(job_notes_ring_has(ring, -1));
	assert_false(job_notes_ring_has(ring, JOB_NOTES_RING + 1));
}

TEST(the_main_process_is_noted_while_it_runs)
{
	*main_process = (struct proctab_process){ .traits = { .pid = MAIN,
						      .group = 7,
						      .caught = 1,
						      .ignored = 2,
						      .blocked = 4,
						      .stack = 99,
						      .name = "timeout" },
		.nohup = true,
		.out.id = 8 };
	notes.job.unwatched = job->phase.killing = true;
	job_notes_update(&notes, &snapshot);
	*main_process = (struct proctab_process){ .traits.pid = MAIN };
	job->state = TREE_GONE;
	job_notes_update(&notes, &snapshot);
	assert_int_equal(notes.job.handled, 3);
	assert_int_equal(notes.group, 7);
	assert_int_equal(notes.output, 8);
	assert_true(notes.knows_handled && notes.job.phase.killing);
	assert_true(notes.main_is_nohup && notes.main_is_timeout);
	assert_true(job_notes_ring_has(&notes.stacks, 99));
}

TEST(the_first_known_status_stays)
{
	job->wstatus = SIGINT;
	job_notes_update(&notes, &snapshot);
	assert_int_equal(notes.job.wstatus, -1);
	job->state = TREE_GONE;
	job->wstatus = SIGTERM;
	job_notes_update(&notes, &snapshot);
	job->wstatus = -1;
	job->now += SECOND;
	job_notes_update(&notes, &snapshot);
	assert_int_equal(notes.job.wstatus, SIGTERM);
	assert_int_equal(notes.end.ticks, ticks(100000) + 1);
	job->state = TREE_UNSURE;
	job_notes_update(&notes, &snapshot);
	assert_false(notes.job.running || notes.job.unknown);
}

TEST(a_signal_counts_unless_the_job_would_have_died_of_it)
{
	static const struct {
		const char *name;
		struct traits main;
		enum tree_state state;
		int64_t signalled, stopped, expected;
	} rows[] = {
		{ .name = "handled",
		    .main.caught = TERM,
		    .state = TREE_SEEN,
		    .signalled = 5,
		    .stopped = 3,
		    .expected = 5 },
		{ .name = "blocked",
		    .main.blocked = TERM,
		    .state = TREE_SEEN,
		    .signalled = 5,
		    .expected = 5 },
		{ .name = "hidden handlers",
		    .main.opaque = true,
		    .state = TREE_SEEN,
		    .signalled = 5,
		    .expected = 5 },
		{ .name = "fatal, but the job runs",
		    .state = TREE_SEEN,
		    .signalled = 5,
		    .expected = 0 },
		{ .name = "fatal, and the job has ended",
		    .state = TREE_GONE,
		    .signalled = 5,
		    .expected = 5 },
		{ .name = "sent by netflock",
		    .main.caught = TERM,
		    .state = TREE_SEEN,
		    .stopped = 3,
		    .expected = 3 },
		{ .name = "sent after the end",
		    .state = TREE_GONE,
		    .stopped = 3,
		    .expected = 0 },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		set_up(state);
		main_process->traits = rows[i].main;
		main_process->traits.pid = MAIN;
		job_notes_update(&notes, &snapshot);
		job->received = TERM;
		job->state = rows[i].state;
		job->signalled = rows[i].signalled;
		job->stopped = rows[i].stopped;
		job_notes_update(&notes, &snapshot);
		job->stopped *= 2; /* only the first one counts */
		job_notes_update(&notes, &snapshot);
		if (notes.signalled != rows[i].expected)
			fail_msg("%s: %d", rows[i].name, (int)notes.signalled);
	}
}

TEST(without_a_sentry_the_status_stands_for_the_signals)
{
	job->group = 7;
	job->to_group = TERM;
	job_notes_update(&notes, &snapshot);
	assert_int_equal(notes.group, 7);
	assert_int_equal(notes.job.group_signals, TERM);
	notes.job.unwatched = true;
	job_notes_update(&notes, &snapshot);
	assert_int_equal(notes.job.group_signals, INTERRUPT_SIGNALS);
	notes.job.wstatus = SIGHUP;
	job_notes_update(&notes, &snapshot);
	assert_int_equal(notes.job.group_signals, SIGNAL_BIT(SIGHUP));
	notes.job.wstatus = 1 << 8;
	job_notes_update(&notes, &snapshot);
	assert_int_equal(notes.job.group_signals, INTERRUPT_SIGNALS);
}

TEST(a_survey_starts_afresh_and_counts_when_confirmed)
{
	notes.step_traps = notes.lacks_stack = true;
	notes.nohup.ticks = 1;
	job_notes_ring_add(&notes.sessions, 7);
	assert_true(job_notes_begin(&notes, &snapshot));
	assert_false(notes.step_traps || notes.lacks_stack);
	assert_false(job_notes_ring_has(&notes.sessions, 7));
	assert_int_equal(notes.nohup.ticks, 0);
	notes.step_traps = true;
	job->now += SECOND;
	assert_true(job_notes_confirm(&notes, &snapshot, false));
	assert_true(notes.job.step_traps);
	assert_int_equal(notes.surveyed, NOW);
	assert_int_equal(notes.complete, 0);
	assert_true(job_notes_confirm(&notes, &snapshot, true));
	assert_int_equal(notes.complete, NOW);
}

TEST(the_survey_of_a_disturbed_job_does_not_count)
{
	static const struct proctab_job disturbed[] = {
		{ .state = TREE_GONE },
		{ .state = TREE_UNSURE },
		{ .state = TREE_SEEN, .stopped = NOW },
	};

	for (size_t i = 0; i < COUNT(disturbed); i++) {
		set_up(state);
		assert_true(job_notes_begin(&notes, &snapshot));
		*job = disturbed[i];
		assert_false(job_notes_confirm(&notes, &snapshot, true));
		assert_int_equal(notes.surveyed, 0);
		set_up(state);
		*job = disturbed[i];
		assert_false(job_notes_begin(&notes, &snapshot));
	}
}

static enum triage_birth
birth_at(int64_t ms)
{
	return job_notes_birth(
	    &notes, PROCESS(.pid = 200, .started = ticks(ms)));
}

TEST(a_handler_can_run_50_ms_before_a_signal_is_noticed)
{
	assert_int_equal(birth_at(100000), TRIAGE_EARLIER);
	job->stopped = NOW;
	job_notes_update(&notes, &snapshot);
	assert_int_equal(birth_at(99940), TRIAGE_BEFORE_SIGNAL);
	assert_int_equal(birth_at(99950), TRIAGE_IN_HANDLER);
	assert_int_equal(birth_at(0), TRIAGE_BEFORE_SIGNAL); /* hidden */
}

TEST(or_50_ms_before_the_end_of_the_job)
{
	assert_true(job_notes_begin(&notes, &snapshot));
	assert_true(job_notes_confirm(&notes, &snapshot, true));
	job->now += SECOND;
	job->state = TREE_GONE;
	job->newest = 199;
	job_notes_update(&notes, &snapshot);
	assert_int_equal(birth_at(100940), TRIAGE_EARLIER);
	assert_int_equal(birth_at(100950), TRIAGE_IN_HANDLER);
	assert_int_equal(birth_at(101000), TRIAGE_AFTER_END);
	assert_int_equal(birth_at(0), TRIAGE_EARLIER);
}

TEST(an_end_that_woke_nobody_may_date_from_the_last_survey)
{
	for (int surveyed = 0; surveyed <= 1; surveyed++) {
		set_up(state);
		notes.surveyed = surveyed ? NOW - SECOND : 0;
		job->state = TREE_GONE;
		job->late = true;
		job_notes_update(&notes, &snapshot);
		assert_int_equal(birth_at(98990), TRIAGE_EARLIER);
		assert_int_equal(birth_at(99000),
		    surveyed ? TRIAGE_IN_HANDLER : TRIAGE_EARLIER);
	}
}

#define HAS_LEFT(...) \
	job_notes_has_left_session(&notes, PROCESS(.pid = 200, __VA_ARGS__))

TEST(only_a_new_session_without_a_terminal_has_left_the_job)
{
	job_notes_update(&notes, &snapshot);
	job_notes_ring_add(&notes.sessions, 150);
	job_notes_ring_add(&notes.sessions, 200);
	assert_true(HAS_LEFT(.session = 200));
	assert_true(HAS_LEFT(.session = 151));
	assert_false(HAS_LEFT(.session = 150)); /* that of a step */
	assert_false(HAS_LEFT(.session = 200, .terminal = true));
	assert_false(HAS_LEFT(.session = SESSION));
	assert_false(HAS_LEFT(.session = MAIN));
	assert_false(HAS_LEFT(.session = -1));
	notes.session = -1;
	assert_false(HAS_LEFT(.session = 200));
}

RUN_TESTS(.before_each = set_up)
