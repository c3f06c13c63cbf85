/* SPDX-License-Identifier: MIT */
#include "run/getting.h"

#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/os/ancestry.h"
#include "base/os/signals.h"
#include "base/time/duration.h"
#include "base/time/schedule.h"
#include "base/message.h"
#include "lock/advice.h"
#include "lock/backend.h"
#include "redis/url/url.h"
#include "run/job.h"
#include "run/notify.h"
#include "run/outage.h"
#include "run/replace.h"
#include "run/supervise/handback.h"
#include "run/workload/scheduling.h"

/* How often we say that we wait, where no line can be kept up to date. */
#define REPEAT_TIME (60000 * DEADLINE_MS)
/* The room for describe(), which must not cut a suggested call. */
#define RIVAL_SIZE (1200 + ADVICE_SIZE)

/* "held by ops@db3 pid 4711 for 3m12s (pg_dump)", and the like. */
static void
describe_holder(char *dst, size_t size, const struct lock_holder *r,
    const struct connection *server)
{
	char who[256], held[24], left[24], call[ADVICE_SIZE];
	int64_t age = (deadline_now() - r->learned) / DEADLINE_MS;
	const char *what = r->owner.reason[0] != '\0' ? r->owner.reason
						      : r->owner.command;
	const char *kept = r->survivors[0] != '\0' ? ", kept for " : "";

	owner_format(who, sizeof(who), &r->owner);
	duration_format(held, sizeof(held), r->since_ms + age);
	duration_format(left, sizeof(left),
	    r->ends_ms > age ? r->ends_ms - age : 0);
	if (r->state == SNAPSHOT_FORGOTTEN)
		snprintf(dst, size, "the server forgot who held it: free in %s",
		    left);
	/* Some kinds of lock tell no more than that there is one. */
	else if (!r->known && r->token[0] != '\0' && r->ends_ms < 0)
		snprintf(dst, size, "held by token %s, which never expires (if "
		    "its program is gone, use '%s')", r->token,
		    advice_command(call, server, "reset", r->name));
	else if (!r->known && r->token[0] != '\0')
		snprintf(dst, size, "held by token %s, its lease ends in %s",
		    r->token, left);
	else if (!r->known)
		snprintf(dst, size, r->state != SNAPSHOT_FREE
		    ? "held by an unknown process" : "no holder");
	else if (r->state == SNAPSHOT_COOLING)
		snprintf(dst, size, "kept by --min-hold for %s more after %s "
		    "(%s)", left, who, what);
	else if (r->state == SNAPSHOT_GRANTED)
		snprintf(dst, size, "just granted to %s (%s)", who, what);
	else if (r->state == SNAPSHOT_REVOKED)
		snprintf(dst, size, "reset, but still held by %s (%s)%s%s; "
		    "'%s' frees it", who, what, kept, r->survivors,
		    advice_command(call, server, "reset --now", r->name));
	else
		snprintf(dst, size, "held by %s for %s (%s)%s%s", who, held,
		    what, kept, r->survivors);
}

/*
 * That, and " and 2 more, 4 ahead"; of another name than the first: "'b' is
 * held by ..."
 */
static const char *
describe(char dst[static RIVAL_SIZE], const struct lock_holder *r,
    const struct job *job)
{
	char which[208] = "", more[32] = "", ahead[32] = "";
	char holder[896 + ADVICE_SIZE];

	if (r->local)
		return "its file is locked by another process on this host";
	if (r->data)
		return MESSAGE_HOLDS_DATA;
	if (r->name != job->lock->want.name)
		snprintf(which, sizeof(which), "'%.200s'%s ", r->name,
		    r->state == SNAPSHOT_FORGOTTEN		? ":"
		    : r->known || r->state != SNAPSHOT_FREE ? " is"
							    : " has");
	describe_holder(holder, sizeof(holder), r, job->server);
	if (r->known && r->also > 0)
		snprintf(more, sizeof(more), " and %" PRId64 " more", r->also);
	if (r->ahead > 0)
		snprintf(ahead, sizeof(ahead), ", %" PRId64 " ahead", r->ahead);
	snprintf(dst, RIVAL_SIZE, "%s%s%s%s", which, holder, more, ahead);
	return dst;
}

