/* SPDX-License-Identifier: MIT */
#include "base/os/ancestry.h"

#include <limits.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/error/memory.h"
#include "base/os/proc.h"
#include "base/os/title.h"
#include "base/time/deadline.h"

/* A runnable ancestor may be about to exit or to wait, as in "(netflock &)". */
#define SETTLE_MS 250
#define STAGES_MAX 16

struct finding {
	bool detached;
	bool settled; /* no ancestor was runnable */
	bool stale;   /* an ancestor has exited during the climb */
};

/* Whether CHILD's output goes to a pipe that OWNER has probably made to read.
 */
static bool
is_captured(pid_t owner, pid_t child)
{
	for (int fd = STDOUT_FILENO; fd <= STDERR_FILENO; fd++) {
		uint64_t pipe = proc_pipe(child, fd);

		if (pipe != 0 && pipe != proc_pipe(owner, STDOUT_FILENO) &&
		    pipe != proc_pipe(owner, STDERR_FILENO))
			return proc_stat(owner, PROC_PARENT) != -1;
	}
	return false;
}

/* CHILD leads a session.  One with a terminal is relayed, as by sudo(8). */
static bool
is_awaited(pid_t parent, pid_t child)
{
	pid_t awaited[STAGES_MAX];
	size_t count = proc_awaited_children(parent, awaited, STAGES_MAX);

	while (count > 0 && awaited[count - 1] != child)
		count--;
	return count > 0 || proc_stat(child, PROC_TERMINAL) > 0 ||
	       is_captured(parent, child);
}

static pid_t
parent_of(pid_t pid)
{
	return pid == getpid() ? getppid() : (pid_t)proc_stat(pid, PROC_PARENT);
}

/* The finding at the last of at most KEEPERS keepers below the process TOP. */
static struct finding
climb(int keepers, pid_t top)
{
	struct finding found = { .settled = true }, path = found;
	pid_t child = getpid(), parent = parent_of(child);
	bool child_is_keeper = false;

	while (parent > 0 && parent != top && keepers > 0) {
		pid_t command = title_of_keeper(parent);
		int64_t state = proc_stat(parent, PROC_STATE);
		pid_t grandparent = parent_of(parent);

		path.settled &= state != 'R' && state != 'D';
		if (command != -1) {
			path.detached |=
			    child != command && !is_captured(command, child);
			path.detached &= command != 0;
			found = path;
			keepers--;
		} else if (!child_is_keeper && getsid(child) == child) {
			path.detached |= !is_awaited(parent, child);
		}
		if (parent_of(child) != parent)
			return (struct finding){ .stale = true };
		child_is_keeper = command != -1;
		child = parent;
		parent = grandparent;
	}
	return found;
}

static bool
is_detached(int keepers, pid_t top, int64_t until)
{
	const struct timespec pause = { 0, 2 * DEADLINE_MS };
	struct finding found;

	while ((found = climb(keepers, top)).stale ||
	       (!found.settled && deadline_now() < until))
		nanosleep(&pause, NULL);
	return found.detached;
}

bool
ancestry_is_detached(pid_t pid)
{
	return is_detached(INT_MAX, pid, deadline_after_ms(SETTLE_MS));
}

char *
ancestry_waiting(const char *chain)
{
	int64_t until = deadline_after_ms(SETTLE_MS);
	char *kept = memory_zeroed(strlen(chain) + 1, 1), *end = kept;
	int keepers = 1;

	/* The last entry belongs to the nearest keeper. */
	for (const char *at = chain; *at != '\0'; at++)
		keepers += *at == ',';
	for (; *chain != '\0'; keepers--) {
		size_t len = strcspn(chain, ",");

		if (!is_detached(keepers, 0, until)) {
			if (end > kept)
				*end++ = ',';
			end = mempcpy(end, chain, len);
		}
		chain += len + (chain[len] == ',');
	}
	return kept;
}
