/* SPDX-License-Identifier: MIT */
#include "redis/session/session_login.h"

#include "base/secrets/password.h"
#include "base/time/deadline.h"
#include "redis/session/session_inner.h"
#include "redis/url/url.h"

/* After this a waiter gives up.  A holder tries on until its lease ends. */
#define ROTATION_TIME (5000 * DEADLINE_MS)

/* The version for a new connection; 0 stands for the previous password. */
static unsigned
choose(const struct session *s, const struct password *file)
{
	bool skip = s->primary->skipped_password == file->version;

	return skip && file->previous != NULL ? 0 : file->version;
}

const char *
session_login_first(struct session *s)
{
	const struct url_login *login = &s->settings.url->login;
	struct password *file = login->file;

	if (file == NULL)
		return login->password != NULL ? login->password : "";
	password_refresh(file);
	s->password_sent = choose(s, file);
	return s->password_sent == 0 ? file->previous : file->current;
}

bool
session_login_again(struct session *s, struct password *file)
{
	password_refresh(file);
	if (s->password_accepted == file->version)
		return false;
	s->password_sent = file->version;
	return true;
}

void
session_login_accepted(struct session *s, struct password *file)
{
	s->password_accepted = s->password_sent;
	s->primary->refused_at = 0;
	if (s->password_sent != file->version)
		return;
	file->accepted = true;
	s->primary->skipped_password = 0;
}

bool
session_login_refused(struct session *s, struct password *file)
{
	int64_t now = deadline_now();

	if (file == NULL || !file->rereadable)
		return false;
	password_refresh(file);
	s->login_refused = true;
	s->primary->skipped_password = s->password_sent;
	/* A password that has never worked is simply wrong. */
	if (!file->accepted && file->previous == NULL)
		return false;
	if (s->primary->refused_at == 0)
		s->primary->refused_at = now;
	return now - s->primary->refused_at < ROTATION_TIME;
}

bool
session_login_has_other(const struct session *s)
{
	return s->login_refused &&
	       choose(s, s->settings.url->login.file) != s->password_sent;
}
