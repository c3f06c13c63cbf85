/* SPDX-License-Identifier: MIT */
#include "redis/topology/relocation.h"

#include "base/time/backoff.h"
#include "redis/session/session_inner.h"

/* A session that nobody watches steps its probe only with each request. */
static constexpr int64_t PROBE_TIME = 10'000 * DEADLINE_MS;

static struct session *
begin_probe(const struct session *s)
{
	/* HELLO needs no permission, and shows the role. */
	static const char *const hello[] = { "HELLO", "2" };
	const struct session_settings settings = { .url = s->settings.url,
		.no_redirects = true };
	struct session *probe = session_new(&settings);

	locator_found(probe->locator, s->locator->server, false);
	session_begin(probe, &(struct session_request){ .kind = SESSION_ASK,
				 .argc = 2,
				 .argv = hello,
				 .deadline = deadline_now() + PROBE_TIME });
	return probe;
}

/*
 * Whether other clients may get locks from the server that PROBE has reached.
 * One that refuses our login may accept theirs.  A replica grants nothing.
 */
static bool
may_grant(const struct session *probe, const struct reply *hello)
{
	return probe->spoke && !reply_is_from_replica(hello);
}

bool
relocation_step(struct session *s)
{
	struct addresses *addresses = &s->locator->addresses;
	bool moved = false;

	(void)addresses_update(addresses, s->locator->server);
	s->check_name_at = addresses_update_at(addresses);
	if (!addresses_contain(addresses, transport_peer(&s->transport))) {
		struct reply *hello = nullptr;

		if (s->probe == nullptr)
			s->probe = begin_probe(s);
		if (session_step(s->probe, &hello, nullptr) == RESULT_PENDING) {
			s->check_name_at = backoff_poll_at(s->probe->began);
			return false;
		}
		moved = may_grant(s->probe, hello);
		reply_free(hello);
	}
	session_free(s->probe);
	s->probe = nullptr;
	return moved;
}
