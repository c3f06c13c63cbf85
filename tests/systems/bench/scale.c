/* SPDX-License-Identifier: MIT */
/* The rows "scale": thousands who wait for one lock, and many locks at a time.  They speak as netflock does. */
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>
#include "base/error/failure.h"
#include "bench.h"
#include "lock/backend.h"
#include "redis/session/session.h"
#include "redis/url/url.h"

#define TURNS 400
#define LOCKS 32
#define TIME (5000 * DEADLINE_MS)

static struct lock *
new_lock(const char *name)
{
	static struct owner owner;
	static struct url url;
	struct lock_request request = { .backend = &lock_netflock, .name = name, .prefix = "netflock", .chain = "",
		.owner = &owner, .renewed = true, .limit = 1 };
	struct session_settings settings = { .url = &url, .prefix = "netflock", .name = name, .connect_ns = TIME };
	struct failure f;
	struct lock *lock;

	if (owner.pid[0] == '\0') {
		owner_self(&owner, NULL, NULL, NULL);
		if (url_parse(unix_url, &url, &f) == -1)
			die("%s", f.text);
	}
	terms_init(&request.terms, 30000, -1, -1);
	if ((lock = lock_new(&request, &settings, &f)) == NULL)
		die("%s", f.text);
	return lock;
}

#define CALL(what) (&(struct lock_call){ .operation = (what), .deadline = deadline_now() + TIME })

/* *ASK_AGAIN: when a waiter is to send its next request. */
static enum result
perform(struct lock *lock, enum lock_operation operation, int64_t *ask_again)
{
	struct lock_outcome out;
	enum result r = lock_do(lock, CALL(operation), &out);

	if (r == RESULT_FAILED || r == RESULT_RETRY)
		die("scale: %s", out.failure.text);
	*ask_again = out.ask_again;
	return r;
}

static enum result
act(struct lock *lock, enum lock_operation operation)
{
	return perform(lock, operation, &(int64_t){ 0 });
}

/* ------------------------------------------------------------------ one lock, and a crowd */

struct crowd {
	struct lock **all;
	int64_t *ask_again; /* of each */
	int count, holder;
	int epoll;	    /* of what those who wait are told */
	int64_t look_again; /* who should ask again (rules.md: everybody asks again) */
};

static void
queue_up(struct crowd *c, int number)
{
	struct pollfd fds[LOCK_WATCH_MAX];
	struct epoll_event event = { EPOLLIN, { .u32 = (uint32_t)number } };
	int64_t wake_at;

	lock_free(c->all[number]);
	c->all[number] = new_lock("scale");
	if (perform(c->all[number], LOCK_QUEUE, &c->ask_again[number]) != RESULT_WAITING)
		die("scale: a lock that is held was given to another one");
	for (int i = lock_watch(c->all[number], fds, &wake_at); i-- > 0;)
		if (fds[i].fd != -1)
			epoll_ctl(c->epoll, EPOLL_CTL_ADD, fds[i].fd, &event);
}

/* Returns who has got the lock by that, or -1. */
static int
ask_again(struct crowd *c)
{
	int64_t now = deadline_now();

	if (now < c->look_again)
		return -1;
	for (int i = 0; i < c->count; i++)
		if (i != c->holder && c->ask_again[i] <= now &&
		    perform(c->all[i], LOCK_QUEUE, &c->ask_again[i]) != RESULT_WAITING)
			return i;
	c->look_again = now + 100 * DEADLINE_MS;
	return -1;
}

static int
next_holder(struct crowd *c)
{
	struct epoll_event event;
	int64_t limit = deadline_now() + TIME;
	int who;

	do {
		if (deadline_now() > limit)
			die("scale: no waiter was granted the released lock");
		if (epoll_wait(c->epoll, &event, 1, 100) == 1 &&
		    perform(c->all[event.data.u32], LOCK_HEAR, &c->ask_again[event.data.u32]) == RESULT_GRANTED)
			return (int)event.data.u32;
		who = ask_again(c);
	} while (who == -1);
	return who;
}

