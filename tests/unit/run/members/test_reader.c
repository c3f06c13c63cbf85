/* SPDX-License-Identifier: MIT */
/* suite: tier=ci area=supervisor limit=60 */
/* What /proc shows about real processes, their streams and their steps. */
#include "run/members/reader.h"

#include <fcntl.h>
#include <pthread.h>
#include <sys/prctl.h>

#include "support/test.h"

#include "base/os/signal_names.h"
#include "run/members/family.h"
#include "run/members/sample.h"
#include "support/subject.h"

#define BIT(name) SIGNAL_BIT(SIG##name)

static const struct reader plain = { .input = { .fd = -1,
					 .stream.kind = PROCTAB_FILE } };
static int ends[2]; /* of a pipe */

static void
handle(int number)
{
	(void)number;
}

static void
detach(void)
{
	sigset_t blocked;

	setsid();
	prctl(PR_SET_NAME, "a) b");
	(void)signal(SIGHUP, SIG_IGN);
	(void)signal(SIGUSR1, handle);
	sigemptyset(&blocked);
	sigaddset(&blocked, SIGUSR2);
	pthread_sigmask(SIG_SETMASK, &blocked, NULL);
}

TEST(the_traits_of_a_process_are_read_until_it_is_a_zombie)
{
	const uint64_t three = BIT(HUP) | BIT(USR1) | BIT(USR2);
	pid_t pid = subject_start(detach);
	struct traits t, own;

	assert_true(traits_read(pid, &t));
	assert_true(traits_read(getpid(), &own));
	assert_true(t.pid == pid && t.group == pid && t.session == pid);
	assert_int_equal(t.foreground, -1);
	assert_string_equal(t.name, "a) b");
	assert_int_equal(t.ignored & three, BIT(HUP));
	assert_int_equal(t.caught & three, BIT(USR1));
	assert_int_equal(t.blocked & three, BIT(USR2));
	assert_true(
	    t.asleep && t.forked && t.stack == own.stack && t.stack != 0);
	assert_false(
	    t.threaded || t.exiting || t.opaque || own.asleep || own.forked);
	assert_true(own.group == getpgrp() && own.session == getsid(0));
	assert_false(traits_is_exiting(pid));
	subject_kill(pid);
	assert_false(traits_read(pid, &t));
	assert_true(traits_is_exiting(pid));
	subject_end(pid);
}

static void
redirect(void)
{
	dup2(open("/dev/null", O_RDONLY), STDIN_FILENO);
	dup2(ends[1], STDOUT_FILENO);
	close(STDERR_FILENO);
}

TEST(each_kind_of_stream_is_recognized)
{
	const struct proctab *s = reader_begin();
	int file = open("/dev/zero", O_RDONLY);
	struct proctab_stream ours;
	pid_t pid;

	assert_int_equal(pipe(ends), 0);
	pid = subject_start(redirect);
	reader_add(pid);
	reader_add(pid);
	assert_int_equal(s->count, 1);
	assert_int_equal(s->processes->in.kind, PROCTAB_NULL);
	assert_int_equal(s->processes->err.kind, PROCTAB_CLOSED);
	assert_false(s->processes->examined || s->processes->traits.exiting);
	assert_true(streams_read(getpid(), ends[0], &ours));
	assert_true(proctab_is_piped(s->processes->out, ours));
	assert_true(streams_read(getpid(), file, &ours));
	assert_int_equal(ours.kind, PROCTAB_FILE);
	assert_int_not_equal(ours.id, s->processes->out.id);
	subject_end(pid);
	reader_begin();
	reader_add(pid);
	assert_int_equal(s->count, 0);
}

static int child_input; /* -1: none */

static void
replace_input(void)
{
	close(STDIN_FILENO);
	dup2(child_input, STDIN_FILENO);
}

/* The input of a child that gets FD, compared with the job's input INPUT. */
static enum traits_input
compare(int fd, int input)
{
	struct reader r = { .input = streams_of_job(input) };
	const struct proctab *s = reader_begin();
	pid_t pid;

	child_input = fd;
	pid = subject_start(replace_input);
	reader_examine(&r, pid);
	subject_end(pid);
	assert_true(s->count == 1 && s->processes->examined);
	return s->processes->job_input;
}

