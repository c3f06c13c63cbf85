/* SPDX-License-Identifier: MIT */
#include "lock/native/silence.h"

#include "base/time/deadline.h"
#include "redis/session/reply.h"
#include "redis/session/session.h"

void
silence_begin(struct silence *s, int64_t deadline)
{
	s->state = SILENCE_ARMED;
	s->deadline = deadline;
	s->probe_at = deadline - (deadline - deadline_now()) / 3;
}

/* Before the connection is made, nothing can have been lost. */
static int64_t
probe_time(const struct silence *s)
{
	return s->state == SILENCE_ARMED && session_is_open(s->watched)
		   ? s->probe_at
		   : DEADLINE_NEVER;
}

int
silence_watch(const struct silence *s, struct pollfd *fd, int64_t *wake_at)
{
	bool probing = s->state == SILENCE_PROBING;

	*wake_at = deadline_min(
	    *wake_at, probing ? session_watch(s->spare, fd) : probe_time(s));
	return probing;
}

void
silence_step(struct silence *s)
{
	/* The documented ACLs do not allow PING. */
	static const char *const command[] = { "TIME" };
	struct reply *reply = NULL;
	enum result result;

	if (s->state == SILENCE_ARMED && deadline_now() >= probe_time(s)) {
		s->state = SILENCE_PROBING;
		session_begin(s->spare,
		    &(struct session_request){
			.argc = 1, .argv = command, .deadline = s->deadline });
	}
	if (s->state != SILENCE_PROBING)
		return;
	result = session_step(s->spare, &reply, NULL);
	reply_free(reply);
	if (result == RESULT_OK)
		session_expire(s->watched);
	if (result != RESULT_PENDING)
		silence_end(s);
}

void
silence_end(struct silence *s)
{
	if (s->state == SILENCE_PROBING)
		session_close(s->spare);
	s->state = SILENCE_OFF;
}