/* What is said while we wait. */
struct talk {
	const struct job *job;
	const struct job_budget *budget;
	char holder[256]; /* whom we named last ... */
	int64_t again_at; /* ... and when to do so again */
	bool answered;	  /* the server has, before a signal interrupted us */
	bool outage;	  /* we told of an outage that is not over */
	struct outage wait;
};

/*
 * Whether somebody looks on.  Cron's mail is only for what ends badly, and
 * flock(1) waits silently.
 */
static bool
watched(const struct job *job)
{
	return !job->spec->waiting.silent &&
	    (message_verbose() || isatty(STDERR_FILENO));
}

/*
 * This goes into cron's mail, too, since the wait may be long.  But if the
 * server must answer soon or not at all, it is enough to say at the end that it
 * did not.
 */
static void
say_outage(void *arg, const struct failure *f)
{
	struct talk *talk = arg;
	const struct lock *lock = talk->job->lock;
	bool answered = talk->answered || talk->job->outcome.answered;
	struct message_facts facts = job_facts(talk->job, -1);

	if (f == NULL && talk->outage)
		message_tell(MESSAGE_RECOVERED, lock->want.name, &facts,
		    "the server answers again");
	talk->outage = f != NULL && (watched(talk->job) ||
	    (answered && !talk->budget->nonblock) ||
	    talk->job->spec->waiting.if_unreachable == UNREACHABLE_WAIT);
	if (!talk->outage)
		return;
	message_tell(MESSAGE_OUTAGE, lock->want.name, &facts,
	    "%s; still trying", f->text);
	notify_status(talk->job->spec->caller.notify, f->text);
	talk->again_at = 0;	/* what is waited for, once that is over */
}

/*
 * The holder comes first, since the line may be cut.  It is drawn each second,
 * so it has whole seconds.
 */
static bool
draw(const struct job *job, struct lock_holder r)
{
	int64_t age = (deadline_now() - r.learned) / DEADLINE_MS;
	char who[RIVAL_SIZE], ahead[40] = "", text[RIVAL_SIZE + 640];

	if (r.ahead > 0)
		snprintf(ahead, sizeof(ahead), ", %" PRId64 " ahead", r.ahead);
	r.ahead = 0;
	r.since_ms -= (r.since_ms + age) % 1000;
	if (r.ends_ms > age)
		r.ends_ms -= (r.ends_ms - age) % 1000;
	snprintf(text, sizeof(text), "waiting%s: %s; lock '%s'", ahead,
	    describe(who, &r, job), job->lock->want.name);
	return message_live(text);
}

/* Whether there is something new, or nothing was said for a minute. */
static bool
is_news(struct talk *talk, const struct lock_holder *r)
{
	char holder[sizeof(talk->holder)] = "";
	int64_t now = deadline_now();

	if (r->known)
		owner_format(holder, sizeof(holder), &r->owner);
	if (now < talk->again_at && strcmp(holder, talk->holder) == 0)
		return false;
	memcpy(talk->holder, holder, sizeof(holder));
	talk->again_at = now + REPEAT_TIME;
	return true;
}

