/* SPDX-License-Identifier: MIT */
/*
 * The sentry is an idle child of the front that stays in the caller's process
 * group, and records the stop signals that it receives.  The kernel does not
 * tell a recipient whether kill(2) named its group, but nobody has a reason to
 * signal the sentry alone.
 *
 * Steps of use: the keeper sets "wanted" and wakes the front.  The front calls
 * sentry_start_if_wanted(), sentry_reaped() for each child that it reaps, and
 * sentry_stop() at its end.
 *
 * Only its sentry shows that a script has got a signal.  The front calls
 * sentry_start_for_script() before it leaves the script's session.
 */
#ifndef SENTRY_H
#define SENTRY_H

#include <signal.h>
#include <stdatomic.h>
#include <stdint.h>
#include <sys/types.h>

struct moment_cell;
struct tree_process;

/* In shared memory; all zeros at first. */
struct sentry {
	_Atomic bool wanted;
	_Atomic pid_t pid;	   /* 0: not started; -1: gone, or failed */
	_Atomic uint64_t received; /* SIGNAL_BITs */
	/* When a process last sent each signal.  A reader may reset it to 0. */
	_Atomic int64_t received_at[SIGTERM + 1];
	_Atomic bool complete; /* "received" is final: the script has ended */
};

/* If this fails, there is no sentry, and every signal is forwarded. */
void sentry_start_if_wanted(struct sentry *s);
/* The stop signals must be blocked.  SIGNALLED gets the time of each. */
void sentry_start_for_script(struct sentry *s,
    const struct tree_process *script, struct moment_cell *signalled);
/* The SIGNAL_BITs that may not be in "received" yet; KILL if it was killed. */
uint64_t sentry_pending(const struct sentry *s);
void sentry_reaped(struct sentry *s, pid_t child);
void sentry_stop(struct sentry *s);

#endif
