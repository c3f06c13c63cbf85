/* SPDX-License-Identifier: MIT */
#include "run/supervise/keeper.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

#include "base/duration.h"
#include "base/status.h"
#include "base/title.h"
#include "run/workload/descriptors.h"
#include "run/supervise/interrupt.h"
#include "run/job.h"
#include "run/supervise/keeper_inner.h"
#include "run/supervise/ping.h"
#include "run/supervise/renewal.h"

/*
 * When the renewal thread is made.  Most commands have ended by then; and a
 * reset right after the start is still heard within 100 ms.
 */
#define RENEWAL_START (75 * DEADLINE_MS)
/* How often we look for processes of whose end nobody tells us. */
#define ORPHANS_LOOK (20 * DEADLINE_MS)
/* The least time between two rehearsals. */
#define REHEARSALS_APART (10 * DEADLINE_MS)
/*
 * The most, since a rehearsal is also the survey of the job.  That is more
 * urgent where its orphans do not become our children.
 */
#define SURVEYS_APART (1000 * DEADLINE_MS)
#define SURVEYS_APART_UNADOPTED (200 * DEADLINE_MS)
/* Surveys take at most this fraction of a processor. */
#define SURVEY_SHARE 50

/* ------------------------------------------------------------------ */
/* While it runs. */

/*
 * If the command has stopped, or goes on, the front must do the same: a shell
 * looks at that one only.  It must not stop as soon as Ctrl-Z is typed, since
 * the command may ignore that, or tidy up first.
 */
static void
show_stops(struct keeper *k)
{
	int number = k->work->change;

	k->work->change = 0;
	if (number == 0 || k->work->ended)
		return;
	/* The kernel ignores TSTP where no shell could continue us. */
	if (number == SIGSTOP)
		number = SIGTSTP;
	atomic_store(&k->page->state, number);
	signals_tell_parent(k->page->front, number);
}

/*
 * From here on Ctrl-Z stops the front whatever the command did.  One that it has
 * not acted on yet came before: SIGCONT takes that back.  But if the command was
 * stopped, so is the front, and stays so.
 */
static void
show_end(struct keeper *k, bool stopped)
{
	if (!stopped)
		signals_tell_parent(k->page->front, SIGCONT);
	atomic_store(&k->page->state, 0);
}

static void
reap(struct keeper *k)
{
	struct workload *w = k->work;
	bool before = w->ended, stopped = w->stopped;

	w->kind->reap(w);
	show_stops(k);
	if (w->ended && !before)
		show_end(k, stopped);
	if (w->ended && k->stage == RUNNING)
		keeper_end(k);
	if (w->empty)
		k->stage = ENDED;
}

/* Pass on the signals that the front has got.  Returns false if it is dead. */
static bool
hear_front(struct keeper *k)
{
	int number;
	ssize_t n;

	while ((n = recv(k->channel, &number, sizeof(number), 0)) ==
	    (ssize_t)sizeof(number)) {
		if (number == KEEPER_WAKE)
			continue;
		if (number == KEEPER_RESET) {
			keeper_hear_reset(k);
			continue;
		}
		/* The shell's "fg" has continued the command already. */
		if (number == SIGCONT && k->stage == RUNNING &&
		    !k->work->stopped)
			continue;
		if (k->stage == DRAINING && k->job->wait_all)
			workload_signal_all(k->work, number);
		else
			workload_signal(k->work, number);
	}
	if (n == -1 && (errno == EAGAIN || errno == EINTR))
		return true;
	close(k->channel);
	k->channel = -1;
	return false;
}

static void
warn_if_unkillable(struct keeper *k)
{
	if (k->work->denied == 0 || k->unkillable || k->job->warn_only)
		return;
	k->unkillable = true;
	keeper_say(k, MESSAGE_WARNING, "a process of the %s belongs to another "
	    "user and cannot be killed, so it would run on if the lease were "
	    "lost; put sudo before netflock", k->work->kind->noun);
}

/* Unlike the time that passes, this does not grow on a busy host. */
static int64_t
processor_time(void)
{
	struct timespec t = { 0, 0 };

	clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
	return (int64_t)t.tv_sec * 1000 * DEADLINE_MS + t.tv_nsec;
}

/* A young job is surveyed more often.  TOOK: processor time for the last one. */
static int64_t
next_survey(const struct keeper *k, int64_t now, int64_t took)
{
	int64_t apart = deadline_min(now - k->started, k->work->kind->adopted
	    ? SURVEYS_APART : SURVEYS_APART_UNADOPTED);

	return now + (apart > SURVEY_SHARE * took ? apart : SURVEY_SHARE * took);
}

