/* SPDX-License-Identifier: MIT */
/* The rows "hand-over", "fairness" and "slow-link". */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
#include "bench.h"

struct drain {
	int64_t gaps[8 * MAX_WAITERS];
	size_t n;
	int disorder;	 /* pairs out of order */
	int64_t took_ns; /* of all turns */
};

static void
drain_once(const struct how *how, int waiters, struct drain *d)
{
	static struct line lines[2 * MAX_WAITERS + 2];
	pid_t pids[MAX_WAITERS + 1];
	size_t n;

	empty_log();
	pids[0] = contend(how, "hold", 0);
	wait_for_lines(1);
	for (int i = 1; i <= waiters; i++)
		pids[i] = wait_behind(how, i, 0);
	pause_ms(20);
	let_go(1);
	for (int i = 0, status; i <= waiters; i++)
		if (waitpid(pids[i], &status, 0) == -1 || status != 0)
			die("a waiter failed");
	n = read_log(lines, 2 * MAX_WAITERS + 2);
	if (n != 2 * (size_t)waiters + 2)
		die("%d waiters left %zu lines", waiters, n);
	for (size_t i = 1; i + 1 < n; i += 2) { /* start end | start end ... */
		if (strcmp(lines[i].what, "end") != 0)
			die("two ran at the same time");
		d->gaps[d->n++] = lines[i + 1].at - lines[i].at;
		d->disorder += i > 1 && atoi(lines[i + 1].id) < atoi(lines[i - 1].id);
	}
	d->took_ns += lines[n - 1].at - lines[1].at;
}

double
hand_over_us(const char *program, int waiters)
{
	struct drain d = { .n = 0 };

	drain_once(&(struct how){ .program = program }, waiters, &d);
	return median_us(d.gaps, d.n);
}

/* So many gaps give one ratio. */
#define GAPS 10

/* flock(1) and netflock in turn. */
struct comparison {
	struct drain by_flock, ours;
	struct ratios ratios;
};

/* ROUNDS at most.  The next call overwrites the result. */
static struct comparison *
drain(const struct how *how, int waiters, int rounds)
{
	static struct comparison c;
	size_t first = 0; /* of the gaps that the next ratio is made of */

	memset(&c, 0, sizeof(c));
	for (int r = 0; r < rounds && !settled(&c.ratios); r++) {
		drain_once(&(struct how){ .by_flock = true }, waiters, &c.by_flock);
		drain_once(how, waiters, &c.ours);
		if (c.ours.n - first < GAPS)
			continue;
		c.ratios.all[c.ratios.n++] = median_us(c.ours.gaps + first, c.ours.n - first) /
		    median_us(c.by_flock.gaps + first, c.by_flock.n - first);
		first = c.ours.n;
	}
	return &c;
}

static void
show_gap(struct comparison *c, const char *what, double goal)
{
	double us = median_us(c->ours.gaps, c->ours.n);

	show_row(&(struct row){ .name = "hand-over", .what = what, .value = us, .unit = "us",
	    .ratio = us / median_us(c->by_flock.gaps, c->by_flock.n), .goal = goal });
	say_unsettled(&c->ratios);
}

void
bench_hand_over(int waiters, int rounds, double goal)
{
	struct comparison *c = drain(&(struct how){ .url = unix_url }, waiters, rounds);
	char what[64];

	snprintf(what, sizeof(what), "flock(1), %d waiting", waiters);
	result("hand-over", what, median_us(c->by_flock.gaps, c->by_flock.n), "us", NO_GOAL);
	snprintf(what, sizeof(what), "netflock, %d waiting", waiters);
	show_gap(c, what, goal);
	if (waiters > 1) {
		snprintf(what, sizeof(what), "netflock, %d waiting, pairs out of order", waiters);
		result("hand-over", what, c->ours.disorder, "", 0.0);
		snprintf(what, sizeof(what), "netflock, %d waiting, turns", waiters);
		result("hand-over", what, (double)c->ours.n / ((double)c->ours.took_ns / 1e9), "1/s", NO_GOAL);
	}
}

