/* SPDX-License-Identifier: MIT */
#include "run/environment.h"

#include <string.h>
#include <unistd.h>

#include "base/text/strings.h"
#include "lock/backend.h"
#include "run/job.h"

static const char *const ours[] = { "NETFLOCK_NAME", "NETFLOCK_TOKEN",
	"NETFLOCK_FENCE", "NETFLOCK_SLOT", "NETFLOCK_TTL_MS", "NETFLOCK_WAITED_MS",
	"NETFLOCK_HELD", "NETFLOCK_FALLBACK", "NETFLOCK_CHAIN", "NETFLOCK_DUE",
	NULL };

static const char *const secrets[] = { "NETFLOCK_URL", "REDIS_URL",
	"REDISCLI_AUTH", NULL };

/*
 * By these a service manager tells a process, by its pid, that sockets or a
 * watchdog are meant for it.  They are meant for the command.
 */
static const char *const pids[] = { "LISTEN_PID", "WATCHDOG_PID",
	"SYSTEMD_EXEC_PID", NULL };
/* This one names the process by another number, and may be left out. */
static const char *const pidfd_ids[] = { "LISTEN_PIDFDID", NULL };

static bool
is_among(const char *entry, const char *const *names)
{
	for (; *names != NULL; names++)
		if (strncmp(entry, *names, strlen(*names)) == 0 &&
		    entry[strlen(*names)] == '=')
			return true;
	return false;
}

bool
environment_is_secret(const char *entry)
{
	return is_among(entry, secrets);
}

/* Whether ENTRY says that something is meant for us. */
static bool
names_us(const char *entry, const struct job *job)
{
	return is_among(entry, pids) &&
	    strcmp(strchr(entry, '=') + 1, job->owner.pid) == 0;
}

/* Whether the job's own variables replace ENTRY. */
static bool
is_replaced(const char *entry, const struct job *job)
{
	char *const *v = job->spec->program.variables;

	for (; v != NULL && *v != NULL; v++)
		if (strncmp(entry, *v, strcspn(*v, "=") + 1) == 0)
			return true;
	return false;
}

static void
add_ours(struct strings *list, const struct job *job)
{
	const struct lock *lock = job->lock;
	unsigned can = lock->backend->can;
	const char *chain = job->spec->caller.chain;
	bool held = job->acquired != 0;
	char mark[LOCK_MARK];

	strings_format(list, "NETFLOCK_NAME=%s", lock->want.name);
	if (held)
		strings_format(list, "NETFLOCK_TOKEN=%s", lock->token);
	if (can & LOCK_HAS_FENCE)
		strings_format(list, "NETFLOCK_FENCE=%lld",
		    (long long)lock->fence);
	if ((can & LOCK_HAS_SLOTS) && lock->want.limit != 0)
		strings_format(list, "NETFLOCK_SLOT=%lld",
		    (long long)lock->slot);
	if (!lock->want.endless)
		strings_format(list, "NETFLOCK_TTL_MS=%lld",
		    (long long)(lock->want.terms.ttl / DEADLINE_MS));
	if (lock->want.due_ms > 0)
		strings_format(list, "NETFLOCK_DUE=%lld",
		    (long long)(lock->want.due_ms / 1000));
	strings_format(list, "NETFLOCK_WAITED_MS=%lld",
	    (long long)job->waited_ms);
	strings_format(list, "NETFLOCK_HELD=%d", held);
	strings_format(list, "NETFLOCK_FALLBACK=%d", job->fallback);
	strings_format(list, "NETFLOCK_CHAIN=%s%s%s", chain,
	    *chain != '\0' ? "," : "", lock_mark(lock, mark));
}

char **
environment_make(const struct job *job, int *pid_count)
{
	const struct job_program *program = &job->spec->program;
	static char *const none[] = { nullptr };
	char *const *theirs = environ != nullptr ? environ : none;
	char *const *added =
	    program->variables != nullptr ? program->variables : none;
	struct strings list = {}; /* never freed, so it may share strings */

	for (char *const *entry = theirs; *entry != nullptr; entry++)
		if (names_us(*entry, job))
			strings_format(&list, "%.*s%*s",
			    (int)strcspn(*entry, "=") + 1, *entry,
			    COMMAND_PID_SIZE, "");
	*pid_count = (int)list.count;
	for (char *const *entry = theirs; *entry != nullptr; entry++)
		if (!is_among(*entry, ours) && !names_us(*entry, job) &&
		    !is_replaced(*entry, job) &&
		    !(program->scrub && is_among(*entry, secrets)) &&
		    !(*pid_count > 0 && is_among(*entry, pidfd_ids)))
			strings_adopt(&list, *entry);
	for (char *const *entry = added; *entry != nullptr; entry++)
		if (!is_among(*entry, ours))
			strings_adopt(&list, *entry);
	add_ours(&list, job);
	return list.all;
}
