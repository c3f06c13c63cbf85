/* SPDX-License-Identifier: MIT */
/* Reading the standard streams of processes from /proc, for reader.h. */
#ifndef STREAMS_H
#define STREAMS_H

#include "run/verdict/proctab.h"

/* Descriptor FD of process PID.  An FD of -1 is no file that others have. */
struct streams_reference {
	pid_t pid;
	int fd;
	struct proctab_stream stream;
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
 * false after an error.
 */
bool streams_read_capture(const struct proctab_process *writer,
    const struct proctab_process *reader, bool *captured);

#endif
