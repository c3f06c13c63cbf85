/* SPDX-License-Identifier: MIT */
#include "run/outage.h"

#include <inttypes.h>
#include <unistd.h>

#include "base/failure.h"
#include "base/schedule.h"
#include "base/text.h"
#include "options/options.h"
#include "run/supervise/ping.h"

/* Every call may wait until shortly before cron can make the next. */
#define SHORT_OUTAGE (50000 * DEADLINE_MS)

static bool
is_superseded(const struct options *o)
{
	return schedule_latest(o->schedule, deadline_wall_us() / 1000) >
	       o->due_ms;
}

/* Whether another call on this host waits for the same job and due time. */
static bool
is_redundant(struct outage *state, const struct options *o)
{
	struct text name = { 0 };
	int index = 0;

	if (state->socket != -1)
		return false;
	text_format(&name, "%s\n%d\n%s\n%s\n%" PRId64, o->url.endpoint,
	    o->url.db, o->prefix, o->name, o->due_ms);
	if (!name.failed)
		state->socket = ping_listen(name.data, &index);
	text_free(&name);
	return index > 0;
}

bool
outage_keep_waiting(struct outage *state, const struct options *o,
    int64_t lasted, struct failure *f)
{
	const char *reason = NULL;

	/* The second request withdraws a claim whose reply was lost. */
	if (o->schedule == NULL || o->rerun || o->wait_ms != -1 ||
	    lasted < 2 * o->connect_ms * DEADLINE_MS)
		return true;
	if (is_superseded(o))
		reason = "the next due time has come";
	else if (lasted >= SHORT_OUTAGE && is_redundant(state, o))
		reason = "another call on this host keeps waiting";
	if (reason != NULL)
		failure_set(f, f->status, "%s; %s", f->text, reason);
	return reason == NULL;
}

void
outage_end(struct outage *state)
{
	if (state->socket != -1)
		close(state->socket);
	state->socket = -1;
}
