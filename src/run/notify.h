/* SPDX-License-Identifier: MIT */
/*
 * Messages to the service manager that started us, as sd_notify(3) sends them.
 * PATH is what NOTIFY_SOCKET says: a socket's path, or "@NAME" for an abstract
 * one; NULL: there is none.  No call waits: while the manager's queue is full,
 * a thread does, and sends the messages in order until the process exits.
 */
#ifndef NOTIFY_H
#define NOTIFY_H

/* Returns 0, or errno if the manager will not be told. */
int notify_send(const char *path, const char *text);
/* The errno if the thread has not delivered the last notify_send(); or 0. */
int notify_undelivered(void);
/* "systemctl status" shows TEXT, in which anything may stand. */
void notify_status(const char *path, const char *text);

#endif
