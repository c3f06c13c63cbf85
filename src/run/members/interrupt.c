/* SPDX-License-Identifier: MIT */
#include "run/members/interrupt.h"

#include <signal.h>
#include <sys/wait.h>

#include "base/error/status.h"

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

bool
interrupt_is_news(int wstatus, uint64_t seen)
{
	uint64_t signal;

	if (wstatus == -1)
		return seen != 0;
	if (interrupt_status(wstatus) == STATUS_TIMEOUT)
		return true;
	signal = WIFSIGNALED(wstatus)
		     ? SIGNAL_BIT(WTERMSIG(wstatus))
		     : reported_signal(wstatus) & INTERRUPT_SIGNALS;
	return (signal & ~(seen & INTERRUPT_SIGNALS)) != 0;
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

/* design.md: a script's status */
static bool
may_be_interrupted(const struct interrupt_facts *facts)
{
	if (facts->wstatus == -1)
		return true;
	return facts->unwatched && facts->wstatus != 0 &&
	       (facts->to_group != 0 ||
		   has_stop_request(
		       reported_signal(facts->wstatus), facts->wstatus));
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
	/* That is a reason to keep the lock, but not to kill. */
	return may_be_interrupted(facts) ? INTERRUPT_WAIT_WORK
					 : INTERRUPT_LEAVE;
}

/* design.md: a deleted file */
enum interrupt_action
interrupt_decide(const struct interrupt_facts *facts)
{
	enum interrupt_action action = decide(facts);
	bool user_decides = facts->wait_all || facts->kill_all ||
			    has_stop_request(facts->received, facts->wstatus);

	if (facts->advisory && !user_decides)
		return INTERRUPT_LEAVE;
	if (facts->abandoned)
		return action != INTERRUPT_LEAVE ? INTERRUPT_WAIT_WORK : action;
	if (action == INTERRUPT_LEAVE && !facts->running &&
	    interrupt_status(facts->wstatus) == STATUS_TIMEOUT)
		return INTERRUPT_WAIT_TIMED;
	return action;
}

uint64_t
interrupt_traps(const struct traits *t)
{
	uint64_t traps = t->caught & INTERRUPT_SIGNALS;

	if (t->opaque)
		return INTERRUPT_SIGNALS;
	/* Shells catch INT even without a trap. */
	return traits_is_shell(t) && traps == SIGNAL_BIT(SIGINT) ? 0 : traps;
}
