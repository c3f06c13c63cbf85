/* SPDX-License-Identifier: MIT */
/*
 * Which password AUTH sends while a password file is rotated.  The file and the
 * server never change at the same instant, and either may be first:
 *
 * - The file: an open connection stays logged in and offers the new password
 *   with each request.  A new connection tries both.
 * - The server: a refusal is temporary for ROTATION_TIME.
 */
#include <stdio.h>
#include <string.h>

#include "base/deadline.h"
#include "base/password.h"
#include "redis/session/session_inner.h"
#include "redis/url/url.h"

/* After this a waiter gives up.  A holder tries on until its lease ends. */
#define ROTATION_TIME (5000 * DEADLINE_MS)

/* The version for a new connection; 0 stands for the previous password. */
static unsigned
choose(const struct session *s, const struct password *file)
{
	bool skip = s->where->skipped_password == file->version;

	return skip && file->previous != NULL ? 0 : file->version;
}

const char *
session_login_first(struct session *s)
{
	const struct url_login *login = &s->settings.url->login;
	struct password *file = login->file;

	s->login_refused = false;
	if (file == NULL)
		return login->password != NULL ? login->password : "";
	password_refresh(file);
	s->password_sent = choose(s, file);
	return s->password_sent == 0 ? file->previous : file->current;
}

const char *
session_login_again(struct session *s)
{
	struct password *file = s->settings.url->login.file;

	if (file == NULL)
		return NULL;
	password_refresh(file);
	if (s->password_accepted == file->version)
		return NULL;
	s->password_sent = file->version;
	return file->current;
}

void
session_login_accepted(struct session *s)
{
	struct password *file = s->settings.url->login.file;

	if (file == NULL)
		return;
	s->password_accepted = s->password_sent;
	s->where->refused_at = 0;
	if (s->password_sent != file->version)
		return;
	file->accepted = true;
	s->where->skipped_password = 0;
}

bool
session_login_refused(struct session *s)
{
	struct password *file = s->settings.url->login.file;
	int64_t now = deadline_now();

	if (file == NULL || !file->rereadable)
		return false;
	password_refresh(file);
	s->login_refused = true;
	s->where->skipped_password = s->password_sent;
	/* A password that has never worked is simply wrong. */
	if (!file->accepted && file->previous == NULL)
		return false;
	if (s->where->refused_at == 0)
		s->where->refused_at = now;
	return now - s->where->refused_at < ROTATION_TIME;
}

/* What an editor or a copy may have added to PASSWORD, or NULL. */
static const char *
stray_space(const char *password)
{
	size_t len = password != NULL ? strlen(password) : 0;

	if (len == 0)
		return NULL;
	if (strchr("\r\n", password[len - 1]) != NULL)
		return "ends with an extra line break";
	if (strchr(" \t", password[len - 1]) != NULL)
		return "ends with a space or tab";
	if (strchr(" \t", password[0]) != NULL)
		return "begins with a space or tab";
	return strchr(password, '\n') != NULL ? "has several lines" : NULL;
}

const char *
session_login_advice(
    const struct session *s, const char *usual, char *dst, size_t size)
{
	const struct url_login *login = &s->settings.url->login;
	const struct password *file = login->file;
	const char *fault =
	    stray_space(file != NULL ? file->current : login->password);

	if (fault == NULL)
		return usual;
	if (file != NULL)
		(void)snprintf(dst, size,
		    "likely cause: the password in '%.200s' %s", file->path,
		    fault);
	else
		(void)snprintf(
		    dst, size, "likely cause: the password %s", fault);
	return dst;
}

bool
session_login_has_other(const struct session *s)
{
	return s->login_refused &&
	       choose(s, s->settings.url->login.file) != s->password_sent;
}