TEST(two_openings_of_dev_null_are_told_apart)
{
	int zero = open("/dev/zero", O_RDONLY), input;

	dup2(zero, STDIN_FILENO);
	assert_int_equal(streams_keep_input(), -1);
	dup2(open("/dev/null", O_RDONLY), STDIN_FILENO);
	input = streams_keep_input();
	assert_true(input > STDERR_FILENO);
	assert_int_equal(fcntl(input, F_GETFD), FD_CLOEXEC);
	assert_int_equal(compare(input, input), TRAITS_INHERITED);
	assert_int_equal(
	    compare(open("/dev/null", O_RDONLY), input), TRAITS_NULL_READ);
	assert_int_equal(
	    compare(open("/dev/null", O_RDWR), input), TRAITS_NULL);
	assert_int_equal(compare(input, -1), TRAITS_NULL_READ);
	assert_int_equal(compare(zero, input), TRAITS_OTHER);
	assert_int_equal(compare(-1, input), TRAITS_OTHER);
}

TEST(a_hidden_input_is_unknown_and_a_closed_one_is_another)
{
	struct proctab_process p = { .in = { PROCTAB_PIPE, 5 } };
	struct streams_reference other = { .stream = p.in };

	assert_int_equal(streams_compare(&p, other), TRAITS_INHERITED);
	other.stream = (struct proctab_stream){ .kind = PROCTAB_HIDDEN };
	assert_int_equal(streams_compare(&p, other), TRAITS_UNKNOWN);
	other.stream.kind = PROCTAB_CLOSED;
	p.in = (struct proctab_stream){ .kind = PROCTAB_NULL };
	assert_int_equal(streams_compare(&p, other), TRAITS_OTHER);
	p.in.kind = PROCTAB_HIDDEN;
	assert_int_equal(streams_compare(&p, other), TRAITS_UNKNOWN);
}

static void
redirect_errors(void)
{
	dup2(ends[1], STDERR_FILENO);
}

static bool
is_captured(pid_t child)
{
	const struct proctab *s = reader_begin();

	reader_add_family(&plain, getpid(), child);
	assert_true(proctab_find(s, child)->compared);
	assert_false(proctab_find(s, child)->filter);
	return proctab_find(s, child)->captured;
}

TEST(a_child_is_captured_while_its_parent_has_the_reading_end)
{
	void (*const bodies[])(void) = { redirect, redirect_errors };

	for (size_t i = 0; i < 2; i++) {
		pid_t pid;

		assert_int_equal(pipe(ends), 0);
		pid = subject_start(bodies[i]);
		assert_true(is_captured(pid));
		close(ends[0]);
		assert_false(is_captured(pid));
		subject_end(pid);
	}
}

static bool
has_nohup(const char *variable)
{
	const struct proctab *s = reader_begin();
	pid_t pid = fork();

	if (pid == 0) {
		(void)signal(SIGHUP, SIG_DFL);
		execle("/bin/sh", "sh", "-c", "kill -STOP $$", NULL,
		    (const char *[]){ "A=/nohup", variable, NULL });
		_exit(1);
	}
	waitpid(pid, NULL, WUNTRACED);
	reader_add(pid);
	subject_end(pid);
	assert_int_equal(s->count, 1);
	return s->processes->nohup;
}

TEST(nohup_shows_in_the_variable_that_a_shell_leaves)
{
	assert_true(has_nohup("_=/usr/bin/nohup"));
	assert_false(has_nohup("_=/usr/bin/nohup2"));
	assert_false(has_nohup("_=/nohup/env"));
	assert_false(has_nohup("B=1"));
}

/* A process is in the state "S" a moment before /proc shows its wchan. */
static pid_t
await_waiting(pid_t pid)
{
	while (proc_sleep_of(pid) != PROC_AWAITS_CHILD)
		poll(NULL, 0, 1);
	return pid;
}

