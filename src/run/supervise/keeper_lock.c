/* SPDX-License-Identifier: MIT */
/*
 * The keeper's lock: how it is lost, and what runs under it stopped; how it is
 * renewed; how it is given back.
 */
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/duration.h"
#include "base/status.h"
#include "run/job.h"
#include "run/supervise/keeper_inner.h"
#include "run/supervise/renewal.h"
#include "run/workload/script.h"

/* When to try again if the renewal thread could not be made. */
#define START_AGAIN (750 * DEADLINE_MS)
/* Longer than a failover with the servers' defaults. */
#define FAILOVER_TIME (60000 * DEADLINE_MS)

void
keeper_say(struct keeper *k, enum message_event event, const char *format, ...)
{
	struct keeper_message m = { .event = (char)event };
	va_list args;

	va_start(args, format);
	vsnprintf(m.text, sizeof(m.text), format, args);
	va_end(args);
	if (k->channel != -1 && send(k->channel, &m,
	    offsetof(struct keeper_message, text) + strlen(m.text) + 1,
	    MSG_NOSIGNAL | MSG_DONTWAIT) != -1)
		k->page->said |= event == MESSAGE_LOST ||
		    event == MESSAGE_RESET || event == MESSAGE_TIMED_OUT ||
		    event == MESSAGE_ERROR;
}

#define END_SIZE 40

/* What becomes of the lock if nobody can reach the server. */
static const char *
say_end(struct keeper *k, char text[static END_SIZE])
{
	int64_t left = deadline_cell_end(&k->page->lease) - deadline_now();
	char time[24];

	if (k->job->lock->want.endless)
		return "it stays until 'netflock reset'";
	snprintf(text, END_SIZE, "it expires in %s",
	    duration_format(time, sizeof(time),
		left > 0 ? left / DEADLINE_MS : 0));
	return text;
}

/* ------------------------------------------------------------------ */
/* Losing it, and stopping what runs under it. */

void
keeper_stop(struct keeper *k, int64_t kill_at)
{
	if (k->stage == STOPPING) {
		k->kill_at = deadline_min(k->kill_at, kill_at);
		return;
	}
	k->stage = STOPPING;
	k->kill_at = kill_at;
	if (deadline_now() >= kill_at)
		return;
	workload_begin_stop(k->work);
	k->work->search_until = kill_at;
	workload_signal_all(k->work, k->job->stop_signal);
	k->work->search_until = 0;
	/* A process that is stopped does nothing before it gets this. */
	workload_signal_all(k->work, SIGCONT);
}

void
keeper_stop_gently(struct keeper *k)
{
	keeper_stop(k, deadline_now() + k->job->stop_timeout);
}

/* TOLD: whether the script has its token. */
static void
end_link(struct keeper *k, bool told)
{
	atomic_store(&k->page->begun, told);
	if (!told)
		k->stage = ENDED;
	close(k->job->link);
	k->job->link = -1;
}

void
keeper_hear_link(struct keeper *k)
{
	int told = script_told(k->job->link);

	if (told != -1)
		end_link(k, told == 1);
}

static void
set_lost(struct keeper *k, const char *why)
{
	k->lock_lost = true;
	failure_set(&k->page->result.failure, STATUS_LOST, "lock lost: %s",
	    why);
}

/* This was found out when nothing ran any more. */
static void
say_lost_at_end(struct keeper *k, enum message_event event, const char *why)
{
	keeper_say(k, event, "lock lost: %s; the command has ended, but did "
	    "not hold it throughout", why);
}

/* EVENT is MESSAGE_RESET if that is why, else MESSAGE_LOST. */
static void
tell_lost(struct keeper *k, enum message_event event, const char *why)
{
	if (k->lock_lost)
		return;
	set_lost(k, why);
	atomic_store(&k->page->lost, true);
	if (k->work->kind->lost != NULL)
		k->work->kind->lost(k->work);
	/* A script that has no token yet runs without the lock. */
	if (k->job->link != -1)
		end_link(k, script_told_in_time(k->job->link));
	if (k->stage == ENDED)
		say_lost_at_end(k, event, why);
	else
		keeper_say(k, event, k->job->warn_only
			? "lock lost: %s; the %s continues without it"
			: "lock lost: %s; stopping the %s", why,
		    k->work->kind->noun);
}

static void
lose(struct keeper *k, enum message_event event, const char *why)
{
	int64_t kill_at = deadline_min(deadline_now() + k->terms->kill_after,
	    deadline_cell_kill_at(&k->page->lease));

	if (k->lease_lost)
		return;
	k->lease_lost = true;
	/* Before the message, which makes the front compute its deadline. */
	atomic_store(&k->page->kill_at, k->job->warn_only ? 0 : kill_at);
	deadline_cell_latch(&k->page->lease);
	tell_lost(k, event, why);
	if (k->stage == ENDED)
		return;
	if (!k->job->warn_only) {
		keeper_stop(k, kill_at);
	} else if (!k->work->kind->foreground) { /* nobody waits for its end */
		k->in_use = true;
		k->stage = ENDED;
	}
}

