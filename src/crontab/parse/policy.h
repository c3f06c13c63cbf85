/* SPDX-License-Identifier: MIT */
/* How the run of a crontab's job differs from a call with --schedule. */
#ifndef CRONTAB_POLICY_H
#define CRONTAB_POLICY_H

struct job_spec;

/* Like -s, --as-cron overrides netflock.conf, but not the command line. */
struct policy_facts {
	bool plain; /* see struct crontab_job */
	/* What the command line has: */
	bool sets_exclusion; /* -x, --slots, --replace or --min-hold */
	bool sets_on_lost;
};

/* SPEC, which is what the options say, as it applies to a job.  Pure. */
struct job_spec policy_apply(struct job_spec spec, struct policy_facts facts);

#endif
