/* SPDX-License-Identifier: MIT */
/* Starting threads and child processes, and the memory that those share. */
#ifndef TASK_H
#define TASK_H

#include <stddef.h>
#include <sys/types.h>

/* Call RUN in a detached thread.  Returns 0, or an errno value. */
int task_thread(void *(*run)(void *), void *arg);
/*
 * Call RUN, which may block in a dead mount, and return whether it has ended
 * within MS.  If not, it goes on in a thread with ARG, and this function must
 * not be called again.  Where no thread can be started, MS does not apply.
 */
bool task_within(int ms, void (*run)(void *), void *arg);
/* The one mutex of a process. */
void task_lock(void);
void task_unlock(void);
/*
 * In a child of PARENT: be killed when that dies.  Linux cancels this if the
 * child changes its user, or executes a set-uid program.  Async-signal-safe.
 */
void task_die_with(pid_t parent);
/*
 * fork(2), with a Unix socket pair of TYPE between the two processes.  Each
 * gets its own end in *END.  On failure that is -1, like the result.
 */
pid_t task_fork(int type, int *end);
/* recv(2) from such an END, also what a peer has sent before it ended. */
ssize_t task_receive(int end, void *dst, size_t size);
/* Call RUN in the child of each later fork(2).  Returns 0, or an errno. */
int task_after_fork(void (*run)(void));
/* Zeroed memory that later children share; never freed.  NULL: errno. */
void *task_share(size_t size);

/* Let another process that is ready on this processor run first. */
void task_yield(void);

#endif
