/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=supervisor limit=60 */
/*
 * What the keeper has read and judged, and what it does with the verdicts.  The
 * test stands in for run/verdict, except for the tree.
 */
#include "run/supervise/census.h"

#include <stdio.h>

#include "run/child.h"
#include "run/supervise/loop.h"
#include "run/workload/clients.h"
#include "run/workload/workload.h"
#include "support/clock.h"

#define NOW MS(100000)
#define STEP 12
#define PARENT 11

static struct proctab snapshot;
static struct tree tree;
static struct fixture {
	struct census census;
	struct loop loop;
	struct plan_policy policy;
	struct page page;
	struct workload work;
	/* What the stand-ins answer: */
	enum verdict_need need;
	bool left_session, disturbed;
	/* What they were asked: */
	pid_t added, examined, family, tagged[2];
	bool complete;
} t;

struct proctab *
reader_begin(void)
{
	snapshot.count = 0;
	return &snapshot;
}

bool
reader_has_room(void)
{
	return snapshot.count < 2;
}

/* The main process is ssh, and all others are docker. */
static void
add(pid_t pid, const char *name)
{
	struct traits *traits = &snapshot.processes[snapshot.count++].traits;

	traits->pid = pid;
	snprintf(traits->name, sizeof(traits->name), "%s", name);
}

void
reader_add(pid_t pid)
{
	add(t.added = pid, "ssh");
}

void
reader_examine(const struct reader *r, pid_t pid)
{
	(void)r;
	add(t.examined = pid, "docker");
}

void
reader_add_family(const struct reader *r, pid_t parent, pid_t child)
{
	(void)r;
	assert_int_equal(child, STEP);
	t.family = parent;
}

bool
job_notes_begin(struct job_notes *n, const struct proctab *s)
{
	n->main = s->job.main;
	return !t.disturbed;
}

bool
job_notes_confirm(struct job_notes *n, const struct proctab *s, bool complete)
{
	t.complete = complete;
	return job_notes_begin(n, s);
}

bool
job_notes_has_left_session(
    const struct job_notes *n, const struct tree_process *p)
{
	(void)n;
	(void)p;
	return t.left_session;
}

enum verdict_need
verdict_needs(
    const struct job_notes *n, struct tree *in, const struct tree_process *p)
{
	(void)n;
	(void)in;
	(void)p;
	return t.need;
}

void
verdict_judge(struct job_notes *n, struct tree *in, const struct proctab *s)
{
	(void)n;
	(void)in;
	(void)s;
}

void
lineage_tag_if_free(const struct lineage *l, pid_t pid)
{
	(void)l;
	t.tagged[pid == PARENT] = pid;
}

int
workload_main_status(struct workload *w)
{
	return w->wstatus;
}

static const struct workload_kind command = { .adopted = true }, script;

/* The test itself is the main process.  TERM is due in 1 ns. */
static void
begin(const struct workload_kind *kind)
{
	t = (struct fixture){ .need = VERDICT_PROCESS,
		.page.front = getpid(),
		.page.lease.end = NOW + 1,
		.work = { .kind = kind,
		    .pid = getpid(),
		    .session = 5,
		    .wstatus = EXITED(3),
		    .input = -1 },
		.loop = { .job = { .page = &t.page, .work = &t.work },
		    .plan = plan_new(&t.policy, false) } };
	clock_now = NOW;
	assert_true(tree_identify(getpid(), &t.work.observer.process));
	census_begin(&t.census, &t.loop);
}

static const struct proctab_job *
sample(void)
{
	census_sample(&t.census);
	return &snapshot.job;
}

TEST(a_job_begins_with_what_the_keeper_has_inherited)
{
	const struct job_notes *n = &t.census.notes;

	signal(SIGHUP, SIG_IGN);
	begin(&command);
	assert_true(n->main_is_nohup && n->job.running && !n->job.unwatched &&
		    !n->job.descriptor);
	assert_true(n->keeper == getpid() && n->job.wstatus == -1);
	signal(SIGHUP, SIG_DFL);
	begin(&script);
	t.work.holders = (struct holders *)&t;
	t.work.lineage.began.ticks = 7;
	census_begin(&t.census, &t.loop);
	assert_true(!n->main_is_nohup && n->job.unwatched &&
		    n->job.descriptor && n->locked.ticks == 7);
}

