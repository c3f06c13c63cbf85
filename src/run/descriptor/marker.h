/* SPDX-License-Identifier: MIT */
/*
 * A marker identifies an open file description.  It is an OFD lock on one byte
 * beyond offset 2^62, which the kernel removes with the last copy of the
 * descriptor, and shows in the fdinfo of each process that has a copy
 * (design.md: a marker is the sensor).
 *
 * The probe is a second description of the same file.  It tests the marker
 * without keeping it alive.  It also locks one more byte for each state that
 * the marker has reached, so that later calls can read that state.  The probe
 * keeps the file open for some milliseconds after the job's last close, so an
 * immediate unmount can fail.
 *
 * Steps of use: marker_open(); marker_choose(); marker_place(); marker_find(),
 * because another call may have marked the same description; acquire the lock;
 * fork the keeper, which closes its copy of the descriptor and polls
 * marker_exists(); marker_advance(); marker_close().
 */
#ifndef MARKER_H
#define MARKER_H

#include <stdint.h>
#include <sys/types.h>

struct failure;

#define MARKER_TAG_BITS 30

struct marker {
	int fd;		/* the caller's descriptor */
	int probe;	/* -1: closed */
	int64_t offset; /* 0: not chosen */
};

enum marker_state {
	MARKER_STALE,	/* no process of netflock looks after it */
	MARKER_PENDING, /* a call is acquiring the lock */
	MARKER_HELD,
	MARKER_LOST /* the keeper is stopping the holders */
};

/* Open the probe.  Returns 0, or -1 with F set. */
int marker_open(struct marker *m, int fd, struct failure *f);
void marker_close(struct marker *m);

/* Choose an offset with a TAG that later calls can read.  0, or -1 (errno). */
int marker_choose(struct marker *m, uint32_t tag);
/*
 * Mark the description.  Returns 0, or -1 (errno); EAGAIN means that an
 * fcntl(2) lock of another program is in the way.
 */
int marker_place(const struct marker *m);
/* Advance to MARKER_HELD or MARKER_LOST. */
void marker_advance(const struct marker *m, enum marker_state state);
/* Undo marker_place(), or remove a marker that marker_find() returned. */
void marker_remove(const struct marker *m);
/* Make the keeper look at its marker at once. */
void marker_notify(const struct marker *m);

/*
 * Find another marker on the description of M, the most advanced one, and
 * remove those that are stale.  *OTHER is valid unless the result is
 * MARKER_STALE; it borrows the descriptors of M.
 */
enum marker_state marker_find(const struct marker *m, struct marker *other);
uint32_t marker_tag(const struct marker *m);
/* The state of a marker that another call placed, even after its removal. */
enum marker_state marker_state(const struct marker *m);

/* Whether the description is still open and marked; true if unknown. */
bool marker_exists(const struct marker *m);
/* Whether process PID is known to have a copy of the descriptor. */
bool marker_is_in(const struct marker *m, pid_t pid);
/* An inotify descriptor that reports each close of the file; or -1. */
int marker_watch(const struct marker *m);

#endif