/*
 * Measure how late we wake up, and how long it takes to find all processes: the
 * longer, the earlier we must begin to stop them.  We do so more often as the
 * lease's end comes near, as long as there is the time.
 */
static void
rehearse(struct keeper *k, int64_t woken)
{
	const struct deadline_cell *lease = &k->page->lease;
	int64_t now, took, left, used = processor_time();

	/* A search is costly, so it is rehearsed only if a renewal is overdue. */
	k->work->search_until =
	    woken < deadline_cell_renew_at(lease) + k->terms->io
	    ? 0 : deadline_cell_term_at(lease);
	workload_survey(k->work);
	now = deadline_now();
	took = now - k->rehearse_at;
	deadline_cell_rehearsed(&k->page->lease, woken - k->rehearse_at,
	    now - woken);
	left = deadline_cell_term_at(&k->page->lease) - now;
	k->rehearse_at = now + (left / 4 > took + REHEARSALS_APART ? left / 2
	    : left > REHEARSALS_APART ? left : REHEARSALS_APART);
	k->rehearse_at = deadline_min(k->rehearse_at,
	    next_survey(k, now, processor_time() - used));
	warn_if_unkillable(k);
}

static void
time_out(struct keeper *k)
{
	struct failure *f = &k->page->result.failure;
	char limit[24];

	k->timed_out = true;
	k->stop_at = DEADLINE_NEVER;
	failure_set(f, STATUS_TIMEOUT, "the command ran longer than %s",
	    duration_format(limit, sizeof(limit), k->job->max_runtime_ms));
	keeper_say(k, MESSAGE_TIMED_OUT, "%s; stopping it", f->text);
	keeper_stop_gently(k);
}

/* Do what is due. */
static void
check_time(struct keeper *k)
{
	int64_t now = deadline_now();

	keeper_check_lease(k, now);
	if (now >= k->stop_at && k->stage != STOPPING && k->stage != ENDED)
		time_out(k);
	if (k->stage == DRAINING && now >= k->stop_rest_at)
		keeper_stop_gently(k);
	if (k->stage == STOPPING && now >= k->kill_at)
		keeper_kill(k);
	keeper_check_renewal(k, now);
	if (now >= k->rehearse_at && !k->lease_lost && k->stage != ENDED)
		rehearse(k, now);
}

/* When check_time() has something to do. */
static int64_t
next_event(const struct keeper *k)
{
	int64_t at = deadline_min(keeper_next_renewal(k),
	    k->stage == STOPPING ? k->kill_at : k->stop_at);

	at = deadline_min(at, k->work->reap_at);
	if (k->stage == DRAINING)
		at = deadline_min(at, k->stop_rest_at);
	if (!k->lease_lost)
		at = deadline_min(at, deadline_min(k->rehearse_at,
		    deadline_cell_term_at(&k->page->lease)));
	if (k->stage == STOPPING && k->work->ended &&
	    (!k->work->kind->adopted || k->work->spare_daemons))
		at = deadline_min(at, deadline_now() + ORPHANS_LOOK);
	return at;
}

static void
close_pings(struct keeper *k)
{
	if (k->pings != -1)
		close(k->pings);
	k->pings = -1;
}

static void
watch(struct keeper *k)
{
	const struct workload *w = k->work;
	struct signals_event event;

	while (k->stage != ENDED) {
		struct pollfd fds[7] = {
			{ k->job->signals.fd, POLLIN, 0 },
			{ k->channel, POLLIN, 0 },
			{ k->timer, POLLIN, 0 },
			{ k->renewal != NULL ? renewal_fd(k->renewal) : -1,
			    POLLIN, 0 },
			{ w->ended ? -1 : w->event_fd, POLLIN, 0 },
			{ k->job->link, POLLIN, 0 },
			{ k->pings, POLLIN, 0 },
		};
		int64_t next = next_event(k);

		/* poll(2) does not count suspend; but the timer can fail. */
		deadline_arm(k->timer, next);
		poll(fds, 7, deadline_poll_ms(next, deadline_now()));
		check_time(k);	/* first of all: the host may have slept */
		if (fds[0].revents != 0)
			while (signals_next(&k->job->signals, &event))
				k->page->received |= INTERRUPT_BIT(event.number);
		if (k->stage != ENDED)
			reap(k);
		if (fds[1].revents != 0 && !hear_front(k) &&
		    w->kind->foreground && k->stage != ENDED)
			keeper_stop(k, 0);
		keeper_end_if_synced(k);
		if (fds[3].revents != 0 && k->renewal != NULL)
			keeper_hear_renewal(k);
		if (fds[5].revents != 0 && k->job->link != -1)
			keeper_hear_link(k);
		/* This ping came before reap(), which found no end. */
		if (fds[6].revents != 0 && k->stage != ENDED &&
		    !ping_answer(k->pings))
			close_pings(k);
		if (k->stage == STOPPING && deadline_now() >= k->kill_at)
			keeper_kill(k);
	}
}

