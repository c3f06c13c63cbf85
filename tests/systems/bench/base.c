/* SPDX-License-Identifier: MIT */
/* Clock, results, processes. */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include "bench.h"

int64_t
now_ns(void)
{
	struct timespec t;

	clock_gettime(CLOCK_BOOTTIME, &t);
	return (int64_t)t.tv_sec * INT64_C(1000000000) + t.tv_nsec;
}

void
pause_ms(int ms)
{
	poll(NULL, 0, ms);
}

void __attribute__((format(printf, 1, 2), noreturn))
die(const char *format, ...)
{
	va_list ap;

	fputs("bench: ", stderr);
	va_start(ap, format);
	vfprintf(stderr, format, ap);
	va_end(ap);
	fputc('\n', stderr);
	exit(1);
}

static int
ascending(const void *a, const void *b)
{
	int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;

	return (x > y) - (x < y);
}

double
median_us(int64_t *values, size_t n)
{
	if (n == 0)
		return 0;
	qsort(values, n, sizeof(*values), ascending);
	n /= 2;
	return (double)values[n] / 1000;
}

static int
ascending_ratio(const void *a, const void *b)
{
	double x = *(const double *)a, y = *(const double *)b;

	return (x > y) - (x < y);
}

/* How far the quartiles are from each other, as a part of the median. */
static double
spread(struct ratios *r)
{
	qsort(r->all, r->n, sizeof(*r->all), ascending_ratio);
	return (r->all[r->n - 1 - r->n / 4] - r->all[r->n / 4]) / r->all[r->n / 2];
}

bool
settled(struct ratios *r)
{
	return r->n == RATIOS_MAX || (r->n >= 8 && spread(r) <= 0.05);
}

void
shuffle(size_t *order, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		size_t k = (size_t)random() % (i + 1);

		order[i] = k < i ? order[k] : i;
		order[k] = i;
	}
}

void
say_unsettled(struct ratios *r)
{
	if (r->n > 0 && spread(r) > 0.05)
		printf("    (the middle half of %zu such ratios lies within %.0f %%, not 5 %%: this machine is not quiet)\n",
		    r->n, 100 * spread(r));
}

static FILE *json;
static int items, goals, missed;

void
open_results(void)
{
	if ((json = fopen("build/bench.json", "we")) == NULL)
		die("build/bench.json: %s", strerror(errno));
	fputs("[", json);
}

void
close_results(void)
{
	fputs("\n]\n", json);
	fclose(json);
	printf("\n%d of %d goals missed; also in build/bench.json\n", missed, goals);
}

void
heading(const char *text)
{
	printf("\n%s\n", text);
}

void
show_row(const struct row *row)
{
	double judged = row->against != NULL ? row->relative : row->ratio > 0 ? row->ratio : row->value;
	bool miss = judged > row->goal;

	printf("%-10s %-54s %9.*f %-4s", row->name, row->what, row->value < 10 ? 3 : 1, row->value, row->unit);
	fprintf(json, "%s\n  {\"name\": \"%s\", \"what\": \"%s\", \"value\": %.3f, \"unit\": \"%s\"",
	    items++ > 0 ? "," : "", row->name, row->what, row->value, row->unit);
	if (row->ratio > 0) {
		printf(" %6.3f x flock", row->ratio);
		fprintf(json, ", \"ratio\": %.3f", row->ratio);
	}
	if (row->against != NULL) {
		printf("  %.3f x '%s'", row->relative, row->against);
		fprintf(json, ", \"against\": \"%s\", \"relative\": %.3f", row->against, row->relative);
	}
	if (row->goal >= 0) {
		printf("  goal <= %.2f  %s", row->goal, miss ? "MISSED" : "ok");
		fprintf(json, ", \"at_most\": %.2f, \"reached\": %s", row->goal, miss ? "false" : "true");
		goals++;
		missed += miss;
	}
	putchar('\n');
	fputs("}", json);
}

void
result(const char *name, const char *what, double value, const char *unit, double goal)
{
	show_row(&(struct row){ .name = name, .what = what, .value = value, .unit = unit, .goal = goal });
}

/* A clean environment: PATH, the server, and the locale's variable. */
char *const *
environment(const char *url, const char *locale)
{
	static char url_text[160];
	static char path[] = "PATH=/usr/local/bin:/usr/bin:/bin";
	static char locale_text[32];
	static char *envp[4];

	snprintf(url_text, sizeof(url_text), "NETFLOCK_URL=%s", url);
	snprintf(locale_text, sizeof(locale_text), "%s", locale);
	envp[0] = path;
	envp[1] = locale_text;
	envp[2] = url_text;
	envp[3] = NULL;
	return envp;
}

/* Its descriptor NUMBER is our FD. */
static pid_t
spawn(char *const envp[], const char *const argv[], int number, int fd)
{
	posix_spawn_file_actions_t actions;
	pid_t pid;
	int e;

	posix_spawn_file_actions_init(&actions);
	posix_spawn_file_actions_adddup2(&actions, fd, number);
	e = posix_spawnp(&pid, argv[0], &actions, NULL,
	    (char *const *)(uintptr_t)argv, envp);
	posix_spawn_file_actions_destroy(&actions);
	if (e != 0)
		die("%s: %s", argv[0], strerror(e));
	return pid;
}

pid_t
start(char *const envp[], const char *const argv[])
{
	return spawn(envp, argv, STDOUT_FILENO, STDOUT_FILENO);
}

static int
dev_null(void)
{
	static int null = -1;

	if (null == -1)
		null = open("/dev/null", O_WRONLY | O_CLOEXEC);
	return null;
}

pid_t
start_quietly(char *const envp[], const char *const argv[])
{
	return spawn(envp, argv, STDERR_FILENO, dev_null());
}

pid_t
start_into(char *const envp[], const char *const argv[], int fd)
{
	return spawn(envp, argv, STDOUT_FILENO, fd);
}

/* How long the command takes, in ns; it must succeed. */
int64_t
timed(char *const envp[], const char *const argv[])
{
	int64_t begin = now_ns();
	pid_t pid = start_into(envp, argv, dev_null());
	int status = -1;

	waitpid(pid, &status, 0);
	if (status != 0)
		die("%s failed: wait status %#x", argv[0], (unsigned)status);
	return now_ns() - begin;
}

