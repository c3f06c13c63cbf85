/* SPDX-License-Identifier: MIT */
#include "run/job.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "lock/backend.h"
#include "options/options.h"
#include "redis/session/session.h"
#include "run/descriptor/holders.h"
#include "run/notify.h"
#include "run/supervise/ping.h"
#include "run/workload/script.h"
#include "run/workload/traits.h"

_Static_assert(OPTIONS_WITH_MAX + 1 == LOCK_NAMES_MAX, "NAME and --with");

#define HOUR_MS (INT64_C(3600) * 1000)
/* With the default --stop-timeout and a release, this fits Docker's 10 s. */
#define SHUTDOWN_GRACE (3000 * DEADLINE_MS)

static void
take_options(struct job *job, const struct options *o)
{
	memset(job, 0, sizeof(*job));
	job->policy = (struct plan_policy){
		.max_runtime = o->max_runtime_ms * DEADLINE_MS,
		.stop_timeout = o->stop_ms >= 0 ? o->stop_ms * DEADLINE_MS
						: o->terms.kill_after,
		.shutdown_grace = deadline_min(o->terms.kill_after,
		    o->sets_kill_after ? DEADLINE_NEVER : SHUTDOWN_GRACE),
		.stop_signal = o->signal,
		.foreground = o->fd == -1 && o->argv != NULL,
		.warn_only = o->on_lost == OPTIONS_WARN,
		.init = o->argv != NULL && getpid() == 1,
		.wait_all = o->wait_all, .kill_all = o->kill_all };
	job->command = (struct command){ .argv = o->argv,
		.closed_fds = o->closed_fds, .signals = &job->signals,
		.scheduling = &job->scheduling, .streams = { -1, -1 } };
	job->notify = o->ready ? o->notify : NULL;
	job->variables = o->variables;
	job->keeps_definition = o->crontab != NULL;
	job->scrub = o->scrub_env;
	job->chain = o->chain;
	job->link = job->relay = job->fdlock.marker.probe = -1;
	job->keep_output = job->policy.foreground ? (size_t)o->keep_output : 0;
	job->detached = o->flock.no_fork && o->argv != NULL;
	job->attended = o->flock.called && !o->flock.no_fork && o->argv != NULL;
	job->work.pidfd = job->work.event_fd = job->work.wstatus = -1;
	job->work.input = traits_keep_input();
	job->work.reap_at = DEADLINE_NEVER;
	owner_self(&job->owner, o->login, o->argv, o->reason);
}

/*
 * How much sooner the next run may come because clocks are put forward.  Hourly
 * runs are not concerned: the one in the hour that is left out is left out,
 * too.  From three hours on it can be an hour, at twelve hours three (Casey).
 */
static int64_t
clocks_forward(int64_t period_ms)
{
	return period_ms < 3 * HOUR_MS
	    ? 0 : deadline_min(period_ms / 5 * 2, 4 * HOUR_MS);
}

int64_t
job_once_window(int64_t period_ms)
{
	int64_t sooner = period_ms / 10, forward = clocks_forward(period_ms);

	return period_ms - (sooner > forward ? sooner : forward);
}

/* What a file says of slots is not for locks that have none. */
static int
limit(const struct options *o)
{
	bool counts = (o->backend->can & LOCK_HAS_SLOTS) != 0;

	return counts || o->limit == 0 ? o->limit : 1;
}