/* On a terminal this is one line that is kept up to date. */
static bool
say_waiting(void *arg, const struct lock_holder *holder)
{
	struct talk *talk = arg;
	const struct job *job = talk->job;
	const struct lock *lock = job->lock;
	const struct caller *caller = &job->spec->caller;
	struct message_facts facts = job_facts(job, -1);
	char rival[RIVAL_SIZE], text[RIVAL_SIZE + 40];
	/* A script's wait is not left silent by timeout(1)'s process group. */
	bool drawn = watched(job) && !caller->dumb &&
	    (job->command.argv != NULL || message_in_foreground()) &&
	    draw(job, *holder);

	if (!is_news(talk, holder))
		return true;
	snprintf(text, sizeof(text), "waiting: %s",
	    describe(rival, holder, job));
	notify_status(caller->notify, text);
	if (watched(job) && !drawn)
		message_tell(MESSAGE_WAITING, lock->want.name, &facts, "%s",
		    text);
	return watched(job) || caller->notify != NULL;
}

static bool
keep_waiting(void *arg, int64_t lasted, struct failure *f)
{
	struct talk *talk = arg;

	return outage_keep_waiting(&talk->wait, talk->job, lasted, f);
}

/* --replace */
static enum result
replace(void *arg, bool again, struct failure *f)
{
	const struct talk *talk = arg;

	return replace_holders(talk->job, again, f);
}

/* Say WHY the command is not started. */
static void
say_not_run(const struct job *job, enum message_event event, int status,
    const char *why)
{
	struct message_facts facts = job_facts(job, status);
	/* "cannot run ..." says it already. */
	bool said = event == MESSAGE_FAILED &&
	    (status == STATUS_NOEXEC || status == STATUS_NOTFOUND);

	message_tell(event, job->spec->lock.name, &facts, "%s%s", why,
	    job->command.argv != NULL && !said ? MESSAGE_NOT_RUN : "");
}

/* The message for a run that --once-per skips because of the success H. */
static void
describe_success(char *dst, size_t size, const struct lock_holder *h)
{
	char who[256] = "another process", ago[24], left[24];

	if (h->known)
		owner_format(who, sizeof(who), &h->owner);
	snprintf(dst, size, "skipped: the run that %s started %s ago succeeded "
	    "(%s), and counts for this one; the next run is allowed %s%s", who,
	    duration_format(ago, sizeof(ago), h->since_ms), h->owner.command,
	    h->ends_ms > 0 ? "in " : "now", h->ends_ms > 0
		? duration_format(left, sizeof(left), h->ends_ms) : "");
}

/* A wait that ends without the lock is not one of --schedule's silent skips. */
static bool
is_scheduled_skip(const struct job_spec *spec, enum result result)
{
	return spec->lock.schedule != NULL && !spec->lock.rerun &&
	    (spec->waiting.nonblock || result == RESULT_NEEDLESS ||
		result == RESULT_CROWDED);
}

static void
say_given_up(const struct job *job, enum result result, int status)
{
	const struct lock_request *want = &job->spec->lock;
	const struct lock_holder *h = &job->outcome.holder;
	char buffer[RIVAL_SIZE], wait[24], text[RIVAL_SIZE + 140];
	const char *rival;
	bool skip = is_scheduled_skip(job->spec, result);
	/* On a terminal, silence would look like a success. */
	bool by_hand =
	    want->schedule != NULL && !want->rerun && isatty(STDERR_FILENO);

	/* With -E 0 this is no news, unless all is to be told. */
	if ((status == 0 || skip) && !message_verbose() && !by_hand)
		return;
	if (job->spec->waiting.silent && result == RESULT_BUSY)
		return;
	rival = describe(buffer, h, job);
	if (result == RESULT_NEEDLESS && want->schedule != NULL)
		snprintf(text, sizeof(text), "%s: %s",
		    skip ? "skipped" : "busy", job->outcome.failure.text);
	else if (result == RESULT_NEEDLESS)
		describe_success(text, sizeof(text), h);
	else if (result == RESULT_CROWDED)
		snprintf(text, sizeof(text),
		    "skipped: another process is already waiting: %s", rival);
	else if (result == RESULT_SENT_HOME)
		snprintf(text, sizeof(text), "%s after %s",
		    job->outcome.failure.text,
		    duration_format(wait, sizeof(wait), job->waited_ms));
	else if (job->budget.nonblock)
		snprintf(text, sizeof(text), "busy: %s", rival);
	else
		snprintf(text, sizeof(text), "gave up after %s: %s",
		    duration_format(wait, sizeof(wait), job->budget.wait_ms),
		    rival);
	if (by_hand)
		snprintf(text + strlen(text), sizeof(text) - strlen(text),
		    " (add --rerun to run it %s)", result == RESULT_NEEDLESS ||
		    h->state == SNAPSHOT_COOLING ? "now" : "once the lock is free");
	say_not_run(job, result == RESULT_BUSY || result == RESULT_SENT_HOME ||
	    want->rerun ? MESSAGE_BUSY : MESSAGE_SKIPPED, status, text);
}

