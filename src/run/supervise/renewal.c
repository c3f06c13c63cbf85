/* SPDX-License-Identifier: MIT */
#include "run/supervise/renewal.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "base/backoff.h"
#include "base/deadline.h"
#include "base/status.h"
#include "lock/lock.h"

#define BACK_OFF_LEAST (10 * DEADLINE_MS)
#define BACK_OFF_FIRST (50 * DEADLINE_MS)
#define BACK_OFF_LAST  (1000 * DEADLINE_MS)
/*
 * For a name server and TLS.  It would be as large as ours may be (ulimit -s),
 * which may be far too little.
 */
#define STACK_SIZE     1048576
/* Less than this is no time to subscribe in. */
#define LISTEN_LEAST   (50 * DEADLINE_MS)

struct renewal {
	struct lock *lock;
	struct deadline_cell *lease;
	bool patient;
	pthread_t thread;
	int stop;	  /* eventfd: the keeper wants the lock back */
	int news[2];	  /* pipe: struct news; its end is the thread's */
	bool ended;	  /* the keeper's: it has seen that */
	/* the thread's own: */
	int timer;	  /* CLOCK_BOOTTIME; -1: there is none to be had */
	int64_t due;	  /* of the next renewal */
	struct backoff backoff;
	bool failed;	  /* the last attempt */
	bool failing;	  /* and said so */
	bool stopping;	  /* it was reset, and is kept until the command ends */
	bool listening;
	int64_t listen_at; /* if not: when to try again ... */
	struct backoff listen_backoff;
};

struct news {
	enum renewal_news kind;
	struct failure failure;
};

/* One packet below PIPE_BUF is never torn; a full pipe drops it. */
static void
tell(struct renewal *r, enum renewal_news kind, const struct failure *f)
{
	struct news news;

	memset(&news, 0, sizeof(news));
	news.kind = kind;
	if (f != NULL)
		news.failure = *f;
	while (write(r->news[1], &news, sizeof(news)) == -1 && errno == EINTR)
		;
}

/* Returns whether to go on.  FINAL: the server does not keep it for us. */
static bool
tell_lost(struct renewal *r, const struct lock_outcome *out, bool final)
{
	static const enum renewal_news news[] = {
		[LOCK_LOSS_GONE] = RENEWAL_LOST,
		[LOCK_LOSS_RESET] = RENEWAL_RESET_GONE,
		[LOCK_LOSS_RELEASED] = RENEWAL_RETURNED,
	};

	if (r->patient && out->loss == LOCK_LOSS_RESET && !final) {
		if (!r->stopping)
			tell(r, RENEWAL_RESET_STOPPING, &out->failure);
		/* With --now it is gone already: the server knows. */
		r->stopping = true;
		r->due = 0;
		return true;
	}
	tell(r, news[out->loss], &out->failure);
	return false;
}

/*
 * The lease had at least (what we count) - (what clocks may differ) left
 * when the server looked: less proves that its clock was moved, or that somebody
 * shortened the lease of a Python program's lock.
 */
static void
check_clock(struct renewal *r, int64_t server_left_ms, int64_t expected)
{
	struct failure f;

	if (server_left_ms < 0 || server_left_ms >= expected / DEADLINE_MS)
		return;
	failure_set(&f, STATUS_LOST,
	    "the lease was %lld ms shorter than expected: the server's clock "
	    "jumped ahead, or another client shortened it",
	    (long long)(expected / DEADLINE_MS - server_left_ms));
	tell(r, RENEWAL_WARNING, &f);
}

/* Returns whether the lock is still ours. */
static bool
renewed(struct renewal *r, const struct lock_outcome *out, int64_t old_end,
    int64_t sent)
{
	int64_t now = deadline_now();
	struct failure f;

	if (!deadline_cell_extend(r->lease, r->lock->lease_end, now)) {
		failure_set(&f, STATUS_LOST, "renewed too late");
		tell(r, RENEWAL_LOST, &f);
		return false;
	}
	check_clock(r, out->server_left_ms, old_end - now);
	if (out->warning != NULL) {
		failure_set(&f, STATUS_UNAVAILABLE, "%s", out->warning);
		tell(r, RENEWAL_WARNING, &f);
	}
	if (out->restored)
		tell(r, RENEWAL_RESTORED, NULL);
	else if (r->failing)
		tell(r, RENEWAL_RECOVERED, NULL);
	if (r->listening && !out->subscribed) {
		r->listening = false;
		r->listen_at = 0;
	}
	r->failed = r->failing = false;
	backoff_reset(&r->backoff);
	r->due = out->unsettled ? now + LOCK_RETRY_SOON
				: sent + r->lock->want.terms.renew;
	return true;
}

