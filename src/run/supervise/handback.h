/* SPDX-License-Identifier: MIT */
/*
 * The keeper's answer to a ping (ping.h), by which a script can leave its
 * release to it (design.md: a release beside a step).
 */
#ifndef HANDBACK_H
#define HANDBACK_H

struct loop;

/* Answer the oldest ping.  Returns false if LISTENER must be closed instead. */
bool handback_answer(struct loop *l, int listener);

#endif