/* From a release to the confirmation of the next holder, who may start his command then; WAITING wait all the time. */
static double
hand_over(int waiting)
{
	struct crowd c = { .count = waiting + 1, .epoll = epoll_create1(EPOLL_CLOEXEC) };
	int64_t times[TURNS], begin;

	c.all = calloc((size_t)c.count, sizeof(*c.all));
	c.ask_again = calloc((size_t)c.count, sizeof(*c.ask_again));
	c.all[0] = new_lock("scale");
	if (act(c.all[0], LOCK_TRY) != RESULT_OK)
		die("scale: the lock is not free");
	for (int i = 1; i <= waiting; i++)
		queue_up(&c, i);
	for (int i = 0; i < TURNS; i++) {
		int last = c.holder;

		begin = now_ns();
		(void)act(c.all[last], LOCK_RELEASE);
		c.holder = next_holder(&c);
		if (act(c.all[c.holder], LOCK_RENEW) != RESULT_OK)
			die("scale: a grant was not confirmed");
		times[i] = now_ns() - begin;
		queue_up(&c, last);
	}
	for (int i = 0; i <= waiting; i++) {
		(void)act(c.all[i], LOCK_LEAVE);
		lock_free(c.all[i]);
	}
	free(c.all);
	free(c.ask_again);
	close(c.epoll);
	return median_us(times, TURNS);
}

/* ------------------------------------------------------------------ many locks */

/* Acquire and release lock number I until END.  Returns how often, or -1. */
static int
cycle(int i, int64_t end)
{
	char name[16];
	struct lock_outcome out;
	int done = 0;

	snprintf(name, sizeof(name), "scale%d", i);
	for (struct lock *lock = new_lock(name); now_ns() < end; done++)
		if (lock_do(lock, CALL(LOCK_TRY), &out) != RESULT_OK || lock_do(lock, CALL(LOCK_RELEASE), &out) != RESULT_OK)
			return -1;
	return done;
}

/* How often LOCKS locks are acquired and released in a second, by a process each. */
static double
throughput(int seconds)
{
	int64_t end = now_ns() + seconds * INT64_C(1000000000);
	pid_t children[LOCKS];
	int results[2], count;
	double done = 0;

	if (pipe(results) == -1)
		die("scale: no pipe");
	for (int i = 0; i < LOCKS; i++)
		if ((children[i] = fork()) == 0) {
			count = cycle(i, end);
			_exit(write(results[1], &count, sizeof(count)) == -1);
		}
	close(results[1]);
	for (int i = 0; i < LOCKS; i++) {
		if (read(results[0], &count, sizeof(count)) != sizeof(count) || count == -1)
			die("scale: a lock was not acquired or released");
		done += count;
	}
	for (int i = 0; i < LOCKS; i++)
		waitpid(children[i], NULL, 0);
	close(results[0]);
	return done / seconds;
}

void
bench_scale(int waiting, int seconds)
{
	const char *one = "hand-over without processes, 1 waiting";
	double few = hand_over(1), many;
	struct rlimit files;
	char text[64];

	result("scale", one, few, "us", NO_GOAL);
	/* Two connections for each, here and at the server. */
	if (getrlimit(RLIMIT_NOFILE, &files) == 0 && (rlim_t)waiting * 2 + 200 > files.rlim_cur)
		waiting = (int)(files.rlim_cur - 200) / 2;
	many = hand_over(waiting);
	snprintf(text, sizeof(text), "hand-over without processes, %d waiting", waiting);
	show_row(&(struct row){ .name = "scale", .what = text, .value = many, .unit = "us",
	    .against = one, .relative = many / few, .goal = 2 });
	snprintf(text, sizeof(text), "locks taken and given back, %d at a time", LOCKS);
	result("scale", text, throughput(seconds), "1/s", NO_GOAL);
}
