/* SPDX-License-Identifier: MIT */
#include "run/outage.h"

#include <inttypes.h>
#include <unistd.h>

#include "base/error/failure.h"
#include "base/text/text.h"
#include "base/time/schedule.h"
#include "redis/url/url.h"
#include "run/job.h"
#include "run/supervise/ping.h"

/* Every call may wait until shortly before cron can make the next. */
#define SHORT_OUTAGE (50000 * DEADLINE_MS)

int64_t
outage_retry_ms(const struct outage_facts *f)
{
	bool interactive = f->on_terminal && !f->loop;

	return interactive || f->sets_timeout || f->left_ms < 0 ? 0
								: f->left_ms;
}

/* Whether the user's --wait is what keeps JOB waiting for the server. */
static bool
is_within_wait(const struct job *job)
{
	return job->budget.wait_ms > 0 &&
	       (job->outcome.answered ||
		   job->spec->waiting.if_unreachable == UNREACHABLE_WAIT);
}

static bool
is_superseded(const struct lock_request *want)
{
	return schedule_latest(want->schedule, deadline_wall_us() / 1000) >
	       want->due_ms;
}

/* Whether another call on this host waits for the same job and due time. */
static bool
is_redundant(struct outage *state, const struct job *job)
{
	const struct lock_request *want = &job->lock->want;
	const struct url *url = job->server->url;
	struct text name = { 0 };
	int index = 0;

	if (state->socket != -1)
		return false;
	text_format(&name, "%s\n%d\n%s\n%s\n%" PRId64, url->endpoint, url->db,
	    want->prefix, want->name, want->due_ms);
	state->socket = ping_listen(name.data, &index);
	text_free(&name);
	return index > 0;
}

bool
outage_keep_waiting(struct outage *state, const struct job *job, int64_t lasted,
    struct failure *f)
{
	const struct lock_request *want = &job->lock->want;
	const char *reason = NULL;

	/* The second request withdraws a claim whose reply was lost. */
	if (want->schedule == NULL || want->rerun || is_within_wait(job) ||
	    lasted < 2 * job->budget.connect_ms * DEADLINE_MS)
		return true;
	if (is_superseded(want))
		reason = "the next due time has come";
	else if (lasted >= SHORT_OUTAGE && is_redundant(state, job))
		reason = "another call on this host keeps waiting";
	if (reason != NULL)
		failure_append(f, "; %s", reason);
	return reason == NULL;
}

void
outage_end(struct outage *state)
{
	if (state->socket != -1)
		close(state->socket);
	state->socket = -1;
}
