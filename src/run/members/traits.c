/* SPDX-License-Identifier: MIT */
#include "run/members/traits.h"

#include <signal.h>
#include <string.h>

#include "base/os/signal_names.h"

/* The kernel's PF_FORKNOEXEC. */
#define FORKED 0x40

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
		.foreground = (pid_t)stat[PROC_FOREGROUND],
		.ignored = (uint64_t)stat[PROC_IGNORED],
		.caught = (uint64_t)stat[PROC_CAUGHT],
		.blocked = (uint64_t)stat[PROC_BLOCKED],
		.stack = stat[PROC_STACK],
		.asleep = stat[PROC_STATE] == 'S',
		.threaded = stat[PROC_THREADS] > 1,
		.exiting = stat[PROC_STATE] != 'Z' &&
			   (stat[PROC_FLAGS] & PROC_EXITING) != 0,
		.forked = (stat[PROC_FLAGS] & FORKED) != 0,
		.opaque = proc_is_opaque(stat) };
	memcpy(t->name, name, sizeof(name));
	return true;
}

bool
traits_is_exiting(pid_t pid)
{
	struct traits t;

	return !traits_read(pid, &t) || t.exiting;
}

bool
traits_is_shell(const struct traits *t)
{
	return (t->caught & SIGNAL_BIT(SIGCHLD)) != 0;
}

bool
traits_is_server(const struct traits *t)
{
	const uint64_t controls = SIGNAL_BIT(SIGHUP) | SIGNAL_BIT(SIGQUIT) |
				  SIGNAL_BIT(SIGUSR1) | SIGNAL_BIT(SIGCHLD);

	/* A runtime with threads, such as Go's, handles every signal. */
	return !t->threaded && (t->caught & controls) == controls;
}

bool
traits_is_interactive_shell(const struct traits *t)
{
	return t->foreground > 0 && t->group == t->pid &&
	       (t->ignored & SIGNAL_BIT(SIGTSTP)) != 0;
}

bool
traits_is_timeout(const struct traits *t)
{
	return strcmp(t->name, "timeout") == 0;
}
