/* SPDX-License-Identifier: MIT */
/* The rows "start" and "busy", next to flock(1), and the rows that Python scripts measure. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
#include "bench.h"

#define STATIC "build/static/netflock"
#define FLOOR "build/bench-floor"
#define STATIC_FLOOR "build/bench-floor-static"
#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

/* The first contender of a race is flock(1). */
struct contender {
	const char *label;
	const char *const *argv;
	const char *url;      /* NULL: the unix socket */
	bool system_cas;      /* SSL_CERT_FILE names the bundle of certificates.sh */
	size_t against;	      /* the index of the contender that it is judged against */
	double goal;	      /* the ratio to that one; 0: none */
};

#define CONTENDERS_MAX 16
#define BATCH 40

struct race {
	const char *name, *locale;
	const struct contender *all;
	size_t n;
};

static int64_t
time_once(const struct contender *c, const char *locale)
{
	char cert_file[128], *envp[5] = { NULL };

	memcpy(envp, environment(c->url != NULL ? c->url : unix_url, locale), 3 * sizeof(*envp));
	if (c->system_cas) {
		snprintf(cert_file, sizeof(cert_file), "SSL_CERT_FILE=%s/bundle.pem", dir);
		envp[3] = cert_file;
	}
	return timed(envp, c->argv);
}

/* Time all of them in turn, BATCH times each from FIRST on, and add the ratios that are judged.  Returns whether they are enough. */
static bool
race_batch(const struct race *race, int64_t (*times)[RATIOS_MAX * BATCH], size_t first, struct ratios *ratios)
{
	size_t order[CONTENDERS_MAX];
	bool enough = true;

	for (size_t r = 0; r < BATCH; r++) {
		/* A run's time depends on the run before it, which leaves the caches cold and the server busy. */
		shuffle(order, race->n);
		for (size_t k = 0; k < race->n; k++)
			times[order[k]][first + r] = time_once(&race->all[order[k]], race->locale);
	}
	for (size_t i = 1; i < race->n; i++) {
		ratios[i].all[ratios[i].n++] =
		    median_us(times[i] + first, BATCH) / median_us(times[race->all[i].against] + first, BATCH);
		enough = settled(&ratios[i]) && enough;
	}
	return enough;
}

/* As many batches as are needed, at most BATCHES. */
static void
run_race(const struct race *race, size_t batches)
{
	static int64_t times[CONTENDERS_MAX][RATIOS_MAX * BATCH];
	struct ratios ratios[CONTENDERS_MAX] = { { .n = 0 } };
	double us[CONTENDERS_MAX];
	size_t done = 0;

	for (bool enough = false; !enough && done < batches; done++)
		enough = race_batch(race, times, done * BATCH, ratios);
	for (size_t i = 0; i < race->n; i++)
		us[i] = median_us(times[i], done * BATCH);
	for (size_t i = 0; i < race->n; i++) {
		const struct contender *c = &race->all[i];

		show_row(&(struct row){ .name = race->name, .what = c->label, .value = us[i], .unit = "us",
		    .ratio = us[i] / us[0], .against = c->against > 0 ? race->all[c->against].label : NULL,
		    .relative = us[i] / us[c->against], .goal = c->goal > 0 ? c->goal : NO_GOAL });
		say_unsettled(&ratios[i]);
	}
}

/* How many of the N contenders can run: those from the static floor on need "make static". */
static size_t
built(const struct contender *all, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (strcmp(all[i].argv[0], STATIC_FLOOR) == 0 && access(STATIC, X_OK) == -1)
			return i;
	return n;
}