/* After a reset the server keeps others out until we give the lock back. */
static void
obey_reset(struct keeper *k, const char *why)
{
	tell_lost(k, MESSAGE_RESET, why);
	if (k->stage != ENDED)
		keeper_stop_gently(k);
}

void
keeper_hear_reset(struct keeper *k)
{
	if (k->stage == ENDED)
		return;
	/* The lock has no lease: only the command's end can free it. */
	k->job->warn_only = false;
	k->reset_by_signal = true;
	obey_reset(k, "it was reset");
}

/* Returns false if the thread hangs beyond UNTIL: then it has our lock. */
static bool
stop_renewal(struct keeper *k, int64_t until)
{
	if (!k->renewing)
		return true;
	if (!renewal_stop(k->renewal, until))
		return false;
	k->renewal = NULL;
	k->renewing = false;
	return true;
}

static void
say_error(void *arg, const char *text)
{
	keeper_say(arg, MESSAGE_ERROR, "%s", text);
}

/* The lock is kept as long as something lives. */
void
keeper_kill(struct keeper *k)
{
	struct workload_lock l = { k->job->acquired != 0 ? k->job->lock : NULL,
		&k->page->lease, say_error, k, { .status = 0 } };

	atomic_store(&k->page->phase, KEEPER_KILLING);
	k->stage = ENDED;
	if (workload_kill(k->work, l.lease))
		return;
	atomic_store(&k->page->phase, KEEPER_OUTLASTING);
	/* The thread renews for a command that goes on, and no longer. */
	if (!stop_renewal(k, deadline_now() + 2 * k->terms->io))
		l.lock = NULL;
	k->in_use = !workload_outlast(k->work, &l) || k->renewing;
	if (k->in_use && l.failure.status != 0)
		set_lost(k, l.failure.text);
}

/* ------------------------------------------------------------------ */
/* Renewing it. */

/* If we cannot stop it in time, only the user can change that. */
static void
warn_if_slow(struct keeper *k)
{
	int64_t ttl = deadline_cell_needs_ttl_ms(&k->page->lease);
	char enough[24];

	if (ttl > 0 && !k->slow)
		keeper_say(k, MESSAGE_WARNING, "if the lock is lost, the %s "
		    "cannot be stopped in time: it has too many processes, or "
		    "the host is too busy; --ttl %s would be enough",
		    k->work->kind->noun,
		    duration_format(enough, sizeof(enough), ttl));
	k->slow = ttl > 0;
}

void
keeper_check_lease(struct keeper *k, int64_t now)
{
	if (k->lease_lost || !deadline_cell_expire(&k->page->lease, now))
		return;
	warn_if_slow(k);
	lose(k, MESSAGE_LOST, "it could not be renewed in time");
}

void
keeper_hear_renewal(struct keeper *k)
{
	char end[END_SIZE];
	struct failure f;

	for (;;) {
		switch (renewal_next(k->renewal, &f)) {
		case RENEWAL_NONE:
			return;
		case RENEWAL_LOST:
			lose(k, MESSAGE_LOST, f.text);
			break;
		case RENEWAL_RESET_GONE:
			lose(k, MESSAGE_RESET, f.text);
			break;
		case RENEWAL_RESET_STOPPING:
			obey_reset(k, f.text);
			break;
		case RENEWAL_RETURNED:
			k->returned = true;
			k->stage = ENDED;
			return;
		case RENEWAL_FAILED:
			keeper_say(k, MESSAGE_OUTAGE, "cannot renew the lock: "
			    "%s; still trying, %s", f.text, say_end(k, end));
			warn_if_slow(k);
			break;
		case RENEWAL_RECOVERED:
			keeper_say(k, MESSAGE_RECOVERED,
			    "the lock is renewed again");
			break;
		case RENEWAL_RESTORED:
			keeper_say(k, MESSAGE_RESTORED, "the server had "
			    "forgotten the lock; it is held again");
			break;
		case RENEWAL_WARNING:
			keeper_say(k, MESSAGE_WARNING, "%s", f.text);
			break;
		}
	}
}

/*
 * When to renew without a thread, once for each lease.  Nothing else is watched
 * meanwhile: so as late as possible, but early enough to be done before TERM.
 */
static int64_t
alone_at(const struct keeper *k)
{
	if (!k->threadless ||
	    k->tried_alone == deadline_cell_end(&k->page->lease))
		return DEADLINE_NEVER;
	return deadline_cell_term_at(&k->page->lease) - 2 * k->terms->io;
}

