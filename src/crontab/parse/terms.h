/* SPDX-License-Identifier: MIT */
/* The options of a job that decide when a pass starts it. */
#ifndef CRONTAB_TERMS_H
#define CRONTAB_TERMS_H

#include <stdint.h>

/* What a job does without a server. */
enum due_outage { DUE_FAILS, DUE_WAITS, DUE_RUNS_UNCLAIMED };

struct due_terms {
	int64_t grace_ms, jitter_ms;
	int attempts;
	enum due_outage outage;
};

#endif
