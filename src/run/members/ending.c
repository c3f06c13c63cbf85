/* SPDX-License-Identifier: MIT */
#include "run/members/ending.h"

#include <sys/wait.h>

#include "base/error/status.h"

int
ending_status(int wstatus)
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
ending_is_news(int wstatus, uint64_t seen)
{
	uint64_t signal;

	if (wstatus == -1)
		return seen != 0;
	if (ending_status(wstatus) == STATUS_TIMEOUT)
		return true;
	signal = WIFSIGNALED(wstatus) ? SIGNAL_BIT(WTERMSIG(wstatus))
				      : reported_signal(wstatus) & SIGNAL_STOPS;
	return (signal & ~(seen & SIGNAL_STOPS)) != 0;
}

static uint64_t
fatal_signal(const struct ending_facts *facts)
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
	return (signals & SIGNAL_REQUESTS) != 0 ||
	       ((signals & SIGNAL_BIT(SIGHUP)) != 0 && wstatus != 0);
}

/*
 * design.md: a script's status.  Without a trap, a status of 128 + N is that of
 * a child, as after "kill $!; wait $!".  That is a failure like any other.
 */
static bool
may_be_interrupted(const struct ending_facts *facts)
{
	uint64_t reported = reported_signal(facts->wstatus) & ~facts->untrapped;

	if (facts->wstatus == -1)
		return true;
	return facts->unwatched && facts->wstatus != 0 &&
	       (facts->to_group != 0 ||
		   has_stop_request(reported, facts->wstatus));
}

static enum ending
decide(const struct ending_facts *facts)
{
	uint64_t fatal = fatal_signal(facts);
	/* flock has no handlers, so only a signal keeps it from reporting. */
	uint64_t received =
	    facts->received | (facts->waiter_died ? SIGNAL_BIT(SIGTERM) : 0);

	if (facts->running)
		return ENDING_NORMAL;
	if (facts->kill_all || (facts->wait_all && (fatal & received) != 0))
		return ENDING_STOP_ALL;
	if (facts->wait_all)
		return ENDING_WAIT_ALL;
	if (fatal != 0 || has_stop_request(received, facts->wstatus))
		return ENDING_INTERRUPTED;
	/* That is a reason to keep the lock, but not to kill. */
	if (may_be_interrupted(facts))
		return ENDING_UNCERTAIN;
	if (ending_status(facts->wstatus) == STATUS_TIMEOUT)
		return ENDING_INNER_TIMEOUT;
	/* design.md: a failed job */
	return facts->wstatus != 0 && !facts->descriptor ? ENDING_FAILED
							 : ENDING_NORMAL;
}

/* design.md: a deleted file */
enum ending
ending_decide(const struct ending_facts *facts)
{
	enum ending ending = decide(facts);
	bool user_decides = facts->wait_all || facts->kill_all ||
			    has_stop_request(facts->received, facts->wstatus);

	if (facts->advisory && !user_decides)
		return ENDING_NORMAL;
	return facts->abandoned && !ending_is_own(ending) ? ENDING_UNCERTAIN
							  : ending;
}

bool
ending_is_own(enum ending ending)
{
	return ending == ENDING_NORMAL || ending == ENDING_FAILED ||
	       ending == ENDING_INNER_TIMEOUT;
}

bool
ending_lingers(enum ending ending)
{
	return ending == ENDING_LINGERING || ending == ENDING_LINGERING_RESET;
}
