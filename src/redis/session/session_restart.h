/* SPDX-License-Identifier: MIT */
/*
 * A server that has restarted or been promoted may lack its latest locks. Their
 * holders restore them within about 100 ms, and new requests yield to that if
 *
 *   - this process has seen the server down or loading, or
 *   - the server has keys but not the script that acquires.  A restart or a
 *     promotion empties the script cache, and no client loads that script
 *     before it has yielded.  So the check costs nothing on a running server.
 *
 * rules.md: holders first
 */
#ifndef SESSION_RESTART_H
#define SESSION_RESTART_H

#include <stdbool.h>

#include "redis/session/session.h"

/* Whether a request that acquires must send the probe first. */
bool session_restart_must_probe(const struct session *s);
/* That probe.  It borrows the keys of S's request. */
struct session_request session_restart_probe(const struct session *s);
/*
 * Call this with the REPLY to each script, including the probe.  If it shows a
 * restart, this sets "yield_until" (where.h), which the request then waits for.
 */
void session_restart_note(struct session *s, const struct reply *reply);

#endif
