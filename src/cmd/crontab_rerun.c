/* SPDX-License-Identifier: MIT */
/* netflock --crontab FILE --rerun NAME/JOB */
#include <stdio.h>
#include <string.h>

#include "base/message.h"
#include "cmd/cmd.h"
#include "cmd/probe.h"
#include "crontab/start.h"
#include "run/report.h"

int
cmd_crontab_rerun(
    const struct crontab_call *call, const struct crontab *c, int64_t minute)
{
	struct start s = { .call = call, .due_ms = minute };
	const char *slash = call->name;
	const struct report *r;
	struct schedule schedule;

	/* Both parts of the name may have slashes of their own. */
	while (s.job == NULL && (slash = strchr(slash + 1, '/')) != NULL)
		s.job = crontab_find(c, slash + 1);
	if (s.job == NULL || !crontab_is_runnable(s.job)) {
		message_always(call->name,
		    "%s has no valid job of this name (give NAME/JOB, as "
		    "--dry-run lists it)",
		    call->path);
		return c->errors > 0 ? STATUS_CONFIG : STATUS_USAGE;
	}
	schedule = crontab_schedule(s.job);
	if (schedule.text.len > 0)
		s.due_ms = schedule_latest(&schedule, s.due_ms);
	snprintf(s.name, sizeof(s.name), "%s", call->name);
	if (probe_is_unscheduled(&call->defaults))
		message_say(MESSAGE_WARNING, call->name,
		    "no pass has listed this job; if the passes use another "
		    "NAME, this run does not share their lock");
	r = cmd_crontab_run(&s);
	return r != NULL ? report_exit(r) : STATUS_OS;
}
