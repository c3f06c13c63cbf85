/* SPDX-License-Identifier: MIT */
/*
 * "netflock stop backup" is valid: it runs "backup" under the lock "stop".  If
 * the lock "backup" is held, the user almost certainly guessed a subcommand,
 * and the run would start a second copy of the job.
 */
#ifndef GUESS_H
#define GUESS_H

#include <stdbool.h>

struct failure;
struct options;

/*
 * Whether to refuse the run O for that reason; F is set then.  The server is
 * asked only if O looks like a guess (options_hint_guess()), and any failure
 * means no.  See probe_lock() for O and INTERRUPT_FD.
 */
bool guess_refuses(struct options *o, int interrupt_fd, struct failure *f);

#endif