int
job_make_lock(struct job *job, const struct options *o, struct failure *f)
{
	char name[32] = "";
	struct lock *lock;
	struct session_settings settings = options_session(o, name);
	struct lock_request request = { .backend = o->backend,
		.name = o->name, .prefix = o->prefix,
		.chain = job->waiting_chain != NULL ? job->waiting_chain : o->chain,
		.with = o->with, .with_count = o->with_count,
		.owner = &job->owner, .terms = o->terms, .limit = limit(o),
		.token = o->token, .handback = o->argv == NULL && o->fd == -1,
		.renewed = o->argv != NULL || o->background,
		.min_hold_ms = o->min_hold_ms,
		.once_ms = job_once_window(o->once_ms),
		.schedule = o->schedule, .due_ms = o->due_ms,
		.grace_ms = o->grace_ms, .attempts = o->attempts,
		.argv = o->argv, .rerun = o->rerun,
		.keeps_definition = job->keeps_definition,
		.keep_history = o->keep_history,
		/* Without a command there is no exit status to record. */
		.summary_ms = o->argv != NULL ? o->keep_summary_ms : -1,
		.sets_history = o->argv != NULL && o->sets_history,
		.sets_summary = o->argv != NULL && o->sets_summary,
		.endless = o->endless, .poll_ms = o->poll_ms,
		.signal_ms = o->signal_ms,
		.replace_at = o->replace ? deadline_now() : 0 };

	request.default_ttl = o->default_ttl && request.renewed;
	settings.detects_cluster = request.default_ttl && !settings.no_cluster;
	snprintf(name, sizeof(name), "netflock-%d", (int)getpid());
	lock = lock_new(&request, &settings, f);
	if (lock == NULL)
		return -1;
	lock_free(job->lock);
	job->lock = lock;
	return 0;
}

static int
find_command(struct job *job, const struct options *o, struct failure *f)
{
	job->work.kind = &command_kind;
	job->command.search = o->search;
	return command_find(&job->command, f);
}

/* Without --pid others see whoever has started us. */
static int
find_script(struct job *job, const struct options *o, struct failure *f)
{
	pid_t pid = o->pid > 0 ? (pid_t)o->pid : getppid();

	if (o->pid > 0 &&
	    script_find(&job->work, pid, !job->policy.warn_only, f) == -1)
		return -1;
	if (pid > 0)
		owner_process(&job->owner, pid);
	return 0;
}

/* Others see the command of flock, or else whoever has started us. */
static int
find_holders(struct job *job, const struct options *o, struct failure *f)
{
	struct fdlock *l = &job->fdlock;

	if (marker_open(&l->marker, o->fd, f) == -1 ||
	    holders_prepare(&job->work, &l->marker, &l->witness, f) == -1)
		return -1;
	return o->argv == NULL ? find_script(job, o, f) : 0;
}

int
job_prepare(struct job *job, const struct options *o, struct failure *f)
{
	take_options(job, o);
	scheduling_take(&job->scheduling);
	if (signals_take(&job->signals) == -1)
		return failure_set(f, STATUS_OS, "cannot set up signal "
		    "handling: %s",
		    strerror(errno));
	/* An unlock must also succeed for a file that cannot be reopened. */
	if (o->flock.local && o->unlock)
		(void)marker_open(&job->fdlock.marker, o->fd, NULL);
	if (o->flock.local)
		return 0;
	if ((o->fd != -1 ? find_holders : o->argv != NULL ? find_command
	    : find_script)(job, o, f) == -1)
		return -1;
	return o->unlock ? 0 : job_make_lock(job, o, f);
}

/*
 * design.md: ping before -n.  Keepers that shared the lock leave gaps between the
 * indexes.  Each unused index costs a system call, which a plain run would notice.
 */
void
job_ping(const struct job *job, const struct options *o)
{
	ping_keepers(&(struct ping){ .name = o->name,
	    .gap = o->background ? 128 : 8,
	    .until = deadline_now() + o->terms.io,
	    .interrupt_fd = job->signals.fd });
}

void
job_ready(const struct job *job)
{
	int error = notify_send(job->notify, "READY=1");

	if (error != 0)
		message_say(MESSAGE_WARNING, job->lock->want.name,
		    "cannot notify NOTIFY_SOCKET '%s' that the command has "
		    "started: %s", job->notify, strerror(error));
}

struct message_facts
job_facts(const struct job *job, int status)
{
	const struct lock *lock = job->lock;
	int64_t now = deadline_now();
	struct message_facts facts = { NULL, -1, -1, -1, status };

	if (job->acquired != 0) {
		facts.waited_ms = job->waited_ms;
		facts.held_ms = (now - job->acquired) / DEADLINE_MS;
		facts.fence = lock->fence;
	} else if (job->began != 0) {
		facts.waited_ms = (now - job->began) / DEADLINE_MS;
		if (job->outcome.holder.known)
			facts.holder = &job->outcome.holder.owner;
	}
	return facts;
}
