/* SPDX-License-Identifier: MIT */
/*
 * Which jobs a pass asks the server about, and which it starts.  These are pure
 * functions of the clock, a job's terms, this host's duty and the server's
 * answer.  A wrong start costs only a process, since the run itself must claim
 * its due time.
 *
 * Steps of use: due_find(); ask the server if due_needs_answer(); due_decide().
 * Times are ms since 1970.
 */
#ifndef CRONTAB_DUE_H
#define CRONTAB_DUE_H

#include "base/time/schedule.h"
#include "crontab/parse/terms.h"
#include "lock/roster.h"
#include "lock/roster_jobs.h"

#define DUE_MINUTE INT64_C(60000)
/* The head start of other hosts.  Their cron starts a second or two late. */
#define DUE_YIELD_MS 5000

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

/* What a job is to this host. */
enum due_duty {
	DUE_NONE,   /* another host runs it, with another name or other times */
	DUE_BACKUP, /* the active host has it too */
	DUE_OWN
};

/* What a pass knows of the active host. */
struct due_fleet {
	struct roster_progress progress;
	bool waited; /* for that host */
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
/* Whether it is neither too early nor too late for a first attempt. */
bool due_is_timely(const struct due *d);
/* Whether no pass after that of MINUTE would make a first attempt for D. */
bool due_expires(const struct due *d, const struct schedule *s, int64_t minute);
/* Whether D is a reason for a standby to wait, and then to take over. */
bool due_needs_active_host(const struct due *d, const struct roster *r);
bool due_needs_answer(
    const struct due *d, enum due_duty duty, const struct due_fleet *fleet);
enum due_decision due_decide(const struct due *d, enum due_duty duty,
    const struct due_fleet *fleet, enum roster_state state);
/* Keep P from passing D, if a pass may yet have to start or retry that. */
void due_limit_progress(
    const struct due *d, enum roster_state state, struct roster_progress *p);

#endif
