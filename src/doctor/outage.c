/* SPDX-License-Identifier: MIT */
#include "doctor/outage.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/time/deadline.h"
#include "base/time/duration.h"

#define TIME_SIZE 24

/* In whole seconds, unless it is less than two. */
static const char *
format_time(char text[static TIME_SIZE], int64_t ns)
{
	int64_t ms = ns / DEADLINE_MS;

	return duration_format(
	    text, TIME_SIZE, ms < 2000 ? ms : ms - ms % 1000);
}

/* The shortest --ttl in whole seconds that survives OUTAGE_MS. */
static int64_t
sufficient_ttl(const struct terms *given, int64_t outage_ms)
{
	struct terms t;
	int64_t ttl_ms = outage_ms - outage_ms % 1000;

	do {
		ttl_ms += 1000;
		terms_init(&t, ttl_ms, -1, -1);
		if (t.kill_after < given->kill_after)
			t.kill_after = given->kill_after;
	} while (terms_outage(&t) / DEADLINE_MS < outage_ms);
	return t.ttl;
}

void
doctor_judge_outage(const struct doctor_facts *facts, struct doctor_finding *f)
{
	const struct failover *failover = &facts->failover;
	struct terms terms = facts->terms;
	char outage[TIME_SIZE], ttl[TIME_SIZE], takes[160] = "";

	if (facts->default_ttl)
		terms_cover(&terms, failover->outage_ms);
	if (failover->outage_ms > 0)
		snprintf(takes, sizeof(takes),
		    ", and a failover takes up to %s (%s %" PRId64 "%s)",
		    duration_format(outage, TIME_SIZE, failover->outage_ms),
		    failover->setting, failover->setting_ms,
		    failover->assumed ? ", assumed" : "");
	if (facts->endless) {
		judge(f, "outage", DOCTOR_OK,
		    "a job survives any outage (--ttl none)%s", takes);
		return;
	}
	judge(f, "outage", DOCTOR_WARNING,
	    "a job survives an outage of %s (lease %s)%s%s",
	    format_time(outage, terms_outage(&terms)),
	    duration_format(ttl, sizeof(ttl), terms.ttl / DEADLINE_MS),
	    facts->needs_connection ? " if its connection stays open" : "",
	    takes);
	if (terms_outage(&terms) / DEADLINE_MS < failover->outage_ms)
		snprintf(f->advice, sizeof(f->advice),
		    "it would stop running jobs: use --ttl %s, or lower %s",
		    format_time(
			ttl, sufficient_ttl(&terms, failover->outage_ms)),
		    failover->setting);
	else if (failover->assumed && facts->sentinels)
		snprintf(f->advice, sizeof(f->advice),
		    "jobs can overlap in a planned failover, and stop if most "
		    "Sentinels do: allow +sentinel|master on the Sentinels");
	else
		f->level = DOCTOR_OK;
}

void
doctor_judge_replicas(
    const struct doctor_facts *facts, struct doctor_finding *f)
{
	bool spare = facts->replicas > facts->wait_replicas;
	char have[48] = "the number of replicas is unknown (INFO)";

	if (facts->replicas >= 0)
		snprintf(have, sizeof(have), "%" PRId64 " connected",
		    facts->replicas);
	judge(f, "replicas", spare ? DOCTOR_OK : DOCTOR_WARNING,
	    "--wait-replicas requires %d; %s", facts->wait_replicas, have);
	snprintf(f->advice, sizeof(f->advice),
	    spare ? "a failover can still promote a replica that lacks the lock"
		  : "while a required replica is missing, as after every "
		    "failover if all are required, no lock is acquired or "
		    "renewed, and running jobs are stopped");
}
