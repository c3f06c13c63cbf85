/* SPDX-License-Identifier: MIT */
/*
 * The signals that we get, and how the command finds them as the caller left
 * them.
 *
 * There are no signal handlers.  signals_take() blocks signals, before the
 * first fork, and makes a descriptor that shows them (signalfd): so one poll(2)
 * waits for everything, and what the caller ignores (nohup) stays ignored by us
 * and by the command.  At first the descriptor shows only what would end us.
 * signals_watch_children() adds what ends nobody (CHLD, WINCH, URG).
 * signals_watch_stops() adds what stops and continues us (TSTP, TTIN, TTOU,
 * CONT); until then these do so as usual.
 *
 * What the kernel sends because of something that we did is never shown: PIPE
 * and XFSZ for a write, XCPU for our use of the processor.  If we crash, that
 * ends us although the signal is blocked.
 */
#ifndef SIGNALS_H
#define SIGNALS_H

#include <signal.h>
#include <stdint.h>

struct signals {
	int fd;			/* readable: signals_next() */
	uint64_t watched;	/* what it shows, as SIGNAL_BITs */
	sigset_t inherited;	/* the mask we were started with */
	struct sigaction sigchld; /* the disposition ditto */
};

struct signals_event {
	int number;
	/* As with Ctrl-C: the command has got it, too, or need not. */
	bool told_to_all;
	bool reset;		/* of a file lock (base/os/signal_names.h) */
	bool shutdown;		/* of a crontab, defined there too */
	pid_t sender;		/* 0: the kernel */
};

/* Returns 0, or -1 (errno). */
int signals_take(struct signals *s);
/*
 * A forked child must call this before it uses S: in gVisor, a descriptor shows
 * the signals of its creator.  The new one has the same number, and also shows
 * these SIGNAL_BITs until its next change.  Returns ditto.
 */
int signals_reopen(struct signals *s, uint64_t bits);
/* Stop showing these SIGNAL_BITs, which stay blocked.  Returns ditto. */
int signals_hide(struct signals *s, uint64_t bits);
/* Show the harmless ones too.  Returns 0, or -1 (errno). */
int signals_watch_children(struct signals *s);
/* Show what stops us, too: signals_stop() then does it.  Returns ditto. */
int signals_watch_stops(struct signals *s);
/* The next signal: true and *EVENT, or false if there is none. */
bool signals_next(struct signals *s, struct signals_event *event);
/* The next one that would have ended us; 0: none has come. */
int signals_ending(struct signals *s);
/* The same, but wait for one until UNTIL, or until FD (or -1) is readable. */
int signals_sleep(struct signals *s, int fd, int64_t until);
/*
 * Before a fork: make the kernel continue us when the child ends, if we are
 * stopped then.  *END is for the child; close it in the parent after the fork.
 * Returns ditto.
 */
int signals_wake_by(int *end);
/*
 * Stop, as NUMBER does, which was shown.  Not if SIGCONT has come meanwhile, or
 * the child of signals_wake_by() has ended.
 */
void signals_stop(int number);
/*
 * Stop PARENT with NUMBER, continue it with SIGCONT, or wake it with SIGCHLD, if
 * it is ours still.
 */
void signals_tell_parent(pid_t parent, int number);
/* The SIGNAL_BITs that the terminal has sent and that are still pending. */
uint64_t signals_early(void);
/* In the command, between vfork and exec: async-signal-safe. */
void signals_give_back(const struct signals *s);
/* Die of SIGNAL as the caller would see it; 128+N as PID 1.  No core. */
[[noreturn]] void signals_die(int number);

#endif
