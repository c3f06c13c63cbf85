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

void
suspects_find(struct moment locked, struct workload_group *suspects)
{
	struct proc_listing all;
	struct tree_process p;
	pid_t pid;

	if (!proc_list(&all, "."))
		return;
	while ((pid = proc_next(&all)) != -1)
		if (proc_hides_fds(pid) && proc_user(pid) == getuid() &&
		    tree_identify(pid, &p) && tree_lives(&p) &&
		    moment_precedes(locked, &p) && !is_netflock(pid))
			workload_group_add(suspects, pid);
	proc_end(&all);
}