TEST(a_sample_has_the_state_of_the_main_process)
{
	const struct proctab_job *job;

	begin(&command);
	job = sample();
	assert_true(
	    job->main == getpid() && t.added == getpid() && job->now == NOW);
	assert_true(job->state == TREE_SEEN && job->wstatus == -1);
	assert_true(job->session == 5 && job->group == getpgrp());
	t.work.ended = true;
	assert_true(sample()->state == TREE_GONE && job->wstatus == EXITED(3) &&
		    !job->late);
	t.census.notes.job = (struct triage_job){ .running = false };
	t.added = 0;
	assert_true(sample()->wstatus == -1 && t.added == 0);

	begin(&script);
	t.work.ended = true; /* only its descriptor is closed */
	assert_true(sample()->state == TREE_SEEN && job->group == 0);
	assert_int_equal(job->session, t.work.observer.process.session);
	t.work.observer.process.pid = 0;
	assert_int_equal(sample()->state, TREE_SEEN);
	t.work.observer.process.pid = NOBODY;
	t.work.holders = (struct holders *)&t;
	assert_true(sample()->state == TREE_GONE && job->wstatus == EXITED(3) &&
		    !job->late);
	t.work.ended = false;
	assert_true(sample()->late);
}

TEST(a_sample_has_the_signals_and_the_phase)
{
	const struct triage_phase *phase = &snapshot.job.phase;
	struct plan *plan = &t.loop.plan;

	begin(&command);
	t.page.received = SIGNAL_BIT(SIGINT) | SIGNAL_BIT(SIGTERM);
	t.page.forwarded = SIGNAL_BIT(SIGTERM);
	t.page.sentry.received = SIGNAL_BIT(SIGHUP);
	t.page.signalled = 7;
	plan->since = 8;
	plan->stage = PLAN_STOPPING;
	assert_int_equal(
	    sample()->to_group, SIGNAL_BIT(SIGINT) | SIGNAL_BIT(SIGHUP));
	assert_int_equal(snapshot.job.received, t.page.received);
	assert_true(snapshot.job.signalled == 7 && snapshot.job.stopped == 0 &&
		    !phase->waiting);
	t.work.stopping = t.work.sparing = true;
	assert_true(sample()->stopped == 8 && phase->sparing &&
		    !phase->killing && !phase->lingering);
	plan->stage = PLAN_DRAINING;
	t.work.killing = true;
	assert_true(sample()->stopped == 0 && phase->waiting &&
		    phase->killing && !phase->lingering);
	for (int i = 0; i < 3; i++) {
		plan->ended_normally = i == 0;
		plan->cause = i == 1 ? PLAN_INTERRUPTED : PLAN_NO_CAUSE;
		t.work.abandoned = t.work.lingering = i == 2;
		assert_false(sample()->phase.waiting);
		assert_true(phase->ended_normally == (i == 0) &&
			    phase->lingering == (i == 2));
	}
}

static size_t
judge(struct tree_process step, size_t count)
{
	step.pid = STEP;
	step.parent = PARENT;
	for (tree.count = 1; tree.count <= count; tree.count++)
		tree.known[tree.count] = step;
	return t.work.judge(t.work.judge_arg, &tree, 1);
}

TEST(reading_processes_does_not_delay_a_stop)
{
	static const struct {
		const char *name;
		int64_t kill_at; /* 0: no stop is due */
		bool stopping, sparing, left_session, judged, term_due,
		    warn_only, read;
	} rows[] = {
		{ .name = "a running job", .read = true },
		{ .name = "plain work before a stop", .kill_at = NOW + 1 },
		{ .name = "what could be spared",
		    .kill_at = NOW + 1,
		    .left_session = true,
		    .read = true },
		{ .name = "that when KILL is due",
		    .kill_at = NOW,
		    .left_session = true },
		{ .name = "during a stop",
		    .kill_at = NOW,
		    .stopping = true,
		    .read = true },
		{ .name = "the end of the lease", .term_due = true },
		{ .name = "that with --on-lost warn",
		    .term_due = true,
		    .warn_only = true,
		    .read = true },
		{ .name = "a new process of an interrupted job",
		    .term_due = true,
		    .sparing = true,
		    .read = true },
		{ .name = "an older one",
		    .term_due = true,
		    .sparing = true,
		    .judged = true },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		begin(&command);
		if (rows[i].kill_at != 0)
			t.loop.plan.kill_at = rows[i].kill_at;
		t.work.stopping = rows[i].stopping;
		t.work.sparing = rows[i].sparing;
		t.left_session = rows[i].left_session;
		t.page.lease.end -= rows[i].term_due;
		t.policy.warn_only = rows[i].warn_only;
		CHECK(rows[i].name,
		    judge((struct tree_process){ .judged = rows[i].judged }, 1),
		    2);
		CHECK(rows[i].name, t.examined, rows[i].read ? STEP : 0);
		CHECK(rows[i].name, t.family, 0);
	}
}

