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
}

static void
put_problems(const struct overview *o, struct text *out)
{
	if (o->failed > 0)
		text_format(out, "%zu %s failed%s", o->failed,
		    o->failed == 1 ? "job has" : "jobs have",
		    o->overdue > 0 ? ", and " : "");
	if (o->overdue > 0)
		text_format(out, "%zu %s overdue", o->overdue,
		    o->overdue == 1 ? "job is" : "jobs are");
}

void
overview_describe(const struct overview *o, const struct connection *server,
    bool is_idle, struct text *out)
{
	char call[ADVICE_SIZE];

	advice_command(call, server, "status --all", NULL);
	if (o->failed > 0 || o->overdue > 0) {
		text_put(out, is_idle ? "no locks in use\n" : "");
		put_problems(o, out);
		PRINT(out, "; see '", AS_TEXT(call), "'\n");
	} else if (is_idle && o->has_jobs) {
		PRINT(out, "no locks in use; '", AS_TEXT(call),
		    "' lists the idle jobs\n");
	}
}
