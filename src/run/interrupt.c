/* SPDX-License-Identifier: MIT */
#include "run/interrupt.h"

#include <signal.h>
#include <sys/wait.h>

#define STOP_REQUESTS                                     \
	(INTERRUPT_BIT(SIGTERM) | INTERRUPT_BIT(SIGINT) | \
	    INTERRUPT_BIT(SIGQUIT))

/* The signal that an exit status of 128 + N stands for, as a set. */
static uint64_t
reported_signal(int wstatus)
{
	int number = WIFEXITED(wstatus) ? WEXITSTATUS(wstatus) - 128 : 0;

	return number >= 1 && number <= 64 ? INTERRUPT_BIT(number) : 0;
}

static uint64_t
fatal_signal(const struct interrupt_facts *facts)
{
	if (facts->wstatus == -1)
		return 0;
	if (WIFSIGNALED(facts->wstatus))
		return INTERRUPT_BIT(WTERMSIG(facts->wstatus));
	return reported_signal(facts->wstatus) & facts->forwarded;
}

/* HUP also means "reload", so it counts only together with a failure. */
static bool
was_asked_to_stop(const struct interrupt_facts *facts)
{
	uint64_t signals = facts->received;

	if (facts->unwatched)
		signals |= reported_signal(facts->wstatus);
	return (signals & STOP_REQUESTS) != 0 ||
	       ((signals & INTERRUPT_BIT(SIGHUP)) != 0 && facts->wstatus != 0);
}

enum interrupt_action
interrupt_decide(const struct interrupt_facts *facts)
{
	uint64_t fatal = fatal_signal(facts);

	if (facts->kill_all || (fatal & facts->received) != 0)
		return INTERRUPT_STOP_ALL;
	if (facts->wait_all)
		return INTERRUPT_WAIT;
	if (fatal != 0)
		return INTERRUPT_STOP_ALL;
	return was_asked_to_stop(facts) ? INTERRUPT_STOP_SESSION
					: INTERRUPT_LEAVE;
}
