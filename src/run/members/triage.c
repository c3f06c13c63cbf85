/* SPDX-License-Identifier: MIT */
#include "run/members/triage.h"

#include <signal.h>
#include <sys/wait.h>

#include "base/error/status.h"
#include "run/members/interrupt.h"

bool
triage_is_cleanup(const struct triage_job *job, const struct triage_process *p)
{
	/* Where the signal is only a guess, a new child must support it. */
	return (job->group_signals & p->parent_traps) != 0 &&
	       (!job->unwatched || p->birth >= TRIAGE_IN_HANDLER);
}

bool
triage_is_step(const struct triage_process *p)
{
	return p->tie == TRIAGE_AWAITED || p->tie == TRIAGE_CONTESTED ||
	       (p->tie <= TRIAGE_UNCLEAR && p->worker && !p->orphan);
}

bool
triage_is_detached_worker(const struct triage_process *p)
{
	return p->worker && p->left_session && !p->orphan;
}

/* Whether the job could still start something after a signal. */
static bool
may_have_run_handler(const struct triage_job *job)
{
	/* Shells always catch INT.  An EXIT trap catches TERM too. */
	uint64_t needed = SIGNAL_BIT(SIGTERM);

	if (job->running || (job->wstatus != -1 && WIFEXITED(job->wstatus)))
		return true;
	if (job->step_traps && job->wstatus != SIGKILL)
		return true;
	if (job->wstatus != -1)
		needed |= SIGNAL_BIT(WTERMSIG(job->wstatus));
	return (job->handled & needed) == needed;
}

/* This is what daemon(3) does.  setsid(1) calls exec afterwards. */
static bool
has_daemonized(const struct triage_process *p)
{
	return p->left_session && p->forked && p->input >= TRAITS_NULL;
}

/* Whether the starter of an orphan exited without it, and was not killed. */
static bool
was_left(const struct triage_job *job, const struct triage_process *p)
{
	bool undisturbed = job->running && p->birth != TRIAGE_BEFORE_SIGNAL;

	/* Some launchers wait until their daemon reports that it is ready. */
	if (p->tie == TRIAGE_AWAITED)
		return undisturbed && has_daemonized(p);
	if (p->task)
		return false;
	if (p->missed || (undisturbed && !job->phase.killing))
		return true;
	/* The workers of ansible-playbook detach just as daemons do. */
	if (p->worker || (job->phase.lingering && !p->left_session))
		return false;
	if (p->tie == TRIAGE_NEW && has_daemonized(p))
		return true;
	if (job->phase.killing)
		return false;
	return p->birth == TRIAGE_AFTER_END ||
	       (p->birth == TRIAGE_IN_HANDLER && may_have_run_handler(job));
}

/* The same question, where the answer is only likely. */
static bool
seems_left(const struct triage_job *job, const struct triage_process *p)
{
	/* A step has the job's input; in "step & wait" it ignores QUIT. */
	bool like_service =
	    p->input == TRAITS_NULL_READ && !p->ignores_quit && !p->opaque;

	/* pg_ctl polls until its server is up, and may have exited just now. */
	if (p->server && p->left_session && p->input >= TRAITS_NULL &&
	    !p->unread && (p->tie == TRIAGE_NEW || p->tie == TRIAGE_UNCLEAR))
		return true;
	if (p->tie != TRIAGE_NEW || !p->left_session || p->worker ||
	    job->phase.killing)
		return false;
	/* A process that dies of its own write was not waiting for a step. */
	if (job->wstatus == SIGPIPE)
		return true;
	/* If netflock has missed the signal, a trap can have run for long. */
	return like_service && may_have_run_handler(job) &&
	       p->birth == TRIAGE_EARLIER;
}

static enum triage_tie
tie_to_parent(const struct triage_job *job, const struct triage_process *p)
{
	/* A shell that a signal takes out of "wait" only seems to go on. */
	bool disturbed = job->unknown || p->birth == TRIAGE_BEFORE_SIGNAL ||
			 (!job->running && p->birth == TRIAGE_EARLIER);
	/* With a descriptor, only those that have closed it need a verdict. */
	bool only_nohup = !p->left_session && !job->descriptor;

	if (p->tie == TRIAGE_AWAITED || p->starter == STARTER_WAITS)
		return TRIAGE_AWAITED;
	if (p->starter == STARTER_WAITS_FOR_SOME)
		return TRIAGE_CONTESTED;
	if (p->starter == STARTER_ATTACHED)
		return TRIAGE_ATTACHED;
	if (p->starter == STARTER_MAY_WAIT || p->starter == STARTER_POLLS ||
	    (p->starter == STARTER_DISOWNS && p->tie == TRIAGE_CONTESTED))
		return p->tie == TRIAGE_CONTESTED ? p->tie : TRIAGE_UNCLEAR;
	if (p->starter != STARTER_UNKNOWN && !disturbed)
		return p->starter == STARTER_PAUSES && only_nohup
			   ? TRIAGE_UNCLEAR
			   : TRIAGE_WENT_ON;
	if (p->tie == TRIAGE_INHERITED ||
	    (p->tie == TRIAGE_NEW && !(p->young && p->seen)))
		return TRIAGE_UNCLEAR;
	return p->tie;
}

