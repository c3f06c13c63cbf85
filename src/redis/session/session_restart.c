/* SPDX-License-Identifier: MIT */
#include "redis/session/session_restart.h"

#include "base/deadline.h"
#include "redis/session/session_inner.h"

#define YIELD_TIME (250 * DEADLINE_MS)

/*
 * Returns 0 if the server is known to be empty.  It is sent with the request's
 * keys, so that it gets the same LOADING, CLUSTERDOWN or MOVED.  Where possible
 * it checks the permission first, to keep a denial out of the ACL LOG.
 */
static const struct script probe = { .name = "probe",
	.source = SCRIPT_FLAGS
	"local checked, allowed = pcall(redis.acl_check_cmd, 'INFO')\n"
	"if checked and not allowed then return 1 end\n"
	"local info = redis.pcall('INFO', 'keyspace')\n"
	"if type(info) ~= 'string' then return 1 end\n"
	"return string.find(info, 'keys=', 1, true) and 1 or 0\n" };

bool
session_restart_must_probe(const struct session *s)
{
	return !s->probed && (s->uncached || s->where->down);
}

struct session_request
session_restart_probe(const struct session *s)
{
	struct session_request q = s->request;

	q.script = &probe;
	q.argc = q.nkeys;
	return q;
}

void
session_restart_note(struct session *s, const struct reply *reply)
{
	struct where *w = s->where;
	bool probing = s->question == QUESTION_PROBE;

	w->down |= reply_is_error(reply, "LOADING");
	if (reply_kind(reply) == REPLY_ERROR)
		return;
	if (w->down || (probing && reply_integer(reply, 0) == 1))
		w->yield_until = deadline_now() + YIELD_TIME;
	w->down = false;
	s->probed |= probing;
}
