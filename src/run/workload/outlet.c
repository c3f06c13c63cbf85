/* SPDX-License-Identifier: MIT */
#include "run/workload/outlet.h"

#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/message.h"
#include "base/os/descriptors.h"
#include "base/os/proc.h"

#define MODE 0666
#define REJECT_EVERY_MS 100

/* Replace ENDS by those of the FIFO at PATH.  Returns whether it did. */
static bool
open_fifo(int ends[static 2], const char *path)
{
	int in = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	int out = in != -1 ? open(path, O_WRONLY | O_CLOEXEC) : -1;

	if (out == -1) {
		descriptors_close(&in);
		return false;
	}
	fcntl(in, F_SETFL, 0);
	close(ends[0]);
	close(ends[1]);
	ends[0] = in;
	ends[1] = out;
	return true;
}

/* The FIFO has a name only for a moment, in a private directory in PARENT. */
static bool
replace_by_fifo(int ends[static 2], const char *parent)
{
	char directory[32], path[40];
	bool replaced;

	snprintf(directory, sizeof(directory), "%s/netflock.XXXXXX", parent);
	if (mkdtemp(directory) == NULL)
		return false;
	snprintf(path, sizeof(path), "%s/output", directory);
	replaced = mkfifo(path, MODE) == 0 && chmod(path, MODE) == 0 &&
		   open_fifo(ends, path);
	unlink(path);
	rmdir(directory);
	return replaced;
}

/* gVisor refuses to change the mode of a pipe, but not that of a FIFO. */
int
outlet_open(int ends[static 2], const char *name)
{
	if (pipe2(ends, O_CLOEXEC) == -1)
		return -1;
	if (fchmod(ends[1], MODE) == -1 && !replace_by_fifo(ends, "/dev/shm") &&
	    !replace_by_fifo(ends, "/tmp") && geteuid() == 0)
		message_say(MESSAGE_WARNING, name,
		    "cannot set the mode of the output pipe: a command that "
		    "changes its user cannot open /dev/stdout or /dev/stderr");
	return 0;
}

int
outlet_close(int in)
{
	struct stat st;
	bool is_fifo = fstat(in, &st) == 0 && st.st_nlink == 0;
	int handle = is_fifo ? open(PROC_FD_PATH(in), O_PATH | O_CLOEXEC) : -1;

	close(in);
	return handle;
}

/* Unlike a pipe, a FIFO makes ">/dev/stdout" wait until a reader opens it. */
void
outlet_reject_writers(int handle)
{
	if (handle == -1)
		return;
	for (;;) {
		int in = open(PROC_FD_PATH(handle), O_RDONLY | O_NONBLOCK);

		descriptors_close(&in);
		poll(NULL, 0, REJECT_EVERY_MS);
	}
}