void
bench_start(size_t batches)
{
	enum { NUMERIC = 4, REDIS_CLI = 6, CACERT }; /* the rows that others are judged against */
	const char *const *plain = ARGV(netflock, "bench", "/bin/true");
	const char *tls_port = strrchr(tls_url, ':') + 1;
	const struct contender all[] = {
		{ "flock(1)", .argv = ARGV("flock", flock_file, "/bin/true") },
		{ "/bin/true alone", .argv = ARGV("/bin/true") },
		{ "floor", .argv = ARGV(FLOOR, socket_file, "/bin/true") },
		{ "unix socket", plain, .goal = 1.30 },
		[NUMERIC] = { "redis://127.0.0.1", plain, .url = tcp_url },
		{ "redis://localhost", plain, localhost_url, .against = NUMERIC },
		[REDIS_CLI] = { "redis-cli --tls ping",
		    .argv = ARGV("redis-cli", "--tls", "--cacert", ca_file, "-h", "localhost", "-p", tls_port, "ping") },
		[CACERT] = { "rediss://, --cacert", ARGV(netflock, "--cacert", ca_file, "bench", "/bin/true"), tls_url,
		    .against = REDIS_CLI, .goal = 0.80 },
		/* Without -q each run prints a warning. */
		{ "rediss://, --insecure", ARGV(netflock, "-q", "--insecure", "bench", "/bin/true"), tls_url, true, CACERT, 1.15 },
		{ "rediss://, system trust store", plain, tls_url, true, .against = CACERT },
		{ "the flock link", ARGV(flock_link, flock_file, "/bin/true"), .goal = 1.90 },
		{ "the flock link, -n", ARGV(flock_link, "-n", flock_file, "/bin/true"), .goal = 1.90 },
		{ "static floor", .argv = ARGV(STATIC_FLOOR, socket_file, "/bin/true") },
		{ "static, unix socket", ARGV(STATIC, "bench", "/bin/true"), .goal = 1.00 },
		{ "static, rediss://, --cacert", ARGV(STATIC, "--cacert", ca_file, "bench", "/bin/true"), .url = tls_url },
	};

	static_assert(COUNT(all) <= CONTENDERS_MAX, "too many contenders");
	heading("wrap /bin/true, nobody else wants the lock, LANG=C.UTF-8, medians");
	run_race(&(struct race){ "start", "LANG=C.UTF-8", all, built(all, COUNT(all)) }, batches);
}

/* flock(1) is faster if it has no locale to load. */
void
bench_start_without_locale(size_t batches)
{
	const struct contender all[] = {
		{ "flock(1)", .argv = ARGV("flock", flock_file, "/bin/true") },
		{ "floor", .argv = ARGV(FLOOR, socket_file, "/bin/true") },
		{ "unix socket", .argv = ARGV(netflock, "bench", "/bin/true") },
		{ "static floor", .argv = ARGV(STATIC_FLOOR, socket_file, "/bin/true") },
		{ "static, unix socket", .argv = ARGV(STATIC, "bench", "/bin/true") },
	};

	heading("the same without a locale, as under cron: LC_ALL=C");
	run_race(&(struct race){ "no-locale", "LC_ALL=C", all, built(all, COUNT(all)) }, batches);
}

void
bench_busy(size_t batches)
{
	const struct contender all[] = {
		{ "flock -n", .argv = ARGV("flock", "-n", "-E", "0", flock_file, "/bin/true") },
		{ "netflock -n, unix socket", .argv = ARGV(netflock, "-n", "-E", "0", "bench", "/bin/true") },
	};
	const struct how flock_how = { .by_flock = true }, our_how = { .by_flock = false };
	pid_t holders[2];

	empty_log();
	holders[0] = contend(&flock_how, "hold", 0);
	holders[1] = contend(&our_how, "hold", 0);
	wait_for_lines(2);
	pause_ms(100);
	run_race(&(struct race){ "busy", "LANG=C.UTF-8", all, COUNT(all) }, batches);
	let_go(2);
	for (int i = 0; i < 2; i++)
		waitpid(holders[i], NULL, 0);
}

/* ------------------------------------------------------------- others */

/* SCRIPT measures; its lines are rows, "NAME|WHAT|VALUE|UNIT|GOAL", or "#TEXT" to be shown.  GOAL is an upper limit, or empty. */
void
bench_by_script(const char *script, size_t rounds)
{
	char number[24], line[256], *rest, *name, *what, *value, *unit;
	const char *const argv[] = { "/usr/bin/python3", "-B", script, netflock, number, NULL };
	int ends[2], status;
	FILE *lines;
	pid_t pid;

	snprintf(number, sizeof(number), "%zu", rounds);
	if (pipe2(ends, O_CLOEXEC) == -1 || (lines = fdopen(ends[0], "r")) == NULL)
		die("pipe: %s", strerror(errno));
	pid = start_into(environment(unix_url, "LANG=C.UTF-8"), argv, ends[1]);
	close(ends[1]);
	while (fgets(line, sizeof(line), lines) != NULL) {
		if (line[0] == '#') {
			fputs(line, stdout);
			continue;
		}
		rest = line;
		name = strsep(&rest, "|");
		what = strsep(&rest, "|");
		value = strsep(&rest, "|");
		unit = strsep(&rest, "|");
		if (rest == NULL)
			die("%s: %s", script, line);
		result(name, what, atof(value), unit, *rest == '\n' ? NO_GOAL : atof(rest));
	}
	fclose(lines);
	waitpid(pid, &status, 0);
	if (status != 0)
		die("%s failed", script);
}
