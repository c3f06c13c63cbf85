/* SPDX-License-Identifier: MIT */
/*
 * Which jobs a pass asks the server about, and which it starts.  These are pure
 * functions of the clock, a job's terms and the server's answer.  A wrong start
 * costs only a process, since the run itself must claim its due time.
 *
 * Steps of use: due_find(); ask the server if due_needs_answer(); due_decide().
 * Times are ms since 1970.
 */
#ifndef CRONTAB_DUE_H
#define CRONTAB_DUE_H

#include "base/schedule.h"
#include "lock/roster.h"

#define DUE_MINUTE INT64_C(60000)
/* The head start of other hosts.  Their cron starts a second or two late. */
#define DUE_YIELD_MS 5000

/* What a job does without a server. */
enum due_outage { DUE_FAILS, DUE_WAITS, DUE_RUNS_UNCLAIMED };

struct due_terms {
	int64_t grace_ms, jitter_ms;
	int attempts;
	enum due_outage outage;
};

struct due_clock {
	int64_t now;
	int64_t minute; /* that the pass is for */
};

struct due {
	const struct due_terms *terms;
	int64_t time;	  /* the latest due time; -1: none */
	int64_t delay_ms; /* what is left of the jitter */
	/* What this pass is for that time: */
	enum due_phase { DUE_EARLY, DUE_FIRST, DUE_GRACE, DUE_LATE } phase;
};

enum due_decision {
	DUE_NOTHING,
	DUE_START,
	DUE_YIELD,  /* start after DUE_YIELD_MS */
	DUE_UNASKED /* it is due, and the server has not answered */
};

/* A pass may come TOLERANCE_MS before its minute. */
struct due_clock due_clock(int64_t now, int64_t tolerance_ms);
/* SEED is the same in all passes of one host for one job. */
struct due due_find(const struct schedule *s, const struct due_terms *terms,
    struct due_clock clock, uint64_t seed);
/* SETTLED is that of the roster. */
bool due_needs_answer(const struct due *d, int64_t settled);
enum due_decision due_decide(const struct due *d, enum roster_state state);
/* Whether a pass may yet have to retry this due time after its grace. */
bool due_is_unsettled(const struct due *d, enum roster_state state);

#endif