enum triage_tie
triage_tie(const struct triage_job *job, const struct triage_process *p)
{
	if (p->ancestor >= TRIAGE_PRESUMED_DAEMON)
		return TRIAGE_INHERITED;
	if (p->essential)
		return TRIAGE_AWAITED;
	if (p->ancestor == TRIAGE_DOUBTFUL)
		return TRIAGE_UNCLEAR;
	if (!p->orphan)
		return tie_to_parent(job, p);
	if (p->tie == TRIAGE_INHERITED || !p->seen || job->unknown)
		return p->tie;
	if (was_left(job, p))
		return TRIAGE_LEFT;
	return seems_left(job, p) ? TRIAGE_WENT_ON : p->tie;
}

/* "service 9>&- &" gives up the lock.  A mere exit status cannot undo that. */
static bool
has_declined_lock(const struct triage_job *job, const struct triage_process *p)
{
	return job->descriptor && job->phase.waiting && job->wstatus != -1 &&
	       p->tie != TRIAGE_AWAITED && p->tie != TRIAGE_CONTESTED &&
	       p->birth != TRIAGE_AFTER_END && p->seen && !p->unread &&
	       (p->input == TRAITS_NULL_READ || (p->nohup && p->ignores_quit));
}

/*
 * In doubt, an interruption only keeps the lock, but a loss kills.  A service
 * with 9>&- survives that even if the later steps have 9>&- too.
 */
static bool
is_exempt_from_loss(
    const struct triage_job *job, const struct triage_process *p)
{
	return !job->phase.sparing && p->tie == TRIAGE_UNCLEAR &&
	       p->history.disowned && p->left_session && !p->orphan;
}

static bool
has_detached(const struct triage_job *job, const struct triage_process *p)
{
	if (p->left_session || !p->nohup)
		return p->left_session;
	if (p->tie == TRIAGE_NEW && p->input == TRAITS_INHERITED &&
	    !p->ignores_quit) /* it had no "&" */
		return false;
	/* A service has its own log, or has closed the lock's descriptor. */
	return p->tie == TRIAGE_LEFT || !p->shares_output || job->descriptor;
}

static enum triage_verdict
verdict_after_interruption(
    const struct triage_job *job, const struct triage_process *p)
{
	if (p->tie == TRIAGE_INHERITED || (p->older && !p->essential) ||
	    has_declined_lock(job, p))
		return TRIAGE_DAEMON;
	if (p->lingers || (p->ancestor == TRIAGE_DOUBTFUL && !p->essential))
		return TRIAGE_DOUBTFUL;
	if (p->tie == TRIAGE_AWAITED || p->tie == TRIAGE_ATTACHED ||
	    !has_detached(job, p))
		return TRIAGE_WORK;
	if (p->tie == TRIAGE_WENT_ON || is_exempt_from_loss(job, p))
		return TRIAGE_PRESUMED_DAEMON;
	return p->tie == TRIAGE_LEFT ? TRIAGE_DAEMON : TRIAGE_DOUBTFUL;
}

/* design.md: an inner timeout */
static bool
was_cut_off(const struct triage_job *job, const struct triage_process *p)
{
	int status = interrupt_status(job->wstatus);
	/* The last two are from --preserve-status. */
	bool expired = status == STATUS_TIMEOUT || status == 128 + SIGKILL ||
		       status == 128 + SIGTERM || status == 128 + SIGINT;

	/* ansible-playbook turns Ctrl-C into an ordinary failure. */
	if (p->task && status > 0)
		return true;
	return p->ancestor == TRIAGE_DOUBTFUL ||
	       (p->orphan && (p->timed_step || (expired && p->under_timeout)));
}

enum triage_verdict
triage_verdict(const struct triage_job *job, const struct triage_process *p)
{
	enum triage_verdict verdict = verdict_after_interruption(job, p);

	if (verdict >= TRIAGE_PRESUMED_DAEMON)
		return job->phase.ended_normally && !was_cut_off(job, p)
			   ? TRIAGE_DAEMON
			   : verdict;
	/* From now on, a new process can only stem from one in doubt. */
	if (job->phase.lingering)
		return p->verdict >= TRIAGE_PRESUMED_DAEMON ? p->verdict
							    : TRIAGE_DOUBTFUL;
	if (job->phase.ended_normally)
		return was_cut_off(job, p) ? TRIAGE_DOUBTFUL : TRIAGE_DAEMON;
	return verdict;
}