TEST(a_large_job_takes_several_snapshots)
{
	begin(&command);
	t.need = VERDICT_FAMILY;
	t.loop.plan.ended_normally = true;
	clock_now--;
	assert_int_equal(judge((struct tree_process){ 0 }, 5), 3);
	assert_int_equal(snapshot.job.now, NOW - 1);
	assert_true(snapshot.first == 1 && t.family == PARENT &&
		    t.census.reader.finds_leaders);
}

TEST(work_that_could_be_lost_from_sight_is_tagged)
{
	static const struct {
		const char *name;
		struct triage_process notes;
		bool has_workers, incomplete, step, parent;
	} rows[] = {
		{ .name = "a plain step" },
		{ .name = "a returns_early worker",
		    .notes = { .worker = true, .left_session = true },
		    .parent = true },
		{ .name = "a job with workers",
		    .has_workers = true,
		    .step = true },
		{ .name = "an incomplete walk",
		    .incomplete = true,
		    .step = true },
		{ .name = "a daemon",
		    .notes.verdict = TRIAGE_DAEMON,
		    .incomplete = true },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		begin(&script);
		t.census.notes.has_workers = rows[i].has_workers;
		t.work.incomplete = rows[i].incomplete;
		judge((struct tree_process){ .notes = rows[i].notes }, 1);
		CHECK(rows[i].name, t.tagged[0], rows[i].step ? STEP : 0);
		CHECK(rows[i].name, t.tagged[1], rows[i].parent ? PARENT : 0);
		census_confirm(&t.census);
		CHECK(rows[i].name, t.complete, !rows[i].incomplete);
	}
}

TEST(a_client_is_forgotten_only_by_an_undisturbed_survey)
{
	const unsigned ssh = clients_named("ssh"),
		       both = ssh | clients_named("docker");

	begin(&command);
	sample();
	judge((struct tree_process){ .notes = { .seen = true,
					 .verdict = TRIAGE_DOUBTFUL } },
	    1);
	judge((struct tree_process){ .notes.seen = false }, 1);
	assert_int_equal(t.page.clients, 0);
	judge((struct tree_process){ .notes.seen = true }, 1);
	assert_int_equal(t.page.clients, both);
	sample();
	t.disturbed = true;
	census_confirm(&t.census);
	assert_int_equal(t.page.clients, both);
	t.disturbed = false;
	census_confirm(&t.census);
	assert_int_equal(t.page.clients, ssh);
	t.census.notes.job.running = false;
	judge((struct tree_process){ .notes.seen = true }, 1);
	assert_int_equal(t.page.clients, ssh);
	t.census.notes.job.running = true;
	t.census.clients = 0;
	judge((struct tree_process){ .notes.seen = true }, 1);
	assert_int_equal(t.page.clients, both);
}

TEST(the_tasks_of_workers_count_from_3_s_before_the_last_survey)
{
	for (int i = 0; i < 3; i++) {
		begin(&script);
		t.census.notes.surveyed = NOW;
		t.census.notes.job.running = i == 1;
		t.census.notes.has_workers = i != 2;
		sample();
		assert_int_equal(t.work.lineage.daemons,
		    i == 0 ? moment_at(NOW - MS(3000), 0).ticks : 0);
	}
}

TEST(a_command_is_identified_once_and_only_while_it_runs)
{
	begin(&command);
	t.work.ended = true; /* its pid may be another's */
	assert_int_equal(sample()->main, 0);
	t.work.ended = false;
	assert_int_equal(sample()->main, getpid());
	t.work.pid = NOBODY;
	assert_int_equal(sample()->main, getpid());
	/* Without a session from the start, that of /proc counts. */
	t.work.session = -1;
	t.census.main.session = 9;
	assert_int_equal(sample()->session, 9);
	t.census.main.session = 0;
	assert_int_equal(sample()->session, -1);
	t.census.notes.job.running = false;
	assert_int_equal(sample()->state, TREE_GONE);
}

RUN_TESTS()
