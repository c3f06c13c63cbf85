/* SPDX-License-Identifier: MIT */
/* suite: tier=ci area=supervisor limit=60 */
/* The lock of a descriptor: a real file, with a simulated server and clock. */
#include "run/fdlock.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "cmocka/test.h"

#include "base/error/failure.h"
#include "base/os/proc.h"
#include "base/text/text.h"
#include "cmocka/wait.h"
#include "lock/file/file_wait.h"
#include "run/descriptor/local.h"
#include "run/job.h"

#define FOR_EVER (-1)
#define LONGEST_PAUSE_MS 21
#define FCNTL (-1) /* in place of an operation of flock(2) */
#define LINK .how.local_first = true

enum mode { EXCLUSIVE, SHARED, SLOTS };
enum earlier { NO_CALL, HOLDS, SHARES, ACQUIRES };

struct scene {
	const char *name;
	const char *lock; /* its name, unless that is the earlier call's */
	enum mode mode;
	struct job_descriptor how;
	int64_t wait_ms; /* 0: -n */
	bool emulated;
	int other;	       /* the lock of another program; 0: none */
	int64_t other_ends_ms; /* 0: never */
	enum earlier earlier;  /* a call on the same description */
	int64_t keeper_ends_ms;
	int signal;	    /* ends the first wait */
	enum result answer; /* of the server */
	bool answered;

	enum result result;
	const char *story; /* the steps, and what is left on the file */
	int64_t took_ms;
};

static struct {
	const struct scene *scene;
	FILE *file;
	int other, keeper; /* descriptors, or -1 */
	struct text story;
} world;

static void
end(int *fd)
{
	if (*fd != -1)
		close(*fd);
	*fd = -1;
}

/* Only sleeps reach it. */
int
wait_check(struct wait *w)
{
	const struct scene *s = world.scene;

	assert_int_equal(w->count, 0);
	assert_int_in_range(elapsed_ms(), 0, 60000);
	if (s->other_ends_ms != 0 && elapsed_ms() >= s->other_ends_ms)
		end(&world.other);
	if (s->keeper_ends_ms != 0 && elapsed_ms() >= s->keeper_ends_ms)
		end(&world.keeper);
	return 0;
}

int
signals_sleep(struct signals *, int fd, int64_t until)
{
	assert_int_equal(fd, -1);
	if (world.scene->signal == 0)
		poll(NULL, 0, deadline_poll_ms(until, deadline_now()));
	return world.scene->signal;
}

int
local_wait(int fd, int operation, int64_t until, struct signals *)
{
	text_put(&world.story, "wait ");
	while (deadline_now() < until && flock(fd, operation | LOCK_NB) == -1)
		poll(NULL, 0, 100);
	return world.scene->signal;
}

bool
file_wait_is_emulated(const char *)
{
	return world.scene->emulated;
}

void
job_ping(const struct job *)
{
	text_put(&world.story, "ping ");
}

int
job_make_lock(struct job *, struct failure *)
{
	text_put(&world.story, "remake ");
	return 0;
}

void
lock_release_unused(struct lock *)
{
	text_put(&world.story, "release ");
}

static enum result
request(struct job *job, const struct job_budget *budget, struct failure *)
{
	if (budget->nonblock)
		text_put(&world.story, "try ");
	else
		text_format(&world.story, "request(%d) ", (int)budget->wait_ms);
	job->outcome = (struct lock_outcome){ 0 };
	job->outcome.answered = world.scene->answered;
	return world.scene->answer;
}

static int
open_file(void)
{
	return open(PROC_FD_PATH(fileno(world.file)), O_RDWR);
}

static void
prepare(struct job *job, struct job_spec *spec, enum mode mode, int fd)
{
	static const int limits[] = { [EXCLUSIVE] = 1, [SLOTS] = 2 };
	int64_t wait_ms = world.scene->wait_ms;

	*spec = (struct job_spec){ .descriptor = world.scene->how };
	spec->lock.name = "a";
	spec->lock.limit = limits[mode];
	*job = (struct job){ .spec = spec, .began = deadline_now() };
	job->budget.nonblock = wait_ms == 0;
	job->budget.wait_ms = wait_ms == 0 ? FOR_EVER : wait_ms;
	job->fdlock.fd = fd;
	assert_int_equal(marker_open(&job->fdlock.marker, fd, NULL), 0);
}

