/* SPDX-License-Identifier: MIT */
#include "run/progress.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/time/duration.h"
#include "lock/advice.h"
#include "lock/backend.h"
#include "run/job.h"
#include "run/notify.h"

/* How often a wait is logged where no line can be kept up to date. */
static constexpr int64_t REPEAT_TIME = 60000 * DEADLINE_MS;
/* The room for describe(), which must not cut a suggested call. */
static constexpr size_t RIVAL_SIZE = 1200 + ADVICE_SIZE;

/* "held by ops@db3 pid 4711 for 3m12s (pg_dump)", and the like. */
static void
describe_holder(char *dst, size_t size, const struct lock_holder *h,
    const struct connection *server)
{
	char who[256], held[24], left[24], call[ADVICE_SIZE];
	int64_t age = (deadline_now() - h->learned) / DEADLINE_MS;
	const char *what =
	    h->owner.reason[0] != '\0' ? h->owner.reason : h->owner.command;
	const char *kept = h->survivors[0] != '\0' ? ", kept for " : "";

	owner_format(who, sizeof(who), &h->owner);
	duration_format(held, sizeof(held), h->since_ms + age);
	duration_format(
	    left, sizeof(left), h->ends_ms > age ? h->ends_ms - age : 0);
	if (h->state == SNAPSHOT_FORGOTTEN)
		snprintf(dst, size, "the server forgot who held it: free in %s",
		    left);
	/* Some kinds of lock tell no more than that there is one. */
	else if (!h->known && h->token[0] != '\0' && h->ends_ms < 0)
		snprintf(dst, size,
		    "held by token %s, which never expires (if its program is "
		    "gone, use '%s')",
		    h->token, advice_command(call, server, "reset", h->name));
	else if (!h->known && h->token[0] != '\0')
		snprintf(dst, size, "held by token %s, its lease ends in %s",
		    h->token, left);
	else if (!h->known)
		snprintf(dst, size,
		    h->state != SNAPSHOT_FREE ? "held by an unknown process"
					      : "no holder");
	else if (h->state == SNAPSHOT_COOLING)
		snprintf(dst, size,
		    "kept by --min-hold for %s more after %s (%s)", left, who,
		    what);
	else if (h->state == SNAPSHOT_GRANTED)
		snprintf(dst, size, "just granted to %s (%s)", who, what);
	else if (h->state == SNAPSHOT_REVOKED)
		snprintf(dst, size,
		    "reset, but still held by %s (%s)%s%s; '%s' frees it", who,
		    what, kept, h->survivors,
		    advice_command(call, server, "reset --now", h->name));
	else
		snprintf(dst, size, "held by %s for %s (%s)%s%s", who, held,
		    what, kept, h->survivors);
}

/*
 * That, and " and 2 more, 4 ahead"; of another name than the first: "'b' is
 * held by ..."
 */
static const char *
describe(char dst[static RIVAL_SIZE], const struct lock_holder *h,
    const struct job *job)
{
	char which[208] = "", more[32] = "", ahead[32] = "";
	char holder[896 + ADVICE_SIZE];

	if (h->local)
		return "its file is locked by another process on this host";
	if (h->data)
		return MESSAGE_HOLDS_DATA;
	if (h->name != job->lock->want.name)
		snprintf(which, sizeof(which), "'%.200s'%s ", h->name,
		    h->state == SNAPSHOT_FORGOTTEN	    ? ":"
		    : h->known || h->state != SNAPSHOT_FREE ? " is"
							    : " has");
	describe_holder(holder, sizeof(holder), h, job->server);
	if (h->known && h->also > 0)
		snprintf(more, sizeof(more), " and %" PRId64 " more", h->also);
	if (h->ahead > 0)
		snprintf(ahead, sizeof(ahead), ", %" PRId64 " ahead", h->ahead);
	snprintf(dst, RIVAL_SIZE, "%s%s%s%s", which, holder, more, ahead);
	return dst;
}

void
progress_warn(const struct lock *lock)
{
	const char *text = lock->backend->warning != nullptr
			       ? lock->backend->warning(lock)
			       : nullptr;

	if (text != nullptr)
		message_say(MESSAGE_WARNING, lock->want.name, "%s", text);
	if (lock->backend->drawback != nullptr &&
	    (text = lock->backend->drawback(lock->backend, &lock->want)) !=
		nullptr)
		message_say(MESSAGE_CHOICE, lock->want.name, "%s", text);
}

/*
 * Whether a user watches.  Cron's mail is only for what ends badly, and
 * flock(1) waits silently.
 */
static bool
is_watched(const struct job *job)
{
	return !job->spec->waiting.silent &&
	       (message_verbose() || isatty(STDERR_FILENO));
}

/*
 * This goes into cron's mail, too, since the wait may be long.  But if the
 * server must answer soon or not at all, it is enough to say at the end that it
 * did not.
 */
