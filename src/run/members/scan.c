/* SPDX-License-Identifier: MIT */
#include "run/members/scan.h"

#include "base/os/proc.h"
#include "base/os/task.h"

/*
 * A search yields the processor this often.  If 40 keepers that share a CPU
 * limit each used a whole time slice, one that owes KILL would wait for 1 s.
 */
#define TURN (DEADLINE_MS / 4)

enum progress { PART_DONE, CUT_SHORT, CANCELLED };

static enum progress
scan_part(struct scan *s, int64_t until, scan_visit *visit, void *arg)
{
	enum progress progress = PART_DONE;
	struct proc_listing all;
	int64_t turn_began = deadline_now();
	pid_t pid;

	if (!proc_list_from(&all, s->next))
		return PART_DONE;
	while (progress == PART_DONE && (pid = proc_next(&all)) != -1) {
		if (pid < s->next || (pid < s->first) != s->wrapped)
			continue;
		s->next = pid;
		if (deadline_now() - turn_began >= TURN) {
			task_yield();
			turn_began = deadline_now();
		}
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
