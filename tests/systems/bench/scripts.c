/* SPDX-License-Identifier: MIT */
/* The rows "server": what locks cost the server: its time in scripts, memory, a hundred thousand locks. */
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include "bench.h"

#define WAITERS 50

/* Microseconds in scripts since the last call. */
static double
time_in_scripts(void)
{
	char text[8192];
	double us, sum = 0;

	ask("INFO commandstats", text, sizeof(text));
	for (char *at = strstr(text, "cmdstat_eval"); at != NULL; at = strstr(at + 1, "cmdstat_eval"))
		if (sscanf(at, "%*[^:]:calls=%*d,usec=%lf", &us) == 1)
			sum += us;
	ask("CONFIG RESETSTAT", text, sizeof(text));
	return sum;
}

static double
memory_of(const char *key)
{
	char command[96], text[64];

	snprintf(command, sizeof(command), "MEMORY USAGE netflock:{bench}%s", key);
	ask(command, text, sizeof(text));
	return text[0] == ':' ? atof(text + 1) : 0;
}

static void
many_locks(void)
{
	char command[256];
	const char *const make[] = { "sh", "-c", command, NULL };
	const char *const status[] = { netflock, "status", NULL };

	snprintf(command, sizeof(command), "tests/lib/tools/locks.py --count 100000 job t | redis-cli -s %s --pipe", socket_file);
	timed(environment(unix_url, "LC_ALL=C"), make);
	result("server", "status of 100,000 locks", (double)timed(environment(unix_url, "LC_ALL=C"), status) / 1e9, "s", NO_GOAL);
	ask("FLUSHALL", command, sizeof(command));
}

void
bench_scripts(int rounds)
{
	const char *const wrap[] = { netflock, "bench", "/bin/true", NULL };
	const struct how how = { .url = NULL };
	pid_t pids[WAITERS + 1];

	time_in_scripts();
	for (int i = 0; i < rounds; i++)
		timed(environment(unix_url, "LC_ALL=C"), wrap);
	result("server", "uncontended acquire and release, scripts", time_in_scripts() / rounds, "us", NO_GOAL);
	result("server", "a free lock", memory_of(""), "B", NO_GOAL);

	empty_log();
	pids[0] = contend(&how, "hold", 0);
	wait_for_lines(1);
	result("server", "a held lock", memory_of(""), "B", NO_GOAL);
	time_in_scripts();
	for (int i = 1; i <= WAITERS; i++)
		pids[i] = wait_behind(&how, i, 0);
	result("server", "one who waits", (memory_of(":queue") + memory_of(":waiters")) / WAITERS, "B", NO_GOAL);
	let_go(1);
	for (int i = 0; i <= WAITERS; i++)
		waitpid(pids[i], NULL, 0);
	result("server", "wait, acquire and release, scripts", time_in_scripts() / WAITERS, "us", NO_GOAL);
	many_locks();
}
