/* SPDX-License-Identifier: MIT */
/*
 * Which password AUTH sends.  FILE is always the password file of S's URL.
 *
 * When a password file is rotated, the file and the server never change at the
 * same instant, and either may be first:
 *
 * - The file: an open connection stays logged in and offers the new password
 *   with each request.  A new connection tries both.
 * - The server: a refusal is temporary for ROTATION_TIME.
 */
#ifndef SESSION_LOGIN_H
#define SESSION_LOGIN_H

struct password;
struct session;

/* The password for a new connection; "" for none.  The URL owns it. */
const char *session_login_first(struct session *s);
/*
 * Whether FILE has a password that the open connection has not logged in with.
 * The caller must then send FILE's current password.
 */
bool session_login_again(struct session *s, struct password *file);

/* The server has accepted the password that was sent last. */
void session_login_accepted(struct session *s, struct password *file);
/*
 * AUTH on a new connection was refused.  FILE may be NULL.  Returns whether to
 * try again.
 */
bool session_login_refused(struct session *s, struct password *file);
/* Whether AUTH was refused, and a new connection would use another password. */
bool session_login_has_other(const struct session *s);

#endif
