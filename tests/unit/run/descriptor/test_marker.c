/* SPDX-License-Identifier: MIT */
/* suite: tier=ci area=supervisor limit=60 */
/* Markers on real descriptions of a file, and the witnesses that defer them. */
#include "run/descriptor/marker.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>

#include "cmocka/test.h"

#include "base/time/deadline.h"
#include "cmocka/subject.h"
#include "run/descriptor/witness.h"

#define LAST_TAG ((1U << MARKER_TAG_BITS) - 1)

static FILE *file;

static int
set_up(void **)
{
	file = tmpfile();
	return file == NULL;
}

static int
tear_down(void **)
{
	return fclose(file);
}

static int
open_file(int flags)
{
	return open(PROC_FD_PATH(fileno(file)), flags);
}

static struct marker
choose(int fd, uint32_t tag)
{
	struct marker m;

	assert_int_equal(marker_open(&m, fd, NULL), 0);
	assert_int_equal(marker_choose(&m, tag), 0);
	assert_int_equal(marker_tag(&m), tag);
	return m;
}

static struct marker
place(int fd, uint32_t tag)
{
	struct marker m = choose(fd, tag);

	assert_int_equal(marker_place(&m), 0);
	return m;
}

TEST(a_marker_lasts_until_the_last_copy_is_closed)
{
	static const int modes[] = { O_RDONLY, O_WRONLY, O_RDWR };

	for (size_t i = 0; i < 3; i++) {
		pid_t stranger = subject_start(NULL), holder;
		struct marker m = place(open_file(modes[i]), LAST_TAG);

		holder = subject_start(NULL);
		close(m.fd);
		assert_true(marker_exists(&m) && marker_is_in(&m, holder));
		assert_false(marker_is_in(&m, stranger));
		subject_end(holder);
		assert_false(marker_exists(&m));
		subject_end(stranger);
	}
}

TEST(a_later_call_finds_the_state_of_its_own_description)
{
	struct marker first = place(open_file(O_RDWR), 5), found;
	struct marker later = choose(first.fd, 6);
	struct marker unrelated = choose(open_file(O_RDWR), 5);

	assert_int_equal(marker_find(&first, &found), MARKER_STALE);
	assert_int_equal(marker_find(&later, &found), MARKER_PENDING);
	for (enum marker_state s = MARKER_HELD; s <= MARKER_LOST; s++) {
		marker_advance(&first, s);
		assert_int_equal(marker_find(&later, &found), s);
		assert_int_equal(found.offset, first.offset);
		assert_int_equal(marker_find(&unrelated, &found), MARKER_STALE);
	}
	assert_true(marker_exists(&first));
	marker_close(&first);
	assert_int_equal(first.probe, -1);
	assert_int_equal(marker_find(&later, &found), MARKER_STALE);
	assert_false(marker_exists(&found));
}

TEST(the_most_advanced_of_several_markers_is_found)
{
	for (uint32_t held = 0; held < 3; held++) {
		int fd = open_file(O_RDONLY);
		struct marker all[] = { place(fd, 1), place(fd, 0),
			place(fd, LAST_TAG) };
		struct marker later = choose(fd, 9), found;

		marker_advance(&all[held], MARKER_HELD);
		assert_int_equal(marker_find(&later, &found), MARKER_HELD);
		assert_int_equal(found.offset, all[held].offset);
	}
}

static int
lock_whole_file(short type)
{
	int fd = open_file(O_RDWR);

	assert_int_equal(
	    fcntl(fd, F_OFD_SETLK, &(struct flock){ .l_type = type }), 0);
	return fd;
}

TEST(an_fcntl_lock_is_in_the_way_and_nothing_is_left)
{
	static const short types[] = { F_RDLCK, F_WRLCK };
	struct marker m = choose(open_file(O_RDWR), 1), found;

	for (size_t i = 0; i < 2; i++) {
		int other = lock_whole_file(types[i]);

		assert_int_equal(marker_place(&m), -1);
		assert_int_equal(errno, EAGAIN);
		assert_int_equal(marker_find(&m, &found), MARKER_STALE);
		close(other);
	}
	assert_int_equal(marker_place(&m), 0);
	marker_remove(&m);
	close(lock_whole_file(F_WRLCK));
}

TEST(a_notification_wakes_the_watcher)
{
	struct marker m = place(open_file(O_RDWR), 1);
	struct pollfd watch = { .fd = marker_watch(&m), .events = POLLIN };

	assert_int_equal(poll(&watch, 1, 0), 0);
	marker_notify(&m);
	assert_int_equal(poll(&watch, 1, 0), 1);
	close(watch.fd);
}

