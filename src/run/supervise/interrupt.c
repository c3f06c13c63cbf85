/* SPDX-License-Identifier: MIT */
#include "run/supervise/interrupt.h"

#include <signal.h>
#include <sys/wait.h>

bool
interrupt_is_stop_signal(int number)
{
	return (SIGNAL_BIT(number) & INTERRUPT_SIGNALS) != 0;
}

int
interrupt_status(int wstatus)
{
	if (wstatus == -1)
		return -1;
	return WIFSIGNALED(wstatus) ? 128 + WTERMSIG(wstatus)
				    : WEXITSTATUS(wstatus);
}

/* The signal that an exit status of 128 + N stands for, as a set. */
static uint64_t
reported_signal(int wstatus)
{
	int number = WIFEXITED(wstatus) ? WEXITSTATUS(wstatus) - 128 : 0;

	return number >= 1 && number <= 64 ? SIGNAL_BIT(number) : 0;
}

static uint64_t
fatal_signal(const struct interrupt_facts *facts)
{
	if (facts->running || facts->wstatus == -1)
		return 0;
	if (WIFSIGNALED(facts->wstatus))
		return SIGNAL_BIT(WTERMSIG(facts->wstatus));
	return reported_signal(facts->wstatus) & facts->forwarded;
}

/* HUP also means "reload", so it counts only together with a failure. */
static bool
has_stop_request(uint64_t signals, int wstatus)
{
	return (signals & INTERRUPT_REQUESTS) != 0 ||
	       ((signals & SIGNAL_BIT(SIGHUP)) != 0 && wstatus != 0);
}

static enum interrupt_action
decide(const struct interrupt_facts *facts)
{
	uint64_t fatal = fatal_signal(facts);
	/* flock has no handlers, so only a signal keeps it from reporting. */
	uint64_t received =
	    facts->received | (facts->waiter_died ? SIGNAL_BIT(SIGTERM) : 0);

	if (facts->running)
		return INTERRUPT_LEAVE;
	if (facts->kill_all || (facts->wait_all && (fatal & received) != 0))
		return INTERRUPT_STOP_ALL;
	if (facts->wait_all)
		return INTERRUPT_WAIT;
	if (fatal != 0 || has_stop_request(received, facts->wstatus))
		return INTERRUPT_STOP_WORK;
	/* An inference is a reason to keep the lock, but not to kill. */
	if (facts->unwatched &&
	    has_stop_request(reported_signal(facts->wstatus), facts->wstatus))
		return INTERRUPT_WAIT_WORK;
	return facts->inferred ? INTERRUPT_WAIT_WORK : INTERRUPT_LEAVE;
}

/* design.md: a deleted file */
enum interrupt_action
interrupt_decide(const struct interrupt_facts *facts)
{
	enum interrupt_action action = decide(facts);

	return facts->abandoned && action != INTERRUPT_LEAVE
		   ? INTERRUPT_WAIT_WORK
		   : action;
}

uint64_t
interrupt_traps(const struct traits *t)
{
	uint64_t traps = t->caught & INTERRUPT_SIGNALS;

	/* Shells catch INT even without a trap. */
	return traits_is_shell(t) && traps == SIGNAL_BIT(SIGINT) ? 0 : traps;
}

bool
interrupt_is_cleanup(
    const struct interrupt_job *job, const struct interrupt_process *p)
{
	/* Where the signal is only a guess, a new child must support it. */
	return (job->group_signals & p->parent_traps) != 0 &&
	       (!job->unwatched || p->birth >= INTERRUPT_IN_HANDLER);
}

/* Whether the job could still start something after a signal. */
static bool
may_have_run_handler(const struct interrupt_job *job)
{
	/*
	 * Shells catch INT even without a trap; an EXIT trap catches TERM too.
	 */
	uint64_t needed = SIGNAL_BIT(SIGTERM);

	if (job->running || (job->wstatus != -1 && WIFEXITED(job->wstatus)))
		return true;
	if (job->step_traps && job->wstatus != SIGKILL)
		return true;
	if (job->wstatus != -1)
		needed |= SIGNAL_BIT(WTERMSIG(job->wstatus));
	return (job->handled & needed) == needed;
}

/*
 * Whether P has done what daemon(3) does.  A step gets its session before exec.
 */
static bool
has_daemonized(const struct interrupt_process *p)
{
	return p->left_session && p->forked && p->input >= TRAITS_NULL;
}

