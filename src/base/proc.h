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
enum proc_field { PROC_PARENT = 4, PROC_START_TICKS = 22 };
/* Returns -1 if there is no such process. */
int64_t proc_stat(pid_t pid, enum proc_field field);
/* Whether this process is a descendant of PID. */
bool proc_is_ancestor(pid_t pid);

#endif
