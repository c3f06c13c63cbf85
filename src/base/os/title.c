/* SPDX-License-Identifier: MIT */
#include "base/os/title.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>

#include "base/error/memory.h"
#include "base/os/proc.h"
#include "base/text/number.h"

#define KEEPER_NAME "lock-keeper"
#define SENTRY_NAME "group-signals"

static char *original, *copy;
static size_t size;

void
title_copy_arguments(int argc, char **argv)
{
	int count = 0;

	/* The kernel puts the strings side by side; a loader may not. */
	while (count < argc && argv[count] == argv[0] + size)
		size += strlen(argv[count++]) + 1;
	if (size == 0)
		return;
	copy = memory_zeroed(size, 1);
	original = argv[0];
	memcpy(copy, original, size);
	for (int i = 0; i < count; i++)
		argv[i] = copy + (argv[i] - original);
}

void
title_publish(void)
{
	if (original != NULL)
		memcpy(original, copy, size);
}

static void
set(const char *name, pid_t command)
{
	char suffix[16] = "";
	size_t len;

	if (command != 0)
		snprintf(suffix, sizeof(suffix), " %d", (int)command);
	len = strlen(suffix);
	prctl(PR_SET_NAME, name);
	if (len >= size)
		return;
	/* In a short command line the name is cut, never the number. */
	memset(original, 0, size);
	memcpy(mempcpy(original, name, strnlen(name, size - len - 1)), suffix,
	    len);
}

void
title_set_keeper(pid_t command)
{
	set(KEEPER_NAME, command);
}

void
title_set_relay(void)
{
	set("output-relay", 0);
}

void
title_set_sentry(void)
{
	set(SENTRY_NAME, 0);
}

void
title_set_crontab_job(void)
{
	set("crontab-job", 0);
}

pid_t
title_of_keeper(pid_t pid)
{
	char text[32];
	const char *blank;
	int64_t command;

	proc_name(pid, text);
	if (strcmp(text, KEEPER_NAME) != 0)
		return -1;
	proc_read(PROC_PATH("%d/cmdline", pid), text, sizeof(text));
	blank = strchr(text, ' ');
	if (blank == NULL)
		return 0;
	command = number_parse(blank + 1, strlen(blank + 1), INT_MAX);
	return command > 0 ? (pid_t)command : 0;
}

bool
title_is_sentry(pid_t pid)
{
	char name[PROC_NAME_SIZE];

	proc_name(pid, name);
	return strcmp(name, SENTRY_NAME) == 0;
}