/* The same question as below, for an orphan that no survey has classified. */
static bool
was_left_unobserved(
    const struct interrupt_job *job, const struct interrupt_process *p)
{
	/* A process that dies of its own write was not waiting for a step. */
	if (job->wstatus == SIGPIPE)
		return true;
	if (!may_have_run_handler(job) || !p->left_session)
		return false;
	if (p->hidden)
		return true;
	/* A step has the job's input; in "step & wait" it ignores QUIT. */
	return p->input == TRAITS_NULL_READ &&
	       (p->birth == INTERRUPT_EARLIER || !p->ignores_quit);
}

/* Whether the starter of an orphan exited without it, and was not killed. */
static bool
was_left(const struct interrupt_job *job, const struct interrupt_process *p)
{
	bool undisturbed = job->running && p->birth != INTERRUPT_BEFORE_SIGNAL;

	/* Some launchers wait until their daemon reports that it is ready. */
	if (p->tie == INTERRUPT_AWAITED)
		return undisturbed && has_daemonized(p);
	if (p->missed || has_daemonized(p))
		return true;
	if (job->killing)
		return false;
	if (undisturbed || p->birth == INTERRUPT_AFTER_END)
		return true;
	if (p->birth == INTERRUPT_IN_HANDLER && may_have_run_handler(job))
		return true;
	return p->tie == INTERRUPT_NEW && was_left_unobserved(job, p);
}

static enum interrupt_tie
tie_to_parent(
    const struct interrupt_job *job, const struct interrupt_process *p)
{
	/* A shell that a signal takes out of "wait" only seems to go on. */
	bool disturbed = p->birth == INTERRUPT_BEFORE_SIGNAL ||
			 (!job->running && p->birth == INTERRUPT_EARLIER);
	bool went_on = p->starter == STARTER_WENT_ON ||
		       p->starter == STARTER_MAY_WAIT ||
		       (p->starter == STARTER_RUNS && !p->young && !disturbed);

	if (p->tie == INTERRUPT_AWAITED || p->starter == STARTER_WAITS)
		return INTERRUPT_AWAITED;
	/* nohup alone is too weak a sign to outweigh a doubt. */
	if (p->starter == STARTER_MAY_WAIT && !p->left_session &&
	    !job->descriptor)
		return INTERRUPT_UNCLEAR;
	if (p->tie == INTERRUPT_DETACHED)
		return p->tie;
	if (went_on && !(disturbed && p->tie == INTERRUPT_UNCLEAR))
		return p->redirected ? INTERRUPT_DETACHED
				     : INTERRUPT_BACKGROUND;
	if (p->tie == INTERRUPT_BACKGROUND)
		return p->tie;
	return p->young ? INTERRUPT_NEW : INTERRUPT_UNCLEAR;
}

enum interrupt_tie
interrupt_tie(
    const struct interrupt_job *job, const struct interrupt_process *p)
{
	if (p->inherits)
		return INTERRUPT_INHERITED;
	if (p->essential)
		return INTERRUPT_AWAITED;
	if (!p->orphan)
		return tie_to_parent(job, p);
	if (p->tie == INTERRUPT_INHERITED || !p->seen)
		return p->tie;
	return was_left(job, p) ? INTERRUPT_DETACHED : p->tie;
}

/*
 * "service 9>&- &" gives up the lock, and a mere exit status cannot undo that.
 */
static bool
has_declined_lock(
    const struct interrupt_job *job, const struct interrupt_process *p)
{
	return job->descriptor && job->waiting && job->wstatus != -1 &&
	       p->tie != INTERRUPT_AWAITED && p->birth != INTERRUPT_AFTER_END &&
	       (p->input == TRAITS_NULL_READ || (p->nohup && p->ignores_quit));
}

bool
interrupt_spares(
    const struct interrupt_job *job, const struct interrupt_process *p)
{
	if (p->tie == INTERRUPT_INHERITED || (p->older && !p->essential) ||
	    has_declined_lock(job, p))
		return true;
	if (p->tie != INTERRUPT_DETACHED && p->tie != INTERRUPT_BACKGROUND)
		return false;
	/* A service has its own log, or has closed the lock's descriptor. */
	return p->left_session ||
	       (p->nohup && (p->tie == INTERRUPT_DETACHED || job->descriptor));
}