/* Returns the signal that ended it, or 0. */
static int
sleep_jitter(struct job *job)
{
	int64_t most_ms = job->spec->waiting.jitter_ms;
	uint64_t random = 0;
	char text[24];

	if (most_ms == 0 ||
	    getrandom(&random, sizeof(random), 0) != sizeof(random))
		return 0;
	random %= (uint64_t)most_ms + 1;
	message_note(job->spec->lock.name,
	    "sleeping for %s before the first attempt",
	    duration_format(text, sizeof(text), (int64_t)random));
	return signals_sleep(&job->signals, -1,
	    deadline_after_ms((int64_t)random));
}

/*
 * The first process of a container is given the children that others leave
 * behind.  As long as we wait the kernel reaps them, later the front.
 */
static void
reap_strangers(bool by_kernel)
{
	sighandler_t how = by_kernel ? SIG_IGN : SIG_DFL;

	/* Whoever waits for a command must not find that the kernel did. */
	if (signal(SIGCHLD, how) == SIG_ERR)
		signal(SIGCHLD, how);
	while (by_kernel && waitpid(-1, NULL, WNOHANG) > 0)
		;
}

/* How long the server may take to answer first. */
static int64_t
connect_time(const struct job *job, const struct job_budget *budget)
{
	int64_t share_ms = job_wait_share_ms(job, budget->wait_ms);

	return DEADLINE_MS * (share_ms < budget->wait_ms
	    ? deadline_min(budget->connect_ms, share_ms) : budget->connect_ms);
}

/* rules.md: a late start */
static int64_t
late_until(const struct job *job)
{
	const struct lock_request *want = &job->spec->lock;
	int64_t late_ms = job->spec->waiting.late_ms;

	if (late_ms == 0)
		return 0;
	return deadline_now() + DEADLINE_MS * deadline_min(late_ms,
	    schedule_next(want->schedule, want->due_ms) -
		deadline_wall_us() / 1000);
}

static void
say_warning(const struct lock *lock)
{
	const char *text = lock->backend->warning != NULL
	    ? lock->backend->warning(lock) : NULL;

	if (text != NULL)
		message_say(MESSAGE_WARNING, lock->want.name, "%s", text);
	if (lock->backend->drawback != NULL &&
	    (text = lock->backend->drawback(lock->backend, &lock->want)) != NULL)
		message_say(MESSAGE_CHOICE, lock->want.name, "%s", text);
}

/*
 * rules.md: detached children.  Returns whether to ask again: once, even with
 * the same chain, because the job and its keeper may have ended meanwhile.
 */
static bool
drop_detached(struct job *job, struct failure *f)
{
	if (!job->outcome.nested || job->waiting_chain != NULL)
		return false;
	job->waiting_chain = ancestry_waiting(job->spec->caller.chain);
	return job->waiting_chain != NULL && job_make_lock(job, f) == 0;
}

/*
 * rules.md: an alias.  Returns whether to ask again without the aliases,
 * because a cluster or an ACL has refused the request with F.  They are kept
 * once the server has ANSWERED, since the call may be waiting for one of them.
 */
