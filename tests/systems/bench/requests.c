/* SPDX-License-Identifier: MIT */
/* The rows "requests" and "footprint": what a run, a waiter and a holder cost. */
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
#include "bench.h"


/*
 * Commands that clients sent (not those inside of scripts) since start_monitor(),
 * and their names.  ONLY: but those of lines that contain it.
 */
static int
count_requests(int fd, const char *only, char *names, size_t size)
{
	FILE *f = fdopen(fd, "r");
	static char line[1 << 16];
	char word[32];
	int n = 0;

	names[0] = '\0';
	ask("ECHO bench-is-over", line, sizeof(line));
	while (f != NULL && fgets(line, sizeof(line), f) != NULL &&
	    strstr(line, "bench-is-over") == NULL) {
		char *at = strstr(line, "] \"");
		if (at == NULL || strstr(line, " lua] ") != NULL || strstr(line, only) == NULL ||
		    sscanf(at, "] \"%31[^\"]", word) != 1 || strcmp(word, "ZCARD") == 0)
			continue;
		n++;
		if (strlen(names) + strlen(word) + 2 < size)
			sprintf(names + strlen(names), "%s%s", names[0] ? " " : "", word);
	}
	if (f != NULL)
		fclose(f);
	return n;
}

/* Both ways of counting at once: all go through a proxy, which counts round trips, and MONITOR counts commands. */
static void
both_counts(int monitor, const char *what, double goal)
{
	char names[512], text[128];
	int commands = count_requests(monitor, "", names, sizeof(names));

	snprintf(text, sizeof(text), "%s, round trips", what);
	result("requests", text, link_trips(), "", goal);
	snprintf(text, sizeof(text), "%s, commands", what);
	result("requests", text, commands, "", NO_GOAL);
	printf("    (%s)\n", names);
}

void
bench_requests(void)
{
	const char *const wrap[] = { netflock, "bench", "/bin/true", NULL };
	char url[64];
	struct how how = { .url = url };
	pid_t holder, next;
	int fd;

	snprintf(url, sizeof(url), "redis://127.0.0.1:%d", start_link(2));
	timed(environment(url, "LC_ALL=C"), wrap); /* now the server has the scripts */
	link_trips();
	fd = start_monitor();
	timed(environment(url, "LC_ALL=C"), wrap);
	both_counts(fd, "uncontended run", 2);

	empty_log();
	holder = contend(&how, "hold", 0);
	wait_for_lines(1);
	pause_ms(300);
	link_trips();
	fd = start_monitor();
	next = contend(&how, "hold", 0); /* so that its own release does not count */
	pause_ms(500);
	both_counts(fd, "until one waits", NO_GOAL);
	fd = start_monitor();
	let_go(1);
	wait_for_lines(3);
	both_counts(fd, "from a release to the next start", 2);
	let_go(1);
	waitpid(holder, NULL, 0);
	waitpid(next, NULL, 0);
	stop_link();
}

/* ------------------------------------------------------------------ waiting and holding */

/* The sum of the numbers in those lines of /proc/PID/FILE that begin with FIELD. */
static double
proc_sum(pid_t pid, const char *file, const char *field)
{
	char path[64], line[256];
	FILE *f;
	double number, sum = 0;

	snprintf(path, sizeof(path), "/proc/%d/%s", pid, file);
	if ((f = fopen(path, "r")) == NULL)
		return -1;
	while (fgets(line, sizeof(line), f) != NULL)
		if (strncmp(line, field, strlen(field)) == 0 &&
		    sscanf(line, "%*s %lf", &number) == 1)
			sum += number;
	fclose(f);
	return sum;
}

static double
private_mb(pid_t pid)
{
	return proc_sum(pid, "smaps_rollup", "Private") / 1024;
}

static void
footprint(pid_t waiter, pid_t front)
{
	result("footprint", "waiter, threads", proc_sum(waiter, "status", "Threads"), "", 1);
	result("footprint", "waiter, private memory", private_mb(waiter), "MB", NO_GOAL);
	result("footprint", "holder, private memory of front and keeper",
	    private_mb(front) + private_mb(first_child(front)), "MB", NO_GOAL);
}

#define WAITERS 8
/* The holder comes by TCP, the waiters by the unix socket: so MONITOR tells them apart. */
void
bench_waiting(const char *ttl, int seconds)
{
	const struct how holding = { .url = tcp_url, .ttl = ttl }, queueing = { .ttl = ttl };
	bool is_default = strcmp(ttl, "30s") == 0;
	pid_t pids[WAITERS + 1];
	char names[512], what[96];
	int fd;

	empty_log();
	pids[0] = contend(&holding, "hold", 0);
	wait_for_lines(1);
	for (int i = 1; i <= WAITERS; i++)
		pids[i] = wait_behind(&queueing, i, 0);
	pause_ms(300);
	fd = start_monitor();
	pause_ms(seconds * 1000);
	snprintf(what, sizeof(what), "per waiter and minute, ttl %s (%d in %d s)", ttl, WAITERS, seconds);
	/* The first waiter asks whenever the lease would end, so a short lease cannot meet the goal. */
	result("requests", what, count_requests(fd, "unix:", names, sizeof(names)) * 60.0 / seconds / WAITERS, "", is_default ? 4 : NO_GOAL);
	if (is_default)
		footprint(pids[1], pids[0]);
	let_go(1);
	for (int i = 0; i <= WAITERS; i++)
		waitpid(pids[i], NULL, 0);
}
