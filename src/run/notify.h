/* SPDX-License-Identifier: MIT */
/*
 * Messages to the service manager that started us, as sd_notify(3) sends them.
 * PATH is what NOTIFY_SOCKET says: a socket's path, or "@NAME" for an abstract
 * one; NULL: there is none.  What the manager does not take at once is dropped.
 */
#ifndef NOTIFY_H
#define NOTIFY_H

/* Returns 0, or errno if the manager was not told. */
int notify_send(const char *path, const char *text);
/* "systemctl status" shows TEXT, in which anything may stand. */
void notify_status(const char *path, const char *text);

#endif