/* A supervisor whose command has inherited a description without a marker. */
struct deferral {
	struct marker marker;
	struct witness witness;
	struct tree_process waiter, command;
	struct witness_facts facts;
};

static void
defer(struct deferral *d)
{
	static struct tree none;
	static struct lineage untagged;

	*d = (struct deferral){ .marker = choose(open_file(O_RDWR), 1),
		.facts = { .marker = &d->marker,
		    .known = &none,
		    .lineage = &untagged,
		    .until = DEADLINE_NEVER,
		    .state = MARKER_HELD,
		    .waiter = &d->waiter,
		    .command = &d->command,
		    .awaited = true } };
	assert_int_equal(flock(d->marker.fd, LOCK_EX), 0);
	assert_int_equal(witness_begin(&d->witness, d->marker.fd), 0);
	assert_true(tree_identify(subject_start(NULL), &d->command));
}

TEST(the_marker_is_deferred_while_a_command_or_its_daemon_is_seen)
{
	struct deferral d;
	pid_t daemon;

	defer(&d);
	daemon = subject_start(NULL);
	close(d.marker.fd);
	assert_true(witness_update(&d.witness, &d.facts));
	assert_int_equal(d.witness.process.process.pid, d.command.pid);
	subject_end(d.command.pid);
	d.facts.awaited = false;
	assert_true(witness_update(&d.witness, &d.facts));
	assert_int_equal(d.witness.process.process.pid, daemon);
	close(lock_whole_file(F_WRLCK));
	subject_end(daemon);
	assert_false(witness_update(&d.witness, &d.facts));
	assert_false(d.witness.deferred);
	assert_int_equal(flock(fileno(file), LOCK_EX | LOCK_NB), 0);
	close(lock_whole_file(F_WRLCK));
}

/* The supervisor's own copy stands for a process that /proc does not show. */
TEST(without_a_witness_the_marker_takes_over)
{
	struct deferral d;
	struct marker later, found;

	defer(&d);
	subject_end(d.command.pid);
	assert_true(witness_update(&d.witness, &d.facts));
	assert_false(d.witness.deferred);
	later = choose(d.marker.fd, 2);
	assert_int_equal(marker_find(&later, &found), MARKER_HELD);
	assert_true(witness_update(&d.witness, &d.facts));
	close(d.marker.fd);
	assert_false(witness_update(&d.witness, &d.facts));
}

TEST(under_an_fcntl_lock_the_whole_host_is_searched)
{
	struct deferral d;
	pid_t older;
	int other = lock_whole_file(F_WRLCK);

	defer(&d);
	older = d.command.pid;
	close(d.marker.fd);
	assert_true(tree_identify(subject_start(NULL), &d.command));
	assert_true(witness_update(&d.witness, &d.facts));
	assert_int_equal(d.witness.process.process.pid, older);
	subject_end(older);
	d.facts.until = 0; /* a search that is cut short proves nothing */
	assert_true(witness_update(&d.witness, &d.facts));
	d.facts.until = DEADLINE_NEVER;
	assert_false(witness_update(&d.witness, &d.facts));
	subject_end(d.command.pid);
	close(other);
}

static int requested_fd;

static void
request_marker(void)
{
	witness_request_marker(requested_fd, DEADLINE_NEVER);
	_exit(0);
}

TEST(a_later_call_waits_until_its_request_is_answered)
{
	struct deferral d;
	struct marker later, found;
	pid_t caller;
	int wstatus;

	defer(&d);
	d.facts.state = MARKER_LOST;
	requested_fd = d.marker.fd;
	caller = subject_start(request_marker);
	assert_true(witness_update(&d.witness, &d.facts));
	assert_int_equal(waitpid(caller, &wstatus, 0), caller);
	assert_int_equal(wstatus, 0);
	later = choose(d.marker.fd, 2);
	assert_int_equal(marker_find(&later, &found), MARKER_LOST);
	subject_end(d.command.pid);
}

TEST(a_request_that_nobody_answers_is_withdrawn)
{
	struct deferral d;

	defer(&d);
	witness_request_marker(d.marker.fd, deadline_now());
	assert_true(witness_update(&d.witness, &d.facts) && d.witness.deferred);
	subject_end(d.command.pid);
}

RUN_TESTS(.before_each = set_up, .after_each = tear_down)
