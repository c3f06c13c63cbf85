/* SPDX-License-Identifier: MIT */
#include "server.h"

bool
server_excludes(const struct server *s)
{
	return s->lock == SERVER_HELD || s->lock == SERVER_RESET;
}

void
server_advance(struct server *s, int64_t now)
{
	if (server_excludes(s) && now >= s->expires)
		s->lock = SERVER_EXPIRED;
}

enum server_lock
server_inspect(const struct server *s)
{
	return s->down ? SERVER_NO_REPLY : s->lock;
}

enum server_lock
server_renew(struct server *s, int64_t until, bool stopping)
{
	enum server_lock found = server_inspect(s);

	if (found == SERVER_RESET && stopping)
		found = SERVER_HELD;
	if (found == SERVER_HELD && until > s->expires)
		s->expires = until;
	return found;
}

enum server_lock
server_release(struct server *s)
{
	enum server_lock found = server_inspect(s);

	if (!s->down && server_excludes(s))
		s->lock = SERVER_RELEASED;
	return found;
}
