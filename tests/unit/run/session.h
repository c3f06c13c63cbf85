/* SPDX-License-Identifier: MIT */
/* What lock.c asks of a session, for a backend without a server. */
#ifndef RUN_SESSION_H
#define RUN_SESSION_H

#include "redis/session/session.h"

struct session {
	bool unsettled;
};

void
session_abandon(struct session *)
{
}

bool
session_is_unsettled(const struct session *s)
{
	return s->unsettled;
}

unsigned
session_generation(const struct session *)
{
	return 0;
}

#endif
