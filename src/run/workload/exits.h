/* SPDX-License-Identifier: MIT */
/*
 * The wait status of a process that is not our child, from the kernel's process
 * events connector.  That serves only the host's PID, user and network
 * namespaces, and on most kernels only a caller with CAP_NET_ADMIN.
 *
 * Steps of use: exits_subscribe() while the process lives; exits_status() once
 * it is gone; exits_unsubscribe().
 */
#ifndef EXITS_H
#define EXITS_H

#include <sys/types.h>

/* Returns a socket that receives nothing but the exit of PID, or -1. */
int exits_subscribe(pid_t pid);
/* Returns the wait status, or -1 if it does not arrive within 20 ms. */
int exits_status(int fd);
/* Closes FD.  Only the process that has subscribed may call this. */
void exits_unsubscribe(int fd);

#endif