static void
await_the_older_of_two(void)
{
	pid_t older;

	close(STDIN_FILENO); /* an inherited pipe could look like a pipeline */
	older = subject_fork(detach);
	subject_fork(NULL);
	waitpid(older, NULL, 0);
}

static bool
is_parent(void *parent, pid_t pid)
{
	return pid == *(pid_t *)parent;
}

TEST(a_parent_shows_its_children_and_which_of_them_it_awaits)
{
	pid_t parent = await_waiting(subject_fork(await_the_older_of_two));
	pid_t children[2];
	const struct reader r = {
		.input = plain.input, .is_holder = is_parent, .arg = &parent
	};
	const struct proctab *s = reader_begin();
	const struct proctab_process *p, *older, *younger;

	assert_int_equal(proc_children(parent, children, 2), 2);
	subject_settle(children[0]);
	reader_add_family(&r, parent, subject_settle(children[1]));
	p = proctab_find(s, parent);
	younger = proctab_find(s, children[0]);
	older = proctab_find(s, children[1]);
	assert_true(p->listed && p->holder && !p->changed && !p->bash_or_zsh);
	assert_int_equal(p->sleep, PROC_AWAITS_CHILD);
	assert_int_equal(p->child_count, 2);
	/* Only a process that may trace the parent sees its system call. */
	assert_int_equal(p->awaited,
	    proc_read(PROC_PATH("%d/syscall", parent), (char[8]){ 0 }, 8) > 0
		? children[1]
		: -1);
	assert_true(older->compared && older->nohup && older->closed_lock);
	assert_true(younger->compared && younger->listed); /* like a subshell */
	assert_true(younger->closed_lock);
	subject_end(parent);
}

static void
act_as_shell(void)
{
	(void)signal(SIGCHLD, handle);
	(void)signal(SIGTERM, SIG_DFL);
	dup2(open("/dev/zero", O_RDONLY), STDIN_FILENO);
}

static void
run_step(void)
{
	act_as_shell();
	waitpid(subject_fork(NULL), NULL, 0);
}

static void
run_step_in_background(void)
{
	(void)signal(SIGINT, SIG_IGN);
	run_step();
}

static void
run_step_as_filter(void)
{
	dup2(ends[0], STDIN_FILENO);
	waitpid(subject_fork(NULL), NULL, 0);
}

static void
write_output(void)
{
	dup2(ends[1], STDOUT_FILENO);
}

static void
write_errors(void)
{
	dup2(ends[1], STDERR_FILENO);
}

static pid_t
only_child(pid_t parent)
{
	pid_t child = 0;

	assert_int_equal(proc_children(parent, &child, 1), 1);
	return subject_settle(child);
}

static struct lineage lineage;

static struct sample *
begin_sample(pid_t pid)
{
	static struct tree_process script;
	static struct sample s;

	assert_true(tree_identify(pid, &script));
	lineage_begin(&lineage, &script);
	s = (struct sample){
		.script = &script, .lineage = &lineage, .reader = plain
	};
	return &s;
}

TEST(a_script_was_interrupted_if_its_last_step_outlives_it)
{
	pid_t script = await_waiting(subject_fork(run_step));
	pid_t step = only_child(script);
	struct sample *s = begin_sample(script);

	sample_take(s);
	assert_int_equal(s->last.count, 1);
	assert_int_equal(s->last.processes[0].pid, step);
	assert_int_equal(s->last.children[0].parent, script);
	assert_true(sample_shows_interruption(s, 0));
	kill(step, SIGKILL);
	while (tree_lives(&s->last.processes[0]))
		poll(NULL, 0, 1);
	assert_false(sample_shows_interruption(s, 0));
	assert_true(sample_shows_interruption(s, BIT(TERM)));
	subject_end(script);
	sample_take(s);
	assert_int_equal(s->last.count, 1);
}

static void (*subshell)(void);

static void
run_service_and_subshell(void)
{
	act_as_shell();
	subject_fork(NULL);
	waitpid(subject_fork(subshell), NULL, 0);
}