static void
call_earlier(enum earlier earlier, int fd)
{
	static struct job job;
	struct job_spec spec;

	prepare(&job, &spec, earlier == SHARES ? SHARED : EXCLUSIVE, fd);
	assert_int_equal(fdlock_acquire(&job, request, NULL), RESULT_OK);
	if (earlier != ACQUIRES)
		fdlock_confirm(&job.fdlock);
	world.keeper = job.fdlock.marker.probe;
	text_empty(&world.story);
}

/* Returns the descriptor of the call. */
static int
set_up(const struct scene *s)
{
	struct flock whole = { .l_type = F_WRLCK };
	int fd;

	world.scene = s;
	set_elapsed_ms(0);
	world.file = tmpfile();
	world.other = open_file();
	world.keeper = -1;
	fd = open_file();
	if (s->earlier != NO_CALL)
		call_earlier(s->earlier, fd);
	if (s->other == LOCK_EX) /* it may follow util-linux's flock -u */
		flock(fd, LOCK_UN);
	if (s->other == FCNTL)
		assert_int_equal(fcntl(world.other, F_OFD_SETLK, &whole), 0);
	else if (s->other != 0)
		assert_int_equal(flock(world.other, s->other | LOCK_NB), 0);
	return fd;
}

static void
describe(const struct job *job)
{
	struct flock whole = { .l_type = F_WRLCK };
	int fd = fileno(world.file);

	end(&world.other);
	end(&world.keeper);
	close(job->fdlock.marker.probe);
	if (flock(fd, LOCK_EX | LOCK_NB) == 0)
		text_put(&world.story, "=> free");
	else if (flock(fd, LOCK_SH | LOCK_NB) == 0)
		text_put(&world.story, "=> shared");
	else
		text_put(&world.story, "=> exclusive");
	if (fcntl(fd, F_OFD_SETLK, &whole) == -1)
		text_put(&world.story, ", marked");
	if (job->fdlock.repeated)
		text_put(&world.story, ", repeated");
	if (job->fdlock.witness.deferred)
		text_put(&world.story,
		    job->fdlock.witness.sole ? ", sole" : ", deferred");
	if (job->outcome.holder.local)
		text_put(&world.story, ", local holder");
}

static void
check(const struct scene *scenes, size_t count, enum result act(struct job *))
{
	static struct job job;
	static struct job_spec spec;

	for (const struct scene *s = scenes; s < scenes + count; s++) {
		enum result result;
		int64_t late_ms;

		prepare(&job, &spec, s->mode, set_up(s));
		if (s->lock != NULL)
			spec.lock.name = s->lock;
		result = act(&job);
		describe(&job);
		late_ms = elapsed_ms() - s->took_ms;
		if (result != s->result || job.ended_by != s->signal ||
		    strcmp(text_string(&world.story), s->story) != 0 ||
		    late_ms < 0 || late_ms > LONGEST_PAUSE_MS)
			fail_msg("%s: result %d, signal %d, %d ms late: %s",
			    s->name, result, job.ended_by, (int)late_ms,
			    text_string(&world.story));
		text_free(&world.story);
		close(job.fdlock.fd);
		assert_int_equal(fclose(world.file), 0);
	}
}

static enum result
acquire(struct job *job)
{
	enum result result = fdlock_acquire(job, request, NULL);

	if (result == RESULT_OK && !job->fdlock.repeated)
		fdlock_confirm(&job->fdlock);
	return result;
}

/* clang-format off */
#define ANSWER(what) .answer = (what), .result = (what)