/*
 * Any connection may break once, and then nobody needs to know.  If no reply
 * came until DEADLINE, or the next attempt fails as well, that is trouble.
 */
static void
failed(struct renewal *r, int64_t deadline, const struct lock_outcome *out)
{
	int64_t now = deadline_now();
	int64_t left = deadline_cell_term_at(r->lease) - now;
	int64_t delay = out->unsettled ? LOCK_RETRY_SOON
				       : backoff_next(&r->backoff);

	if (!r->failing && (r->failed || now >= deadline)) {
		tell(r, RENEWAL_FAILED, &out->failure);
		r->failing = true;
	}
	r->failed = true;
	/* The less time is left, the sooner: no wait is to cost the lock. */
	r->due = now + deadline_min(delay,
	    left / 2 > BACK_OFF_LEAST ? left / 2 : BACK_OFF_LEAST);
}

/* No request outlives the moment when the command must be stopped. */
static int64_t
request_deadline(const struct renewal *r, int64_t now)
{
	return deadline_min(now + r->lock->want.terms.io,
	    deadline_cell_term_at(r->lease));
}

static bool
renew(struct renewal *r)
{
	int64_t sent = deadline_now();
	int64_t deadline = request_deadline(r, sent);
	int64_t old_end = deadline_cell_end(r->lease);
	struct lock_outcome out;

	switch (lock_renew(r->lock, deadline, r->stopping, &out)) {
	case RESULT_OK:
		return renewed(r, &out, old_end, sent);
	case RESULT_LOST:
		return tell_lost(r, &out, r->stopping);
	case RESULT_INTERRUPTED:
		return false;
	default:
		failed(r, deadline, &out);
		return true;
	}
}

/* A subscription that nobody answers must not cost the lock. */
static int64_t
listen_deadline(const struct renewal *r)
{
	int64_t now = deadline_now(), least = now + LISTEN_LEAST;

	return deadline_min(request_deadline(r, now),
	    r->due > least ? r->due : least);
}

/*
 * Hear a reset: from the moment of the subscription, or of the renewal after
 * it.
 */
static bool
listen_to_resets(struct renewal *r)
{
	struct lock_outcome out;
	bool before = r->listening;

	switch (lock_listen(r->lock, listen_deadline(r), r->stopping, &out)) {
	case RESULT_OK:
		r->listening = true;
		backoff_reset(&r->listen_backoff);
		if (!before)
			r->due = 0;	/* a reset may have gone unheard */
		return true;
	case RESULT_LOST:
		return tell_lost(r, &out, false);
	case RESULT_INTERRUPTED:
		return false;
	default:
		/* It may never be allowed: renewing matters more. */
		r->listening = false;
		r->listen_at =
		    deadline_now() + backoff_next(&r->listen_backoff);
		return true;
	}
}

/*
 * Sleep until the next renewal, a message, or the end of a connection: then the
 * server is asked at once.
 */
static bool
rest(struct renewal *r)
{
	struct pollfd fds[LOCK_WATCH_MAX + 2];
	int64_t until, wake_at;
	int count = lock_watch(r->lock, fds, &wake_at);
	bool readable = false;

	fds[count] = (struct pollfd){ r->stop, POLLIN, 0 };
	fds[count + 1] = (struct pollfd){ r->timer, POLLIN, 0 };
	until = deadline_min(r->due, wake_at);
	if (!r->listening)
		until = deadline_min(until, r->listen_at);
	/* poll(2) by itself does not count suspend: a renewal may be overdue. */
	if (r->timer != -1)
		deadline_arm(r->timer, until);
	poll(fds, (nfds_t)count + 2, deadline_poll_ms(until, deadline_now()));
	if (fds[count].revents != 0)
		return false;
	for (int i = 0; i < count; i++)
		readable |= fds[i].revents != 0;
	if (!readable && deadline_now() < wake_at)
		return true;
	if (r->listening && !listen_to_resets(r))
		return false;
	if (!r->listening)
		r->due = 0;
	return true;
}

