/* SPDX-License-Identifier: MIT */
/* Reading the standard streams of processes from /proc, for reader.h. */
#ifndef STREAMS_H
#define STREAMS_H

#include "run/members/proctab.h"

/* Descriptor FD of process PID.  An FD of -1 is no file that others have. */
struct streams_reference {
	pid_t pid;
	int fd;
	struct proctab_stream stream;
};

/* The pipes that the processes of a snapshot have open.  More stay unknown. */
#define STREAMS_PIPES_MAX 16384
struct streams_pipes {
	size_t count;
	struct streams_pipe {
		uint64_t id;
		int fd;
	} pipes[STREAMS_PIPES_MAX];
};

/*
 * A copy of our standard input to compare orphans with, if that is /dev/null.
 * Otherwise -1: none is needed, and a copy would keep a pipe open.
 */
int streams_keep_input(void);
/* That copy as a reference, which works even without kcmp(2). */
struct streams_reference streams_of_job(int input);

/* Returns false after an error, such as a lack of memory. */
bool streams_read(pid_t pid, int fd, struct proctab_stream *stream);
/* Compare the standard input of P with OTHER. */
enum traits_input streams_compare(
    const struct proctab_process *p, struct streams_reference other);
/*
 * Find out whether READER reads the output or the errors of WRITER.  Returns
 * false after an error.  READER's descriptors are listed once, into ALL, so
 * that each further writer costs no more than its own pipes.
 */
bool streams_read_capture(struct streams_pipes *all,
    const struct proctab_process *writer, struct proctab_process *reader,
    bool *captured);

#endif
