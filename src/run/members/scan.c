/* SPDX-License-Identifier: MIT */
#include "run/members/scan.h"

#include "base/os/proc.h"

enum progress { PART_DONE, CUT_SHORT, CANCELLED };

static enum progress
scan_part(struct scan *s, int64_t until, scan_visit *visit, void *arg)
{
	enum progress progress = PART_DONE;
	struct proc_listing all;
	pid_t pid;

	if (!proc_list(&all, "."))
		return PART_DONE;
	while (progress == PART_DONE && (pid = proc_next(&all)) != -1) {
		if (pid < s->next || (pid < s->first) != s->wrapped)
			continue;
		s->next = pid;
		if (deadline_now() >= until)
			progress = CUT_SHORT;
		else if (!visit(arg, pid))
			progress = CANCELLED;
	}
	proc_end(&all);
	return progress;
}

bool
scan_run(struct scan *s, int64_t until, scan_visit *visit, void *arg)
{
	enum progress progress;

	until = deadline_min(until, deadline_now() + SCAN_SLICE);
	progress = scan_part(s, until, visit, arg);
	if (progress == PART_DONE && !s->wrapped && s->first > 0) {
		*s = (struct scan){ .first = s->first, .wrapped = true };
		progress = scan_part(s, until, visit, arg);
	}
	if (progress != CUT_SHORT)
		*s = (struct scan){ .first = s->first };
	return progress != CUT_SHORT;
}
