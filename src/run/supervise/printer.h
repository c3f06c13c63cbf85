/* SPDX-License-Identifier: MIT */
/*
 * The front's output.  Any use of stderr can hang on a dead mount, even poll(2)
 * and close(2), so a thread does all of it, in order.  That thread exists only
 * while it has work.
 *
 * Steps of use: printer_post(), from one thread; printer_finish().
 */
#ifndef PRINTER_H
#define PRINTER_H

#include <stdbool.h>

#include "run/supervise/page.h"

typedef void printer_task(void *arg, const struct page_message *m);

/*
 * Have TASK called with a copy of M, once stderr takes output.  Returns false
 * if a thousand tasks are waiting already.
 */
bool printer_post(printer_task *task, void *arg, const struct page_message *m);
/* Wait until all tasks are done.  They no longer wait for a slow reader. */
void printer_finish(void);

#endif
