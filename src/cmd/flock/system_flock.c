/* SPDX-License-Identifier: MIT */
#include "cmd/flock/system_flock.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/error/memory.h"
#include "base/os/search.h"
#include "run/workload/command.h"

/* Every release contains this text, and so do most wrapper scripts. */
#define SIGNATURE "NETFLOCK_URL"

enum kind { NETFLOCK, SCRIPT, PROGRAM };

/* By content, because a copy has another inode.  Unreadable, it may be one. */
static enum kind
classify(const char *path)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	size_t size = (size_t)lseek(fd, 0, SEEK_END);
	char *text = mmap(NULL, size, PROT_READ, MAP_PRIVATE, fd, 0);
	enum kind kind = NETFLOCK;

	if (fd != -1)
		close(fd);
	if (text == MAP_FAILED)
		return kind;
	if (memmem(text, size, SIGNATURE, strlen(SIGNATURE)) == NULL)
		kind = text[0] == '#' ? SCRIPT : PROGRAM;
	munmap(text, size);
	return kind;
}

bool
system_flock_is_netflock(const char *path)
{
	return classify(path) == NETFLOCK;
}

static char *
find_in(const struct system_flock *call, const char *directories)
{
	/* The second name is the one that dpkg-divert gives it. */
	static const char *const names[] = { "flock", "flock.distrib" };
	enum kind least = call->wrapped ? PROGRAM : SCRIPT;
	char directory[PATH_MAX];

	for (const char *p = directories; p != NULL;) {
		size_t len = strcspn(p, ":");

		snprintf(directory, sizeof(directory), "%.*s", (int)len, p);
		p = p[len] == ':' ? p + len + 1 : NULL;
		for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++) {
			char *path = search_program(names[i], directory, NULL);

			if (path != NULL && classify(path) >= least)
				return path;
			free(path);
		}
	}
	return NULL;
}

char *
system_flock_find(const struct system_flock *call)
{
	char *path = find_in(call, call->search);

	return path != NULL ? path : find_in(call, "/usr/bin:/bin");
}

/* A script may run the link again, which must then skip that script. */
static char **
environment_for_script(void)
{
	static char entry[] = "NETFLOCK_WRAPPED=1";
	size_t count = 0;
	char **envp;

	while (environ[count] != NULL)
		count++;
	envp = memory_zeroed(count + 2, sizeof(*envp));
	envp[0] = entry;
	memcpy(envp + 1, environ, count * sizeof(*envp));
	return envp;
}

int
system_flock_exec(const struct system_flock *call, char *path)
{
	bool script = classify(path) == SCRIPT;
	struct command command = { .argv = call->argv,
		.path = path,
		.envp = script ? environment_for_script() : environ,
		.streams = { -1, -1 },
		.closed_fds = call->closed_fds };
	int error = command_exec(&command);

	if (script)
		free(command.envp);
	return error;
}