/* If it is time to; but a renewal that is due soon comes first. */
static bool
listen_if_due(struct renewal *r)
{
	int64_t now = deadline_now();

	if (r->listening || now < r->listen_at)
		return true;
	if (r->due - now < LISTEN_LEAST) {
		r->listen_at = r->due;
		return true;
	}
	return listen_to_resets(r);
}

static void *
renewal_thread(void *arg)
{
	struct renewal *r = arg;

	r->timer = timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC | TFD_NONBLOCK);
	for (;;) {
		if (deadline_cell_latched(r->lease))
			break;
		if (deadline_now() >= r->due && !renew(r))
			break;
		if (!listen_if_due(r))
			break;
		if (!rest(r))
			break;
	}
	if (r->timer != -1)
		close(r->timer);
	close(r->news[1]);
	return NULL;
}

static void
release(struct renewal *r)
{
	if (r->stop != -1)
		close(r->stop);
	if (r->news[0] != -1)
		close(r->news[0]);
	free(r);
}

struct renewal *
renewal_new(struct lock *lock, struct deadline_cell *lease, bool patient,
    struct failure *f)
{
	struct renewal *r = calloc(1, sizeof(*r));

	if (r == NULL)
		goto fail;
	r->news[0] = r->news[1] = -1;
	r->lock = lock;
	r->lease = lease;
	r->patient = patient;
	/* A server that is back is asked soon (rules.md: no long overlap). */
	r->backoff = backoff_start(BACK_OFF_FIRST,
	    deadline_min(BACK_OFF_LAST, lock->want.terms.renew));
	r->listen_backoff =
	    backoff_start(BACK_OFF_FIRST, lock->want.terms.renew);
	r->due = deadline_cell_renew_at(lease);
	r->stop = eventfd(0, EFD_CLOEXEC);
	if (r->stop != -1 && pipe2(r->news, O_CLOEXEC | O_NONBLOCK) == 0)
		return r;
fail:
	failure_set(f, STATUS_OS, "cannot prepare the renewal: %s",
	    strerror(errno));
	if (r != NULL)
		release(r);
	return NULL;
}

int
renewal_start(struct renewal *r, struct failure *f)
{
	pthread_attr_t attributes;
	int error;

	r->lock->interrupt_fd = r->stop;
	pthread_attr_init(&attributes);
	pthread_attr_setstacksize(&attributes, STACK_SIZE);
	error = pthread_create(&r->thread, &attributes, renewal_thread, r);
	pthread_attr_destroy(&attributes);
	if (error == 0)
		return 0;
	r->lock->interrupt_fd = -1;
	return failure_set(f, STATUS_OS, "cannot start the renewal: %s",
	    strerror(error));
}

void
renewal_once(struct renewal *r)
{
	r->failed = true;	/* no second attempt: any trouble is told */
	renew(r);
}

int
renewal_fd(const struct renewal *r)
{
	return r->ended ? -1 : r->news[0];
}

enum renewal_news
renewal_next(struct renewal *r, struct failure *f)
{
	struct news news;
	ssize_t n = read(r->news[0], &news, sizeof(news));

	r->ended = n == 0;
	if (n != sizeof(news))
		return RENEWAL_NONE;
	*f = news.failure;
	return news.kind;
}

bool
renewal_stop(struct renewal *r, int64_t deadline)
{
	const uint64_t one = 1;
	struct pollfd end = { r->news[0], 0, 0 };
	int n;

	while (write(r->stop, &one, sizeof(one)) == -1 && errno == EINTR)
		;
	do {
		n = poll(&end, 1, deadline_poll_ms(deadline, deadline_now()));
	} while (n == -1 && errno == EINTR);
	if (n <= 0)
		return false;
	pthread_join(r->thread, NULL);	/* its last act was that end */
	r->lock->interrupt_fd = -1;
	release(r);
	return true;
}
