/* SPDX-License-Identifier: MIT */
#include "run/descriptor/suspects.h"

#include <string.h>
#include <unistd.h>

#include "base/os/title.h"

/* All processes of netflock hide their descriptors. */
static bool
is_netflock(pid_t pid)
{
	char name[PROC_NAME_SIZE];

	proc_name(pid, name);
	return strcmp(name, "netflock") == 0 || strcmp(name, "flock") == 0 ||
	       title_of_keeper(pid) != -1 || title_is_sentry(pid);
}

struct search {
	struct moment locked;
	struct workload_group *suspects;
};

/* A scan_visit. */
static bool
examine(void *arg, pid_t pid)
{
	const struct search *s = arg;
	struct tree_process p;

	if (proc_hides_fds(pid) && proc_user(pid) == getuid() &&
	    tree_identify(pid, &p) && tree_lives(&p) &&
	    moment_precedes(s->locked, &p) && !is_netflock(pid))
		workload_group_add(s->suspects, pid);
	return true;
}

void
suspects_find(struct moment locked, struct workload_group *suspects)
{
	struct scan scan = { .first = locked.newest };

	scan_run(&scan, DEADLINE_NEVER, examine,
	    &(struct search){ locked, suspects });
}
