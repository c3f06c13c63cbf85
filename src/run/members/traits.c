/* SPDX-License-Identifier: MIT */
#include "run/members/traits.h"

#include <string.h>

#include "base/os/signal_names.h"

#define FORKED_NO_EXEC 0x40 /* the kernel's PF_FORKNOEXEC */

bool
traits_read(pid_t pid, struct traits *t)
{
	int64_t stat[PROC_FIELDS];
	char name[PROC_NAME_SIZE] = "";

	if (proc_stat_named(pid, stat, name) == -1 ||
	    (stat[PROC_STATE] == 'Z' && stat[PROC_THREADS] <= 1))
		return false;
	*t = (struct traits){ .pid = pid,
		.group = (pid_t)stat[PROC_GROUP],
		.session = (pid_t)stat[PROC_SESSION],
		.ignored = (uint64_t)stat[PROC_IGNORED],
		.caught = (uint64_t)stat[PROC_CAUGHT],
		.blocked = (uint64_t)stat[PROC_BLOCKED],
		.forked = (stat[PROC_FLAGS] & FORKED_NO_EXEC) != 0,
		.opaque = proc_is_opaque(stat) };
	memcpy(t->name, name, sizeof(name));
	return true;
}

bool
traits_is_shell(const struct traits *t)
{
	return (t->caught & SIGNAL_BIT(SIGCHLD)) != 0;
}

uint64_t
traits_traps(const struct traits *t)
{
	uint64_t traps = t->caught & SIGNAL_STOPS;

	if (t->opaque)
		return SIGNAL_STOPS;
	/* Shells catch INT even without a trap. */
	return traits_is_shell(t) && traps == SIGNAL_BIT(SIGINT) ? 0 : traps;
}
