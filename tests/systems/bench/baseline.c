/* SPDX-License-Identifier: MIT */
/*
 * The rows "baseline": a wrap and a hand-over relative to the last release.
 * A second copy of that release is the control, which shows the noise.
 */
#include <unistd.h>

#include "bench.h"

#define RELEASE "build/optimised/b99aa3eb/build/netflock"
#define BATCHES 30
#define WAITERS 20
#define MILLION 1e6

enum { RELEASED, CURRENT, CONTROL, VERSIONS };

struct installed {
	char program[128], link[128];
};

struct measurement {
	const char *what;
	double (*time)(const struct installed *);
	size_t rounds; /* of a batch */
};

#define ROUNDS_MAX 100

static double
run(const char *const argv[])
{
	return (double)timed(environment(unix_url, "LANG=C.UTF-8"), argv);
}

static double
time_wrap(const struct installed *version)
{
	return run(ARGV(version->program, "bench", "/bin/true"));
}

static double
time_link(const struct installed *version)
{
	return run(ARGV(version->link, flock_file, "/bin/true"));
}

static double
time_hand_over(const struct installed *version)
{
	return hand_over_us(version->program, WAITERS);
}

/* Each batch has new copies, to even out their placement in memory. */
static void
install(struct installed *dst, size_t version)
{
	snprintf(dst->program, sizeof(dst->program), "%s/%zu/netflock", dir,
	    version);
	snprintf(dst->link, sizeof(dst->link), "%s/%zu/flock", dir, version);
	run(ARGV("install", "-D", version == CURRENT ? netflock : RELEASE,
	    dst->program));
	run(ARGV("ln", "-sf", "netflock", dst->link));
}

static void
show(const char *what, const char *suffix, int64_t *ppm, size_t count)
{
	char label[96];

	snprintf(label, sizeof(label), "%s%s", what, suffix);
	result("baseline", label, median_us(ppm, count) * 1000 / MILLION, "x",
	    NO_GOAL);
}

static void
compare(const struct measurement *m)
{
	static int64_t ppm[VERSIONS][BATCHES * ROUNDS_MAX];
	struct installed versions[VERSIONS];
	size_t order[VERSIONS], count = BATCHES * m->rounds;
	double times[VERSIONS] = { 0 };

	for (size_t round = 0; round < count; round++) {
		shuffle(order, VERSIONS);
		for (size_t i = 0; i < VERSIONS && round % m->rounds == 0; i++)
			install(&versions[order[i]], order[i]);
		for (size_t i = 0; i < VERSIONS; i++)
			times[order[i]] = m->time(&versions[order[i]]);
		for (size_t i = 0; i < VERSIONS; i++)
			ppm[i][round] =
			    (int64_t)(MILLION * times[i] / times[RELEASED]);
	}
	show(m->what, "", ppm[CURRENT], count);
	show(m->what, ", control", ppm[CONTROL], count);
}

void
bench_baseline(void)
{
	static const struct measurement all[] = {
		{ .what = "a wrap", .time = time_wrap, .rounds = ROUNDS_MAX },
		{ .what = "the flock link",
		    .time = time_link,
		    .rounds = ROUNDS_MAX / 2 },
		{ .what = "a hand-over", .time = time_hand_over, .rounds = 12 },
	};

	if (access(RELEASE, X_OK) == -1) {
		puts("#the last release is not built: use a full git clone");
		return;
	}
	for (size_t i = 0; i < sizeof(all) / sizeof(*all); i++)
		compare(&all[i]);
}
