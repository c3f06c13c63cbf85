/* SPDX-License-Identifier: MIT */
/*
 * A login that a URL inherits from a configuration file is optional (url.h).
 *
 * A connection whose AUTH is refused stays the default user's, and the server
 * executes the request that was sent behind that AUTH.  So nothing is repeated:
 * the refusal is deferred, and becomes the verdict of a request only if the
 * server refuses the default user too.  Each new connection tries the login.
 */
#ifndef SESSION_OPTIONAL_H
#define SESSION_OPTIONAL_H

#include "base/error/result.h"

struct reply;
struct session;

/* AUTH was refused with R and s->why.  Returns RESULT_OK if deferred, or R. */
enum result session_optional_defer(struct session *s, enum result r);
/* Make the deferred refusal the verdict, if there is one. */
void session_optional_fail(struct session *s);
/* The same, if REPLY to the request refuses the default user. */
void session_optional_check(struct session *s, const struct reply *reply);
/* The same, if the connection was closed directly after the reply to AUTH. */
void session_optional_closed(struct session *s);

#endif
