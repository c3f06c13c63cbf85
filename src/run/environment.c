/* SPDX-License-Identifier: MIT */
#include "run/environment.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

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

static size_t
count_entries(char *const *entries)
{
	size_t count = 0;

	while (entries != NULL && entries[count] != NULL)
		count++;
	return count;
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

struct environment {
	char **entries;
	size_t count;
	bool failed;	/* there was no memory for one */
};

static void __attribute__((format(printf, 2, 3)))
add(struct environment *e, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	e->failed |= vasprintf(&e->entries[e->count++], format, args) == -1;
	va_end(args);
}

static void
add_ours(struct environment *e, const struct job *job)
{
	const struct lock *lock = job->lock;
	unsigned can = lock->backend->can;
	const char *chain = job->spec->caller.chain;
	bool held = job->acquired != 0;
	char mark[LOCK_MARK];

	add(e, "NETFLOCK_NAME=%s", lock->want.name);
	if (held)
		add(e, "NETFLOCK_TOKEN=%s", lock->token);
	if (can & LOCK_HAS_FENCE)
		add(e, "NETFLOCK_FENCE=%lld", (long long)lock->fence);
	if ((can & LOCK_HAS_SLOTS) && lock->want.limit != 0)
		add(e, "NETFLOCK_SLOT=%lld", (long long)lock->slot);
	if (!lock->want.endless)
		add(e, "NETFLOCK_TTL_MS=%lld",
		    (long long)(lock->want.terms.ttl / DEADLINE_MS));
	if (lock->want.due_ms > 0)
		add(e, "NETFLOCK_DUE=%lld", (long long)(lock->want.due_ms / 1000));
	add(e, "NETFLOCK_WAITED_MS=%lld", (long long)job->waited_ms);
	add(e, "NETFLOCK_HELD=%d", held);
	add(e, "NETFLOCK_FALLBACK=%d", job->fallback);
	add(e, "NETFLOCK_CHAIN=%s%s%s", chain,
	    *chain != '\0' ? "," : "", lock_mark(lock, mark));
}

char **
environment_make(const struct job *job, int *pid_count)
{
	const struct job_program *program = &job->spec->program;
	struct environment e = { .count = 0 };
	size_t theirs = count_entries(environ);
	size_t added = count_entries(program->variables);

	e.entries = calloc(theirs + added + sizeof(ours) / sizeof(*ours),
	    sizeof(*e.entries));
	if (e.entries == NULL)
		return NULL;
	for (size_t i = 0; i < theirs; i++)
		if (names_us(environ[i], job))
			add(&e, "%.*s%*s", (int)strcspn(environ[i], "=") + 1,
			    environ[i], COMMAND_PID_SIZE, "");
	*pid_count = (int)e.count;
	for (size_t i = 0; i < theirs; i++)
		if (!is_among(environ[i], ours) && !names_us(environ[i], job) &&
		    !is_replaced(environ[i], job) &&
		    !(program->scrub && is_among(environ[i], secrets)) &&
		    !(*pid_count > 0 && is_among(environ[i], pidfd_ids)))
			e.entries[e.count++] = environ[i];
	for (size_t i = 0; i < added; i++)
		if (!is_among(program->variables[i], ours))
			e.entries[e.count++] = program->variables[i];
	add_ours(&e, job);
	return e.failed ? NULL : e.entries;
}
