/* SPDX-License-Identifier: MIT */
/* The run of one job of a crontab. */
#include "base/message.h"
#include "cmd/call/cmd.h"
#include "crontab/jobs/children.h"
#include "crontab/jobs/overrun.h"
#include "options/hint.h"
#include "run/report.h"
#include "run/supervise/front.h"

const struct report *
cmd_crontab_run(const struct start *s)
{
	struct options_typed typed = { .name = s->name, .separated = true };
	const struct report *r = NULL;
	struct start_run prepared;

	if (start_prepare(&prepared, s) == 0) {
		typed.argv = prepared.argv;
		r = cmd_run_job(&prepared.spec, &typed);
		overrun_report(s, r);
	}
	start_free(&prepared);
	return r;
}

/* A run explains all its failures, except its command's. */
int
cmd_crontab_child(const struct start *s)
{
	const struct report *r = cmd_crontab_run(s);
	struct message_facts facts = { NULL, -1, -1, -1, -1 };

	if (r == NULL || r->status != STATUS_OK)
		output_fail(s->output);
	if (r == NULL)
		return STATUS_OS;
	if (r->tolerated)
		return CHILDREN_JOB_TOLERATED;
	if (r->status == STATUS_OK || (r->result == NULL && r->signal != 0))
		return STATUS_OK;
	if (r->result == NULL && r->message != NULL &&
	    r->status < STATUS_NOEXEC)
		return r->status; /* it could not ask */
	facts.status = r->status;
	if (r->result != NULL && r->result->verdict.outcome == PLAN_ENDED)
		message_tell(MESSAGE_ERROR, s->name, &facts,
		    "failed with status %d (line %u of %s)", r->status,
		    s->job->line, s->call->path);
	return CHILDREN_JOB_FAILED;
}
