/* SPDX-License-Identifier: MIT */
/*
 * An open connection follows its server's name, because new calls go where the
 * name leads, while the old server may stay up.
 *
 * The name is looked up again whenever its addresses are no longer fresh.  If
 * they lack the address of the connection, a second session probes them.  None
 * of this waits, and none of it can fail a request: a wrong or missing answer
 * must not stop a job.  After a redirect, a cluster's client follows only the
 * name that the nodes announce.
 *
 * Steps of use: settings.has_moved = relocation_step, for sessions (session.h).
 */
#ifndef RELOCATION_H
#define RELOCATION_H

struct session;

/*
 * Returns whether S must reconnect, because the name has lost its address and a
 * server has answered at a new one.  Sets when to call it again.
 */
bool relocation_step(struct session *s);

#endif