static bool
drop_aliases(struct job *job, bool answered, struct failure *f)
{
	if (answered || !aliases_are_refused(f) ||
	    job->lock->want.with_count == job->spec->lock.with_count)
		return false;
	job->aliases.count = 0;
	return job_make_lock(job, f) == 0;
}

/* A signal that does not end us only interrupts: then we ask again. */
static enum result
pursue(struct job *job, const struct job_budget *budget, struct failure *f)
{
	const struct job_waiting *how = &job->spec->waiting;
	struct lock *lock = job->lock;
	struct talk talk = { .job = job, .budget = budget,
		.wait = OUTAGE_INIT };
	int64_t until = deadline_after_ms(budget->wait_ms);
	struct lock_patience patience = {
		.nonblock = budget->nonblock,
		.late_until = late_until(job),
		.full_attempt = how->full_attempt,
		.alone = how->alone,
		.persistent = how->if_unreachable == UNREACHABLE_WAIT,
		.wait_until = until == DEADLINE_NEVER ? until
		    : until - (deadline_now() - job->began),
		.connect_ns = connect_time(job, budget),
		.retry_until = job->began + how->retry_ms * DEADLINE_MS,
		.busy = how->replace ? replace : NULL,
		.waiting = say_waiting,
		.outage = say_outage,
		.keep_waiting = keep_waiting,
		.waiting_arg = &talk,
	};
	enum result result;
	bool reached = false;

	say_warning(lock);
	handback_finish(&lock->want, deadline_now() + lock->want.terms.io);
	if (budget->nonblock || (how->full_attempt && budget->wait_ms != -1))
		job_ping(job);
	do {
		lock = job->lock;
		lock->interrupt_fd = job->signals.fd;
		result = lock_acquire(lock, &patience, &job->outcome);
		job->retried |= job->outcome.retried;
		talk.answered |= job->outcome.answered;
		reached = job->outcome.reached |= reached;
		*f = job->outcome.failure;
		lock->interrupt_fd = -1;
		if (result == RESULT_OK || result == RESULT_INTERRUPTED)
			job->ended_by = signals_ending(&job->signals);
		/* If it came together with the lock, nothing is started. */
		if (result == RESULT_OK && job->ended_by != 0) {
			lock_release_unused(lock);
			result = RESULT_INTERRUPTED;
		}
	} while (result == RESULT_INTERRUPTED
	    ? job->ended_by == 0 && lock_start_over(lock, f) == 0
	    : drop_detached(job, f) || drop_aliases(job, talk.answered, f));
	outage_end(&talk.wait);
	job->waited_ms = (deadline_now() - job->began) / DEADLINE_MS;
	return result;
}

/* Without a command or a background keeper none of our processes goes on. */
static void
rise(struct job *job)
{
	if (job->spec->lock.renewed && scheduling_rise(&job->scheduling) == -1)
		message_say(MESSAGE_WARNING, job->spec->lock.name,
		    "netflock cannot run above the command's real-time "
		    "priority %d, so a command that never sleeps can outlive "
		    "the lock; lower that priority, or raise ulimit -r",
		    job->scheduling.priority);
}

/*
 * Whether there was no server at all: one that refuses is there.  Of --fallback
 * it may be the directory that is not.
 */
static bool
is_unreachable(const struct job *job, enum result result,
    const struct failure *f)
{
	bool directory = job->fallback && job->lock->backend == &lock_file;

	return result == RESULT_FAILED && !job->outcome.reached &&
	       (f->status == STATUS_UNAVAILABLE || directory);
}

/* --fallback: the same again, elsewhere. */
static enum result
fall_back(struct job *job, struct failure *f)
{
	job_use(job, &job->spec->fallback);
	message_say(MESSAGE_FALLBACK, job->spec->lock.name,
	    "%s; falling back to '%s'", f->text, job->server->url->endpoint);
	if (job_make_lock(job, f) == -1)
		return RESULT_FAILED;
	job->fallback = true;
	return pursue(job, &job->budget, f);
}