int64_t
keeper_next_renewal(const struct keeper *k)
{
	return k->renewing || k->lease_lost ? DEADLINE_NEVER
	    : deadline_min(k->renewal_at, alone_at(k));
}

void
keeper_check_renewal(struct keeper *k, int64_t now)
{
	struct failure f;

	if (k->renewing || k->lease_lost || k->stage == ENDED)
		return;
	if (now >= k->renewal_at) {
		k->renewing = renewal_start(k->renewal, &f) == 0;
		k->renewal_at = now + START_AGAIN;
		if (!k->renewing && !k->threadless)
			keeper_say(k, MESSAGE_WARNING, "%s; still trying",
			    f.text);
		k->threadless = !k->renewing;
	}
	if (now >= alone_at(k)) {
		k->tried_alone = deadline_cell_end(&k->page->lease);
		renewal_once(k->renewal);
	}
}

/* ------------------------------------------------------------------ */
/* Giving it back. */

/* Whether the server is to learn that the job is done. */
static bool
is_once(const struct keeper *k)
{
	return k->job->lock->want.once_ms > 0 &&
	       k->page->run.status == STATUS_OK && !k->lock_lost;
}

/*
 * How long we try to give it back.  If it is lost or has run out, that is only
 * for others, who can go on sooner; with --once-per the job would run again.
 */
static int64_t
patience(const struct keeper *k)
{
	int64_t now = deadline_now(), end = deadline_cell_end(&k->page->lease);

	if (k->lock_lost || now >= end)
		return now + k->terms->io;
	return deadline_min(end, now + (is_once(k) ? 6 : 2) * k->terms->io);
}

/*
 * A failover or a reshard can take longer than that.  Then a lost release would
 * stall the queue for a lease, or let a --once-per job run again.  So it is
 * tried on, but only until a signal comes or the front dies.
 */
static enum result
release(struct keeper *k, const struct lock_run *run, struct lock_outcome *out)
{
	struct lock *lock = k->job->lock;
	int64_t until =
	    deadline_min(lock->lease_end, deadline_now() + FAILOVER_TIME);
	enum result result = lock_release(lock, run, patience(k), out);
	struct lock_outcome first = *out;

	if (result != RESULT_RETRY || out->unreplicated || k->lock_lost ||
	    !(is_once(k) || lock_may_move(lock)) ||
	    k->channel == -1 || until - deadline_now() < k->terms->io)
		return result;
	lock->interrupt_fd = k->channel;
	result = lock_release_again(lock, run, until, out);
	lock->interrupt_fd = -1;
	if (result == RESULT_INTERRUPTED)
		*out = first;
	return result;
}

void
keeper_release(struct keeper *k, bool ran)
{
	struct lock *lock = k->job->lock;
	struct lock_run *run = &k->page->run;
	enum result result;
	struct lock_outcome out;
	char end[END_SIZE];

	if (k->returned)
		return;
	if (!stop_renewal(k, patience(k))) {
		if (!k->lock_lost)
			keeper_say(k, MESSAGE_WARNING, "cannot release the "
			    "lock: the renewal hangs; %s", say_end(k, end));
		return;
	}
	if (k->in_use)
		return;
	/* An earlier keeper, or the deputy, may have renewed it. */
	lock->lease_end = deadline_cell_end(&k->page->lease);
	run->lost = k->lock_lost;
	if (k->lock_lost && run->status >= 0)
		run->status = STATUS_LOST;
	result = release(k, ran ? run : NULL, &out);
	if (ran && !k->lock_lost && out.warning != NULL)
		keeper_say(k, MESSAGE_WARNING, "cannot release the lock: %s",
		    out.warning);
	if (k->lock_lost || result == RESULT_OK)
		return;
	/* Nothing has run, and the user knows why: the lock does not matter. */
	if (!ran && (result == RESULT_LOST ||
	    deadline_now() >= deadline_cell_end(&k->page->lease)))
		return;
	if (result == RESULT_LOST) {
		set_lost(k, out.failure.text);
		say_lost_at_end(k, out.loss == LOCK_LOSS_RESET ? MESSAGE_RESET
		    : MESSAGE_LOST, out.failure.text);
		return;
	}
	if (out.unreplicated)
		keeper_say(k, MESSAGE_WARNING, "the lock is released, but %s; "
		    "after a failover this run may not count for --once-per",
		    out.failure.text);
	else
		keeper_say(k, MESSAGE_WARNING, "cannot release the lock: %s; "
		    "%s%s", out.failure.text, say_end(k, end), is_once(k)
			? ", and this run does not count for --once-per" : "");
}