static const struct scene answers[] = {
	{ .name = "exclusive", .story = "try => exclusive, marked" },
	{ .name = "shared", .mode = SHARED, .wait_ms = 7, .story = "request(7) => shared, marked" },
	{ .name = "a slot", .mode = SLOTS, .story = "try => shared, marked" },
	{ .name = "busy", ANSWER(RESULT_BUSY), .story = "try => free" },
	{ .name = "a failure", ANSWER(RESULT_FAILED), .story = "try => free" },
	{ .name = "the link", LINK, .story = "try => exclusive, marked" },
	{ .name = "the link, busy", LINK, ANSWER(RESULT_BUSY), .story = "try => free" },
	{ .name = "the link, a failure", LINK, ANSWER(RESULT_FAILED), .story = "try => exclusive" },
	{ .name = "the link, cancelled", LINK, ANSWER(RESULT_SENT_HOME), .story = "try => exclusive" },
	{ .name = "a signal before an answer", LINK, ANSWER(RESULT_INTERRUPTED), .story = "try => exclusive" },
	{ .name = "a signal in the queue", LINK, ANSWER(RESULT_INTERRUPTED), .answered = true, .story = "try => free" },
	{ .name = "FILE", LINK, .how.owned = true, .story = "try => exclusive, deferred" },
	{ .name = "FILE with -o", LINK, .how.owned = true, .how.close = true, .story = "try => exclusive, sole" },
	{ .name = "NFS", .emulated = true, .story = "try => free, marked" },
	{ .name = "the link on NFS, a failure", LINK, .emulated = true, ANSWER(RESULT_FAILED), .story = "try => free" },
	{ .name = "FILE on NFS", LINK, .how.owned = true, .emulated = true, .story = "try => free, marked" },
};

static const struct scene conflicts[] = {
	{ .name = "-n", .other = LOCK_SH, .result = RESULT_BUSY,
	    .story = "try release remake ping => free, local holder" },
	{ .name = "two readers", .mode = SHARED, .other = LOCK_SH, .story = "try => shared, marked" },
	{ .name = "waiting", .wait_ms = FOR_EVER, .other = LOCK_EX, .other_ends_ms = 9000, .took_ms = 9000,
	    .story = "request(-1) release remake ping wait request(-1) => exclusive, marked" },
	{ .name = "a signal as the file comes free", .wait_ms = 500, .other = LOCK_EX, .other_ends_ms = 100, .signal = SIGTERM,
	    .result = RESULT_INTERRUPTED, .took_ms = 100, .story = "request(500) release remake ping wait => free, local holder" },
	{ .name = "the link, -n", LINK, .other = LOCK_EX, .result = RESULT_BUSY, .story = "ping => free, local holder" },
	{ .name = "the link, -w", LINK, .wait_ms = 300, .other = LOCK_EX, .result = RESULT_BUSY, .took_ms = 300,
	    .story = "ping wait => free, local holder" },
	{ .name = "free at the last moment", LINK, .mode = SHARED, .wait_ms = 300, .other = LOCK_EX, .other_ends_ms = 300,
	    .took_ms = 300, .story = "ping wait request(300) => shared, marked" },
	{ .name = "fcntl, -n", LINK, .other = FCNTL, .result = RESULT_BUSY, .took_ms = 1000, .story = "=> free, local holder" },
	{ .name = "fcntl, -w", .wait_ms = 1500, .other = FCNTL, .result = RESULT_BUSY, .took_ms = 1500, .story = "=> free, local holder" },
	{ .name = "fcntl, briefly", .other = FCNTL, .other_ends_ms = 50, .took_ms = 50, .story = "try => exclusive, marked" },
	{ .name = "fcntl, a signal", LINK, .other = FCNTL, .signal = SIGINT, .result = RESULT_INTERRUPTED, .story = "=> free" },
};