/* ------------------------------------------------------------------ */
/* From the fork to the exit. */

static enum front_outcome
outcome(const struct keeper *k, bool ran)
{
	/* Release 1.0.0 documents this status for the reset of a file lock. */
	bool terminated = k->reset_by_signal &&
	    workload_status(k->work->wstatus) == 128 + SIGTERM;

	return !ran			  ? FRONT_NOT_STARTED
	    : k->lock_lost && !terminated ? FRONT_LOST
	    : k->timed_out		  ? FRONT_TIMED_OUT
					  : FRONT_ENDED;
}

/* The result comes first: if we die later the front needs it. */
static _Noreturn void
finish(struct keeper *k, bool ran)
{
	struct keeper_page *page = k->page;

	page->result.wstatus = k->work->wstatus;
	/* A command that was stopped has had no success, whatever it says. */
	page->run.status = k->timed_out ? STATUS_TIMEOUT
	    : workload_status(k->work->wstatus);
	page->run.waited_ms = k->job->waited_ms;
	page->run.ran_ms = (deadline_now() - k->started) / DEADLINE_MS;
	page->result.ran_ms = page->result.started > 0 ? page->run.ran_ms : -1;
	page->result.outcome = outcome(k, ran);
	page->released = !k->in_use && !k->returned;
	atomic_store(&page->phase, KEEPER_OVER);
	keeper_release(k, ran);
	page->result.outcome = outcome(k, ran);
	atomic_store(&page->phase, KEEPER_DONE);
	close_pings(k);
	_exit(0);
}

/* Get all that we need later.  Returns false if something is missing. */
static bool
prepare(struct keeper *k)
{
	struct job *job = k->job;
	struct failure *f = &k->page->result.failure;

	/* What the command leaves when it ends must become our child. */
	if (k->timer == -1 || prctl(PR_SET_CHILD_SUBREAPER, 1) == -1) {
		failure_set(f, STATUS_OS, "cannot keep the lock: %s",
		    strerror(errno));
		return false;
	}
	k->renewal = renewal_new(job->lock, &k->page->lease,
	    !job->warn_only && job->stop_timeout != k->terms->kill_after, f);
	return k->renewal != NULL;
}

static void
become_keeper(struct keeper *k)
{
	sigset_t all;

	sigfillset(&all);
	sigprocmask(SIG_BLOCK, &all, NULL);
	title_set_keeper(0);
	k->timer = timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC | TFD_NONBLOCK);
	if (k->job->link != -1)
		keeper_hear_link(k);
}

/* Returns false if nothing runs under the lock. */
static bool
begin(struct keeper *k)
{
	int64_t max_runtime_ms = k->job->max_runtime_ms;
	bool losable;

	k->started = deadline_now();
	k->stop_at = max_runtime_ms > 0
	    ? k->started + max_runtime_ms * DEADLINE_MS : DEADLINE_NEVER;
	if (!k->work->kind->begin(k))
		return false;
	/*
	 * If the lease never ends there is nothing to renew, or to stop for; but
	 * a server can lose such a lock, too.
	 */
	losable = k->job->lock->lease_end != DEADLINE_NEVER ||
	    k->job->lock->want.endless;
	k->renewal_at = losable ? k->started + RENEWAL_START : DEADLINE_NEVER;
	k->rehearse_at =
	    losable ? deadline_now() + RENEWAL_START : DEADLINE_NEVER;
	return true;
}

_Noreturn void
keeper_main(struct job *job, struct keeper_page *page, int channel)
{
	struct keeper k = {
		.job = job,
		.work = &job->work,
		.page = page,
		.terms = &job->lock->want.terms,
		.channel = channel,
		.pings = -1,
		.stop_rest_at = DEADLINE_NEVER,
	};
	bool ready;

	become_keeper(&k);
	ready = prepare(&k);
	/* If a script has its token already the lock must not be given back. */
	if (!ready && atomic_load(&page->begun))
		_exit(STATUS_OS);
	if (!ready || !begin(&k))
		finish(&k, false);
	/* The command has 0 to 2: nobody is to wait for us to close them. */
	descriptors_null(3);
	watch(&k);
	finish(&k, true);
}