/* --if-unreachable run: the lock becomes one that keeps nobody out. */
static bool
runs_anyway(struct job *job, struct failure *f)
{
	struct lock *wanted = job->lock, *none;
	struct lock_request request = wanted->want;

	if (job->spec->waiting.if_unreachable != UNREACHABLE_RUN)
		return false;
	message_say(MESSAGE_UNLOCKED, request.name,
	    "%s; running the command WITHOUT THE LOCK", f->text);
	request.backend = &lock_none;
	none = lock_new(&request, NULL, f);
	if (none == NULL)
		return false;
	memcpy(none->token, wanted->token, sizeof(none->token));
	lock_free(wanted);
	job->lock = none;
	job->fallback = false;
	rise(job);
	return true;
}

/* Returns false if a signal has ended the jitter. */
static bool
begin(struct job *job)
{
	reap_strangers(true);
	job->ended_by = sleep_jitter(job);
	job->began = deadline_now();
	return job->ended_by == 0;
}

static void
say_acquired(const struct job *job)
{
	struct message_facts facts = job_facts(job, -1);
	char waited[24], fence[32] = "";

	if (job->lock->fence >= 0)
		snprintf(fence, sizeof(fence), ", fence %lld",
		    (long long)job->lock->fence);
	message_tell(MESSAGE_ACQUIRED, job->spec->lock.name, &facts,
	    "locked after %s%s",
	    duration_format(waited, sizeof(waited), job->waited_ms), fence);
	notify_status(job->spec->caller.notify, "the lock is held");
}

/* Turn the RESULT of the wait into that of getting_acquire(). */
static enum result
conclude(struct job *job, enum result result, int *status, struct failure *f)
{
	const struct job_spec *spec = job->spec;

	reap_strangers(false);
	message_erase_live();
	if (job->fdlock.repeated)
		return result;
	if (job->outcome.disagreement != NULL)
		message_say(MESSAGE_HAZARD, spec->lock.name, "%s",
		    job->outcome.disagreement);
	switch (result) {
	case RESULT_OK:
		job->acquired = deadline_now();
		say_acquired(job);
		rise(job);
		return RESULT_OK;
	case RESULT_BUSY:
	case RESULT_SENT_HOME:
	case RESULT_CROWDED:
	case RESULT_NEEDLESS:
		*status = spec->waiting.skip_succeeds &&
		    is_scheduled_skip(spec, result)
		    ? STATUS_OK : spec->waiting.conflict_status;
		say_given_up(job, result, *status);
		f->status = 0;
		return spec->lock.rerun ? RESULT_BUSY : result;
	case RESULT_INTERRUPTED:
		if (job->ended_by == 0)	/* F says why not */
			return RESULT_FAILED;
		f->status = 0;
		*status = 128 + job->ended_by;
		return result;
	default:
		return is_unreachable(job, result, f) && runs_anyway(job, f)
		    ? RESULT_OK : result;
	}
}

enum result
getting_acquire(struct job *job, int *status, struct failure *f)
{
	enum result result =
	    begin(job) ? pursue(job, &job->budget, f) : RESULT_INTERRUPTED;

	if (job->spec->fallback.url != NULL && is_unreachable(job, result, f))
		result = fall_back(job, f);
	return conclude(job, result, status, f);
}

enum result
getting_acquire_descriptor(struct job *job, int *status, struct failure *f)
{
	enum result result =
	    begin(job) ? fdlock_acquire(job, pursue, f) : RESULT_INTERRUPTED;

	return conclude(job, result, status, f);
}

int
getting_refuse(const struct job *job, const struct failure *f,
    const char *advice)
{
	char text[sizeof(f->text) + 256];

	snprintf(text, sizeof(text), "%s%s", f->text, advice);
	say_not_run(job, MESSAGE_FAILED, f->status, text);
	return f->status;
}
