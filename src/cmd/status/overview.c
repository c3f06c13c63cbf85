/* SPDX-License-Identifier: MIT */
#include "cmd/status/overview.h"

#include "cmd/health/view.h"
#include "cmd/print/print.h"
#include "lock/advice.h"

void
overview_count(struct overview *o, const struct view *v)
{
	o->has_jobs |= v->is_job;
	o->failed += v->health == VIEW_FAILED || v->health == VIEW_BROKEN;
	o->overdue += v->health == VIEW_OVERDUE;
	o->paused += v->health == VIEW_PAUSED;
}

/* "1 job has failed, and 2 jobs are paused" */
static void
put_counts(const struct overview *o, struct text *out)
{
	const struct {
		size_t count;
		const char *one, *many;
	} parts[] = {
		{ o->failed, "job has failed", "jobs have failed" },
		{ o->overdue, "job is overdue", "jobs are overdue" },
		{ o->paused, "job is paused", "jobs are paused" },
	};
	size_t total = o->failed + o->overdue + o->paused, left = total;

	for (size_t i = 0; i < sizeof(parts) / sizeof(*parts); i++) {
		size_t count = parts[i].count;

		if (count == 0)
			continue;
		if (left < total)
			text_put(out, left == count ? ", and " : ", ");
		text_format(out, "%zu %s", count,
		    count == 1 ? parts[i].one : parts[i].many);
		left -= count;
	}
}

void
overview_describe(const struct overview *o, const struct connection *server,
    bool is_idle, struct text *out)
{
	char call[ADVICE_SIZE];

	advice_command(call, server, "status --all", NULL);
	if (o->failed + o->overdue + o->paused > 0) {
		text_put(out, is_idle ? "no locks in use\n" : "");
		put_counts(o, out);
		/* With all three numbers, one line would exceed 80 columns. */
		text_put(out, o->failed > 0 && o->overdue > 0 && o->paused > 0
				  ? ";\n"
				  : "; ");
		PRINT(out, "see '", span_of(call), "'\n");
	} else if (is_idle && o->has_jobs) {
		PRINT(out, "no locks in use; '", span_of(call),
		    "' lists the idle jobs\n");
	}
}
