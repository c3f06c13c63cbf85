/* SPDX-License-Identifier: MIT */
/*
 * A proxy may refuse a command by closing the connection.  That looks like an
 * outage or a TLS port, so it counts only after a test on a working connection.
 */
#ifndef PROXY_H
#define PROXY_H

#include <stdint.h>

struct failure;
struct session;
struct session_request;
struct session_settings;

/* Whether F says that the server closed the connection. */
bool proxy_suspected(const struct failure *f);
/* Whether S repeatedly answers PING and then closes the connection at Q. */
bool proxy_closes_at(struct session *s, const struct session_request *q);
/*
 * F is the failure of a session with SETTINGS.  If it is suspected, test on new
 * connections whether CLIENT SETNAME or SUBSCRIBE caused it.  If so, describe
 * that in F (refusal.h) and return true.  Blocks until DEADLINE at most,
 * or until INTERRUPT_FD (-1: none) is readable.
 */
bool proxy_diagnose(const struct session_settings *settings, int64_t deadline,
    int interrupt_fd, struct failure *f);

#endif
