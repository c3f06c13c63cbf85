/* SPDX-License-Identifier: MIT */
/* Signals by number and by name. */
#ifndef SIGNAL_NAMES_H
#define SIGNAL_NAMES_H

#include <signal.h>
#include <stdint.h>

/* Signal NUMBER in a set that is a uint64_t; 0 for those of MIPS above 64. */
#define SIGNAL_BIT(number) ((uint64_t)((number) <= 64) << (((number)-1) & 63))

/* The stop signals.  HUP can also mean "reload", so it is no request. */
#define SIGNAL_REQUESTS \
	(SIGNAL_BIT(SIGTERM) | SIGNAL_BIT(SIGINT) | SIGNAL_BIT(SIGQUIT))
#define SIGNAL_STOPS (SIGNAL_REQUESTS | SIGNAL_BIT(SIGHUP))

bool signal_is_stop(int number);
/* Number of "TERM", "SIGTERM" or "15"; -1 if there is none. */
int signal_number(const char *text);
/* "TERM" for SIGTERM; a number as text for what has no name. */
const char *signal_name(int number);

/* A reset of a file lock is SIGTERM, queued with this value. */
#define SIGNAL_RESET_VALUE 0x6e667273
#define SIGNAL_RESET ((union sigval){ .sival_int = SIGNAL_RESET_VALUE })
/* The same for a shutdown (design.md: a shutdown). */
#define SIGNAL_SHUTDOWN_VALUE 0x6e667364
#define SIGNAL_SHUTDOWN ((union sigval){ .sival_int = SIGNAL_SHUTDOWN_VALUE })

#endif
