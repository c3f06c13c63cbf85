/* SPDX-License-Identifier: MIT */
/*
 * Access to /proc for the code that stops processes.  It allocates no memory,
 * and opens /proc only once, because the command may unmount it.  All paths are
 * relative to /proc.
 *
 * Steps of a listing: procfs_list(); procfs_next() until it returns -1;
 * procfs_end().
 */
#ifndef PROCFS_H
#define PROCFS_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

struct procfs_listing {
	int fd;
	ssize_t filled, at;
	_Alignas(8) char entries[4096];
};

/*
 * Read a file, or the target of a link, into DST, truncated and terminated with
 * NUL.  They return the length, or -1 (errno).
 */
ssize_t procfs_read(const char *path, char *dst, size_t size);
ssize_t procfs_link(const char *path, char *dst, size_t size);
bool procfs_exists(const char *path);

/* Returns false (errno) if the directory cannot be opened. */
bool procfs_list(struct procfs_listing *l, const char *path);
/* The next entry that is a number; -1 at the end. */
int procfs_next(struct procfs_listing *l);
/* Returns false if an error ended the listing early. */
bool procfs_end(struct procfs_listing *l);

#endif