void
progress_outage(void *progress, const struct failure *f)
{
	struct progress *p = progress;
	const struct lock *lock = p->job->lock;
	bool answered = p->answered || p->job->outcome.answered;
	struct message_facts facts = job_facts(p->job, -1);

	if (f == nullptr && p->in_outage)
		message_tell(MESSAGE_RECOVERED, lock->want.name, &facts,
		    "the server answers again");
	p->in_outage =
	    f != nullptr &&
	    (is_watched(p->job) || (answered && !p->budget->nonblock) ||
		p->job->spec->waiting.if_unreachable == UNREACHABLE_WAIT);
	if (!p->in_outage)
		return;
	message_tell(MESSAGE_OUTAGE, lock->want.name, &facts,
	    "%s; still trying", f->text);
	notify_status(p->job->spec->caller.notify, f->text);
	p->repeat_at = 0; /* name the holder again afterwards */
}

/*
 * The holder comes first, since the line may be cut.  It is drawn each second,
 * so it has whole seconds.
 */
static bool
draw(const struct job *job, struct lock_holder h)
{
	int64_t age = (deadline_now() - h.learned) / DEADLINE_MS;
	char who[RIVAL_SIZE], ahead[40] = "", text[RIVAL_SIZE + 640];

	if (h.ahead > 0)
		snprintf(ahead, sizeof(ahead), ", %" PRId64 " ahead", h.ahead);
	h.ahead = 0;
	h.since_ms -= (h.since_ms + age) % 1000;
	if (h.ends_ms > age)
		h.ends_ms -= (h.ends_ms - age) % 1000;
	snprintf(text, sizeof(text), "waiting%s: %s; lock '%s'", ahead,
	    describe(who, &h, job), job->lock->want.name);
	return message_live(text);
}

/* Whether there is something new, or nothing was logged for a minute. */
static bool
is_news(struct progress *p, const struct lock_holder *h)
{
	char holder[sizeof(p->holder)] = "";
	int64_t now = deadline_now();

	if (h->known)
		owner_format(holder, sizeof(holder), &h->owner);
	if (now < p->repeat_at && strcmp(holder, p->holder) == 0)
		return false;
	memcpy(p->holder, holder, sizeof(holder));
	p->repeat_at = now + REPEAT_TIME;
	return true;
}

/* On a terminal this is one line that is kept up to date. */
bool
progress_waiting(void *progress, const struct lock_holder *holder)
{
	struct progress *p = progress;
	const struct job *job = p->job;
	const struct lock *lock = job->lock;
	const struct caller *caller = &job->spec->caller;
	struct message_facts facts = job_facts(job, -1);
	char rival[RIVAL_SIZE], text[RIVAL_SIZE + 40];
	/* A script's wait is not left silent by timeout(1)'s process group. */
	bool drawn =
	    is_watched(job) && !caller->dumb &&
	    (job->command.argv != nullptr || message_in_foreground()) &&
	    draw(job, *holder);

	if (!is_news(p, holder))
		return true;
	snprintf(
	    text, sizeof(text), "waiting: %s", describe(rival, holder, job));
	notify_status(caller->notify, text);
	if (is_watched(job) && !drawn)
		message_tell(
		    MESSAGE_WAITING, lock->want.name, &facts, "%s", text);
	return is_watched(job) || caller->notify != nullptr;
}

void
progress_acquired(const struct job *job)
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

void
progress_not_run(const struct job *job, enum message_event event, int status,
    const char *why)
{
	struct message_facts facts = job_facts(job, status);
	/* "cannot run ..." says it already. */
	bool said = event == MESSAGE_FAILED &&
		    (status == STATUS_NOEXEC || status == STATUS_NOTFOUND);

	message_tell(event, job->spec->lock.name, &facts, "%s%s", why,
	    job->command.argv != nullptr && !said ? MESSAGE_NOT_RUN : "");
}

/* The message for a run that --once-per skips because of the success H. */
static void
describe_success(char *dst, size_t size, const struct lock_holder *h)
{
	char who[256] = "another process", ago[24], left[24];

	if (h->known)
		owner_format(who, sizeof(who), &h->owner);
	snprintf(dst, size,
	    "skipped: the run that %s started %s ago succeeded "
	    "(%s), and counts for this one; the next run is allowed %s%s",
	    who, duration_format(ago, sizeof(ago), h->since_ms),
	    h->owner.command, h->ends_ms > 0 ? "in " : "now",
	    h->ends_ms > 0 ? duration_format(left, sizeof(left), h->ends_ms)
			   : "");
}

void
progress_given_up(
    const struct job *job, enum result result, int status, bool skip)
{
	const struct lock_request *want = &job->spec->lock;
	const struct lock_holder *h = &job->outcome.holder;
	char buffer[RIVAL_SIZE], wait[24], text[RIVAL_SIZE + 140];
	const char *rival;
	/* On a terminal, silence would look like a success. */
	bool by_hand =
	    want->schedule != nullptr && !want->rerun && isatty(STDERR_FILENO);

	/* With -E 0 this is no news, except under --verbose. */
	if ((status == 0 || skip) && !message_verbose() && !by_hand)
		return;
	if (job->spec->waiting.silent && result == RESULT_BUSY)
		return;
	rival = describe(buffer, h, job);
	if (result == RESULT_NEEDLESS && want->schedule != nullptr)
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
		    " (add --rerun to run it %s)",
		    result == RESULT_NEEDLESS || h->state == SNAPSHOT_COOLING
			? "now"
			: "once the lock is free");
	progress_not_run(job,
	    result == RESULT_BUSY || result == RESULT_SENT_HOME || want->rerun
		? MESSAGE_BUSY
		: MESSAGE_SKIPPED,
	    status, text);
}