static const struct scene conversions[] = {
	{ .name = "repeated", .earlier = HOLDS, .story = "=> exclusive, marked, repeated" },
	{ .name = "the link, repeated", LINK, .mode = SHARED, .earlier = SHARES, .story = "=> shared, marked, repeated" },
	{ .name = "repeated, but another has the file", .earlier = HOLDS, .other = LOCK_EX, .keeper_ends_ms = 1,
	    .result = RESULT_BUSY, .story = "try release remake ping => free, local holder" },
	{ .name = "to shared, but another has the file", .mode = SHARED, .earlier = HOLDS, .other = LOCK_EX, .keeper_ends_ms = 1,
	    .result = RESULT_BUSY, .story = "try release remake ping => free, local holder" },
	{ .name = "to exclusive", .earlier = SHARES, .keeper_ends_ms = 200, .took_ms = 200, .story = "try => exclusive, marked" },
	{ .name = "to exclusive beside a reader", LINK, .earlier = SHARES, .other = LOCK_SH, .keeper_ends_ms = 1,
	    .result = RESULT_BUSY, .story = "ping => free, local holder" },
	{ .name = "to shared, -n", .mode = SHARED, .earlier = HOLDS, .keeper_ends_ms = 1, .story = "request(1000) => shared, marked" },
	{ .name = "to shared, a short -w", .mode = SHARED, .wait_ms = 999, .earlier = HOLDS, .keeper_ends_ms = 1,
	    .story = "request(1000) => shared, marked" },
	{ .name = "to shared, a long -w", .mode = SHARED, .wait_ms = 1001, .earlier = HOLDS, .keeper_ends_ms = 1,
	    .story = "request(1001) => shared, marked" },
	{ .name = "to a slot", .mode = SLOTS, .earlier = SHARES, .keeper_ends_ms = 1, .story = "request(1000) => shared, marked" },
	{ .name = "the keeper hangs", .earlier = SHARES, .took_ms = 5000, .story = "try => exclusive, marked" },
	{ .name = "a concurrent call", LINK, .earlier = ACQUIRES, .result = RESULT_BUSY, .took_ms = 1000,
	    .story = "=> exclusive, marked, local holder" },
	{ .name = "another name", .how.named = true, .lock = "b", .earlier = HOLDS, .result = RESULT_FAILED,
	    .story = "=> exclusive, marked" },
	{ .name = "a renamed file", .lock = "b", .earlier = HOLDS, .story = "=> exclusive, marked, repeated" },
	{ .name = "a concurrent call dies", .earlier = ACQUIRES, .keeper_ends_ms = 300, .took_ms = 300, .story = "try => exclusive, marked" },
};

static const struct scene fallbacks[] = {
	{ .name = "free", .story = "=> exclusive" },
	{ .name = "NFS", .emulated = true, .mode = SHARED, .story = "=> shared" },
	{ .name = "busy", .other = LOCK_EX, .result = RESULT_BUSY, .story = "ping => free" },
	{ .name = "a local path", .how.local_only = true, .wait_ms = 200, .other = LOCK_EX, .result = RESULT_BUSY, .took_ms = 200,
	    .story = "wait => free" },
};

static const struct scene unlocks[] = {
	{ .name = "no lock", .story = "=> free" },
	{ .name = "held", .earlier = HOLDS, .keeper_ends_ms = 200, .took_ms = 200, .story = "=> free" },
	{ .name = "the keeper hangs", .earlier = SHARES, .took_ms = 5000, .story = "=> free" },
	{ .name = "a concurrent call", .earlier = ACQUIRES, .story = "=> free, marked" },
};
/* clang-format on */

TEST(the_answer_of_the_server_decides_what_stays_locked)
{
	check(answers, COUNT(answers), acquire);
}

TEST(another_program_is_awaited_without_the_lock_on_the_server)
{
	check(conflicts, COUNT(conflicts), acquire);
}

TEST(a_second_call_repeats_or_converts_the_lock)
{
	check(conversions, COUNT(conversions), acquire);
}

/* As after a failure between the marker and the first request. */
static enum result
fall_back(struct job *job)
{
	assert_int_equal(marker_choose(&job->fdlock.marker, 1), 0);
	assert_int_equal(marker_place(&job->fdlock.marker), 0);
	job->fdlock.emulated = world.scene->emulated;
	job->began = 0;
	return fdlock_fall_back(job, NULL);
}

TEST(without_a_server_only_the_file_is_locked)
{
	check(fallbacks, COUNT(fallbacks), fall_back);
}

static enum result
unlock(struct job *job)
{
	fdlock_unlock(&job->fdlock);
	return RESULT_OK;
}

TEST(an_unlock_waits_at_most_five_seconds_for_the_keeper)
{
	check(unlocks, COUNT(unlocks), unlock);
}

RUN_TESTS()
