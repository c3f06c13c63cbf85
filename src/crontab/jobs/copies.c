/* SPDX-License-Identifier: MIT */
#include "crontab/jobs/copies.h"

#include <fcntl.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "base/os/signals.h"
#include "base/time/deadline.h"
#include "crontab/parse/crontab.h"

static size_t
count_due_lines(const struct crontab_job *job, int64_t due_ms)
{
	struct schedule s = crontab_schedule(job);
	size_t count = 0;

	for (const struct crontab_line *line = job->last_line; line != NULL;
	    line = line->previous) {
		s.text = span_of(line->times);
		count += schedule_latest(&s, due_ms) == due_ms;
	}
	return count;
}

int
copies_open(struct copies *c, const struct crontab_job *job, int64_t due_ms)
{
	size_t lines = count_due_lines(job, due_ms);

	if (lines < 2)
		return 0;
	if (pipe2(c->pipe, O_CLOEXEC) == -1)
		return -1;
	c->count = lines - 1;
	return 0;
}

void
copies_release(const struct copies *c)
{
	if (c->count > 0 && !c->is_copy)
		(void)!write(c->pipe[1], "", 1);
}

void
copies_follow(struct copies *c)
{
	c->is_copy = c->count > 0;
	if (c->is_copy)
		close(c->pipe[1]);
}

bool
copies_await(const struct copies *c, struct signals *stops)
{
	int bytes = 0;

	return signals_sleep(stops, c->pipe[0], DEADLINE_NEVER) == 0 &&
	       ioctl(c->pipe[0], FIONREAD, &bytes) == 0 && bytes > 0;
}

void
copies_close(const struct copies *c)
{
	if (c->count > 0)
		close(c->pipe[0]);
}
