/* SPDX-License-Identifier: MIT */
/*
 * Commands that some managed services and proxies refuse to every user, and the
 * modes of netflock that work without them (docs/guarantees.md).
 */
#ifndef REFUSAL_H
#define REFUSAL_H

#include "base/error/failure.h"

/* Whether CAUSE is the refusal of such a command, as FAILURE_NO_TIME is. */
bool refusal_is_cause(enum failure_cause cause);
/* Set F, which may be NULL: ENDPOINT refuses as CAUSE says, and HOW it does. */
void refusal_describe(struct failure *f, int status, const char *endpoint,
    enum failure_cause cause, const char *how);

#endif
