/* SPDX-License-Identifier: MIT */
/* What /proc says about one process. */
#ifndef PROC_H
#define PROC_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

/*
 * Read the start of /proc/PID/FILE into DST, and end it with NUL.  Returns its
 * length, which is 0 if it cannot be read.
 */
size_t proc_read(pid_t pid, const char *file, char *dst, size_t size);

#define PROC_FD_PATH 32
/* The path of descriptor FD of this process in /proc.  Returns PATH. */
const char *proc_fd_path(char path[static PROC_FD_PATH], int fd);

/* Fields of /proc/PID/stat, numbered as in proc(5). */
enum proc_field {
	PROC_PARENT = 4,
	PROC_TERMINAL = 7,
	PROC_START_TICKS = 22,
	PROC_EXIT_CODE = 52
};
/* Returns -1 if there is no such process. */
int64_t proc_stat(pid_t pid, enum proc_field field);
/* Whether this process is a descendant of PID. */
bool proc_is_ancestor(pid_t pid);
/* Whether PID runs, or waits for a processor or for the kernel. */
bool proc_is_runnable(pid_t pid);
/* The inode of the pipe that PID has as descriptor FD; 0: none, or hidden. */
uint64_t proc_pipe(pid_t pid, int fd);
/*
 * Put the children that PID appears to wait for into DST, at most SIZE, and
 * return their number.  They are its youngest child and the earlier stages of
 * that one's pipeline, provided that it sleeps in wait(2), or in sigsuspend(2)
 * as some shells do.
 */
size_t proc_awaited_children(pid_t pid, pid_t *dst, size_t size);

#endif