void
bench_hand_over_tls(int waiters, int rounds)
{
	char what[64];

	snprintf(what, sizeof(what), "netflock over TLS, %d waiting", waiters);
	show_gap(drain(&(struct how){ .url = tls_url, .cacert = ca_file }, waiters, rounds), what, NO_GOAL);
}

/* ------------------------------------------------------------------ fairness */

#define MAX_TURNS 50000

struct turn {
	int64_t launched, started;
};

/* Copy what MONITOR says to a file: the only place where the true order of arrival can be seen. */
static pid_t
record_monitor(char *path, size_t size)
{
	static char data[1 << 16];
	int in = start_monitor(), out;
	pid_t pid;
	ssize_t n;

	snprintf(path, size, "%s/monitor", dir);
	out = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	if ((pid = fork()) == 0) {
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		while ((n = read(in, data, sizeof(data))) > 0)
			if (write(out, data, (size_t)n) != n)
				break;
		_exit(0);
	}
	close(in);
	close(out);
	return pid;
}

/*
 * Pairs that left the queue in another order than they had entered it.  In the
 * monitor's file a script's ZADD to the queue is an arrival, and the SET of the
 * lock with another holder ("2 h FENCE ENDS KEPT - ID") a grant.
 */
static int
count_disorder(const char *path, int *seen)
{
	static char tokens[MAX_TURNS][48];
	static char line[1 << 16];
	FILE *f = fopen(path, "r");
	int arrived = 0, last = -1, disorder = 0;
	char token[48], *at;

	*seen = 0;
	while (f != NULL && fgets(line, sizeof(line), f) != NULL) {
		if (strstr(line, " lua] \"ZADD\" \"netflock:{bench}:queue\"") != NULL) {
			at = strrchr(line, ' ');
			if (arrived < MAX_TURNS && sscanf(at, " \"%47[^\"]", tokens[arrived]) == 1)
				arrived++;
			continue;
		}
		if (strstr(line, " lua] \"SET\" \"netflock:{bench}\"") == NULL ||
		    (at = strstr(line, "\"2 ")) == NULL || sscanf(at, "\"2 %*c %*s %*s %*s %*s %47s", token) != 1)
			continue;
		for (int i = last + 1; i < arrived + last + 1; i++) {
			int k = i % (arrived > 0 ? arrived : 1); /* forwards first: it is the next one */
			if (strcmp(tokens[k], token) != 0)
				continue;
			disorder += k < last;
			last = k;
			++*seen;
			tokens[k][0] = '\0'; /* its renewals do not count */
			break;
		}
	}
	if (f != NULL)
		fclose(f);
	return disorder;
}

/* N processes at any time, each replaced as soon as it is done; how many there were. */
static int
compete(bool by_flock, int contenders, int seconds, struct turn *turns)
{
	const struct how how = { .by_flock = by_flock };
	int64_t end = now_ns() + (int64_t)seconds * 1000000000;
	int n = 0, running = 0, status;
	char id[16];

	empty_log();
	do {
		while (running < contenders && n < MAX_TURNS && now_ns() < end) {
			turns[n] = (struct turn){ .launched = now_ns() };
			snprintf(id, sizeof(id), "%d", n++);
			contend(&how, id, 0);
			running++;
		}
		if (wait(&status) == -1)
			break;
		if (status != 0)
			die("a contender failed: wait status %#x", (unsigned)status);
		running--;
	} while (running > 0);
	return n;
}

/* Waits of those launched after the first round and a quarter of the time. */
static size_t
waits_of(struct turn *turns, int n, int contenders, int64_t *waits)
{
	static struct line lines[2 * MAX_TURNS];
	size_t got = read_log(lines, sizeof(lines) / sizeof(lines[0])), k = 0;

	for (size_t i = 0; i < got; i++)
		if (strcmp(lines[i].what, "start") == 0)
			turns[atoi(lines[i].id)].started = lines[i].at;
	for (int i = 2 * contenders < n / 2 ? 2 * contenders : n / 2; i < n; i++)
		waits[k++] = turns[i].started - turns[i].launched;
	return k;
}

