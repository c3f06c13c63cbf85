/* SPDX-License-Identifier: MIT */
/*
 * A server that has restarted or been promoted may lack its latest locks. Their
 * holders restore them within about 100 ms, and new requests yield to that if
 *
 *   - this process has seen the server down or loading, or
 *   - the server has keys but not the script that acquires.  A restart or a
 *     promotion empties the script cache, and no client loads that script
 *     before it has yielded.  So the check costs nothing on a running server.
 */
#include <string.h>

#include "base/deadline.h"
#include "redis/session/refusal.h"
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
session_must_probe(const struct session *s)
{
	return s->request.acquires && s->request.kind <= SESSION_ASK &&
	       !s->probed && (s->uncached || s->where->down);
}

struct session_request
session_probe(const struct session *s)
{
	struct session_request q = s->request;

	q.script = &probe;
	q.argc = q.nkeys;
	return q;
}

void
session_note_reply(struct session *s, const struct reply *reply)
{
	struct where *w = s->where;
	bool probing = s->question == QUESTION_PROBE;

	if (reply_kind(reply) == REPLY_ERROR) {
		w->down |= strncmp(reply_text(reply), "LOADING", 7) == 0;
		return;
	}
	if (w->down || (probing && reply_integer(reply, 0) == 1))
		w->yield_until = deadline_now() + YIELD_TIME;
	w->down = false;
	s->probed |= probing;
}

int64_t
session_yield_until(const struct session *s)
{
	int64_t now = deadline_now();

	if (!s->request.acquires || s->request.kind > SESSION_ASK)
		return 0;
	return deadline_min(
	    s->where->yield_until, now + (s->deadline - now) / 2);
}
