/* SPDX-License-Identifier: MIT */
/*
 * The front's output.  Any use of stderr can hang on a dead mount, even poll(2)
 * and close(2), so a thread does all of it, in order.  That thread exists only
 * while it has work.
 *
 * Steps of use: the first three functions, from one thread; printer_finish().
 */
#ifndef PRINTER_H
#define PRINTER_H

#include "run/supervise/loop.h"

/* Log TEXT once stderr takes it.  False: a thousand messages are waiting. */
bool printer_say(struct loop *l, enum message_event event, const char *text);
/* The same for the keeper's messages that are in the channel. */
void printer_receive(struct loop *l);
/* After those, put the standard streams on /dev/null. */
void printer_close_streams(struct loop *l);
/* Wait until all that is done.  It no longer waits for a slow reader. */
void printer_finish(void);

/* Whether EVENT says why the job of P is stopped: a script's stderr gets it. */
bool printer_explains_stop(const struct plan *p, enum message_event event);
/* In another process: wait until the keeper's messages are done, or UNTIL. */
void printer_await(const struct page *page, int64_t until);

#endif