void
bench_fairness(int contenders, int seconds)
{
	static struct turn turns[MAX_TURNS];
	static int64_t waits[MAX_TURNS];
	char what[96], path[96];

	for (int k = 0; k < 2; k++) {
		const char *name = k == 0 ? "flock(1)" : "netflock";
		pid_t recorder = k == 1 ? record_monitor(path, sizeof(path)) : 0;
		int n = compete(k == 0, contenders, seconds, turns), seen;
		size_t m = waits_of(turns, n, contenders, waits);
		double median = median_us(waits, m) / 1000, worst = (double)waits[m - 1] / 1e6;

		snprintf(what, sizeof(what), "%s, %d contenders, median wait of %zu", name, contenders, m);
		result("fairness", what, median, "ms", NO_GOAL);
		snprintf(what, sizeof(what), "%s, %d contenders, max/median", name, contenders);
		result("fairness", what, worst / median, "", k == 0 ? NO_GOAL : 1.5);
		if (k == 0)
			continue;
		pause_ms(50);
		kill(recorder, SIGKILL);
		waitpid(recorder, NULL, 0);
		n = count_disorder(path, &seen);
		snprintf(what, sizeof(what), "netflock, %d contenders, %d grants, out of order", contenders, seen);
		result("fairness", what, n, "", 0.0);
	}
}

/* ------------------------------------------------------------------ a slow link */

struct over_link {
	int rtt_ms;
	int64_t start[32], hand_over[32], end[32];
};

/* So slow that what counts is how often something crosses it, not how long processes take to start here. */
static int
slow_link_ms(void)
{
	const char *const wrap[] = { "flock", flock_file, "/bin/true", NULL };
	int64_t times[9];

	for (size_t i = 0; i < 9; i++)
		times[i] = timed(environment(unix_url, "LANG=C.UTF-8"), wrap);
	return 20 + (int)(median_us(times, 9) / 50);
}

static void
link_round(const char *url, struct over_link *o, int r)
{
	const struct how far = { .url = url };
	struct line lines[8];
	int64_t begin;
	pid_t pids[2];

	empty_log();
	begin = now_ns();
	pids[0] = contend(&far, "hold", 0);
	wait_for_lines(1);
	pids[1] = wait_behind(&far, 1, 0);
	pause_ms(5 * o->rtt_ms);
	let_go(1);
	waitpid(pids[0], NULL, 0);
	waitpid(pids[1], NULL, 0);
	o->end[r] = now_ns();
	if (read_log(lines, 8) != 4)
		die("over the link: not two starts and ends");
	o->start[r] = lines[0].at - begin;
	o->hand_over[r] = lines[2].at - lines[1].at;
	o->end[r] -= lines[3].at;
}

void
bench_link(int rounds)
{
	struct over_link o = { .rtt_ms = slow_link_ms() };
	const double rtt = o.rtt_ms * 1000;
	char url[128], reply[256], text[64];

	snprintf(text, sizeof(text), "over a link of %d ms (connecting to it costs nothing)", o.rtt_ms);
	heading(text);

	ask("ACL SETUSER bench on >secret ~* &* +@all", reply, sizeof(reply));
	ask("SELECT 3", reply, sizeof(reply)); /* waiting() looks there */
	snprintf(url, sizeof(url), "redis://bench:secret@127.0.0.1:%d/3", start_link(o.rtt_ms));
	for (int r = 0; r < rounds && r < 32; r++)
		link_round(url, &o, r);
	stop_link();
	ask("SELECT 0", reply, sizeof(reply));
	result("slow-link", "start, with AUTH, SELECT and name", median_us(o.start, (size_t)rounds) / rtt, "RTT", 1.2);
	result("slow-link", "hand-over", median_us(o.hand_over, (size_t)rounds) / rtt, "RTT", 2.1);
	result("slow-link", "end", median_us(o.end, (size_t)rounds) / rtt, "RTT", 1.1);
}