static const struct inference_child *
sampled(const struct sample *s, pid_t pid)
{
	size_t i = 0;

	while (s->last.processes[i].pid != pid)
		assert_true(++i < s->last.count);
	return &s->last.children[i];
}

static void
check_steps(void (*body)(void), bool background)
{
	pid_t script, children[2], step, waiter;
	struct sample *s;

	subshell = body;
	script = await_waiting(subject_fork(run_service_and_subshell));
	waiter = background ? script : 0;
	assert_int_equal(proc_children(script, children, 2), 2);
	subject_settle(children[1]);
	step = only_child(await_waiting(children[0]));
	s = begin_sample(script);
	sample_take(s);
	assert_int_equal(s->last.count, 3);
	assert_false(sampled(s, children[1])->step);
	assert_true(sampled(s, children[0])->step && sampled(s, step)->step);
	assert_int_equal(sampled(s, children[0])->waiter, waiter);
	assert_int_equal(sampled(s, step)->waiter, waiter);
	assert_int_equal(sampled(s, step)->parent, children[0]);
	subject_end(script);
}

TEST(the_steps_of_a_step_are_sampled_with_their_waiter)
{
	(void)signal(SIGINT, SIG_DFL);
	check_steps(run_step, false);
	check_steps(run_step_in_background, true);
}

static void
capture_a_step(void)
{
	if (pipe(ends) == 0)
		subject_fork(write_output);
}

TEST(a_captured_child_is_a_step_if_it_is_younger_than_the_lock)
{
	pid_t script = subject_start(capture_a_step);
	pid_t child = only_child(script);
	struct sample *s = begin_sample(script);

	lineage.began = (struct moment){ 0 };
	sample_take(s);
	assert_true(sampled(s, child)->step);
	lineage.began.ticks = UINT64_MAX;
	sample_take(s);
	assert_false(sampled(s, child)->step);
	subject_end(script);
}

struct orphans {
	void (*script)(void);
	void (*waiter)(void); /* these two have the script's tag */
	void (*other)(void);
	bool are_sampled; /* they are older than the last sample */
	bool interrupted;
};

static bool
shows_interruption(const struct orphans *o)
{
	pid_t script = subject_start(o->script), waiter, other;
	struct sample *s = begin_sample(script);
	pid_t keeper;
	int wstatus;

	sample_take(s);
	waiter = await_waiting(subject_fork(o->waiter));
	only_child(waiter);
	other = subject_start(o->other);
	lineage_tag(s->lineage, other);
	lineage_tag(s->lineage, waiter);
	if (o->are_sampled)
		sample_take(s);
	/* The keeper's own children are no orphans. */
	keeper = fork();
	if (keeper == 0)
		_exit(sample_shows_interruption(s, 0));
	assert_int_equal(waitpid(keeper, &wstatus, 0), keeper);
	assert_true(WIFEXITED(wstatus));
	subject_end(waiter);
	subject_end(other);
	subject_end(script);
	return WEXITSTATUS(wstatus) != 0;
}

TEST(a_new_orphan_in_the_foreground_of_a_shell_shows_an_interruption)
{
	static const struct orphans rows[] = {
		{ .script = act_as_shell,
		    .waiter = run_step,
		    .interrupted = true },
		{ .script = NULL, .waiter = run_step },
		{ .script = act_as_shell,
		    .waiter = run_step,
		    .are_sampled = true },
		{ .script = act_as_shell, .waiter = run_step_in_background },
		{ .script = act_as_shell,
		    .waiter = run_step_as_filter,
		    .interrupted = true },
		{ .script = act_as_shell,
		    .waiter = run_step_as_filter,
		    .other = write_output },
		{ .script = act_as_shell,
		    .waiter = run_step_as_filter,
		    .other = write_errors },
	};

	(void)signal(SIGINT, SIG_DFL);
	(void)signal(SIGCHLD, SIG_DFL);
	assert_int_equal(pipe(ends), 0);
	for (size_t i = 0; i < COUNT(rows); i++)
		if (shows_interruption(&rows[i]) != rows[i].interrupted)
			fail_msg("row %zu", i);
}

RUN_TESTS()
