/* SPDX-License-Identifier: MIT */
/*
 * The standard error of a job that is supervised from the background.  It is
 * open only while a message is written, so a pipe's reader sees EOF as usual.
 *
 * Steps of use: script_stderr_remember() while the script lives; for each
 * message script_stderr_borrow(), and afterwards descriptors_null().
 */
#ifndef SCRIPT_STDERR_H
#define SCRIPT_STDERR_H

#include <sys/types.h>

struct observer;

/* A handle of the stderr of PID that does not keep it open; or -1. */
int script_stderr_remember(pid_t pid);
/*
 * Make the current stderr of SCRIPT our own, or the REMEMBERED one if SCRIPT
 * has exited.  Returns whether it did.  This can hang on a dead mount.
 */
bool script_stderr_borrow(const struct observer *script, int remembered);

#endif
