/* SPDX-License-Identifier: MIT */
#include "redis/session/session_inner.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/deadline.h"
#include "base/duration.h"
#include "base/failure.h"
#include "base/password.h"
#include "base/status.h"
#include "redis/session/grant.h"
#include "redis/session/refusal.h"
#include "redis/url/url.h"

/* How much of a server's error is quoted, and of what is no reply at all. */
#define QUOTE_MAX 200
#define GARBAGE_MAX 60
#define SAID_MAX 640 /* what is made of it: a command that can be long */
/* Of one that grants several locks: as long as none is left out. */
#define LOCKS_MAX 320

/* To show this many bytes of a secret is as bad as to show all of it. */
#define SECRET_PART 12

const char *
session_endpoint(const struct session *s)
{
	return s->where->server->endpoint;
}

struct failure *
session_reason(struct session *s)
{
	return s->verdict == RESULT_OK ? &s->why : NULL;
}

enum result
session_no_memory(struct failure *f)
{
	failure_set(f, STATUS_OS, "out of memory");
	return RESULT_FAILED;
}

/* How much of SECRET stands at TEXT, if it is enough to matter. */
static size_t
secret_at(const char *text, const char *secret)
{
	size_t n = 0;

	if (secret == NULL || *secret == '\0')
		return 0;
	while (secret[n] != '\0' && text[n] == secret[n])
		n++;
	return secret[n] == '\0' || n >= SECRET_PART ? n : 0;
}

/* The same for any password that we may have sent. */
static size_t
password_at(const char *text, const struct url_login *login)
{
	size_t n;

	if (login->file == NULL)
		return secret_at(text, login->password);
	n = secret_at(text, login->file->current);
	return n > 0 ? n : secret_at(text, login->file->previous);
}

/* What is too long ends with a whole sentence, or at least with a word. */
static void
shorten(char *text)
{
	char *end = NULL, *word = strrchr(text, ' ');

	for (char *at = text; (at = strstr(at, ". ")) != NULL; at++)
		end = at;
	if (end != NULL)
		*end = '\0';
	else if (word != NULL)
		memcpy(word, " ...", sizeof(" ..."));
}

/*
 * Copy the LEN bytes at TEXT for a message: shortened, without our own
 * secrets, and without the full stop at the end, since more may follow.
 */
static void
quote(const struct session *s, char dst[static QUOTE_MAX + 8], const char *text,
    size_t len)
{
	const char *end = text + len;
	size_t n = 0;

	while (text < end && n < QUOTE_MAX) {
		size_t skip = password_at(text, &s->settings.url->login);

		if (skip == 0) {
			dst[n++] = *text++;
			continue;
		}
		memcpy(dst + n, "***", 3);
		n += 3;
		text += skip;
	}
	dst[n] = '\0';
	if (text < end)
		shorten(dst);
	else if (n > 0 && dst[n - 1] == '.')
		dst[n - 1] = '\0';
}

/* The server's words, cut at the end of the line. */
enum result
session_garbage(const struct session *s, struct failure *f)
{
	char line[GARBAGE_MAX + 1], said[QUOTE_MAX + 8];
	const char *at = s->in.data + s->in.start;
	size_t n = s->in.end - s->in.start;

	n = n < GARBAGE_MAX ? n : GARBAGE_MAX;
	memcpy(line, at, n);
	line[n] = '\0';
	if (line[0] != '\r' && line[0] != '\n')
		line[strcspn(line, "\r\n")] = '\0';
	quote(s, said, line, strlen(line));
	if (s->spoke)
		failure_set(f, STATUS_UNAVAILABLE,
		    "'%s' sent an invalid reply: '%s'", session_endpoint(s),
		    said);
	else
		failure_set(f, STATUS_UNAVAILABLE,
		    "'%s' is not a Redis server: it replied '%s'%s",
		    session_endpoint(s),
		    said, line[0] == 0x15 ? " (is it a TLS port?)" : "");
	return RESULT_BROKEN;
}

enum result
session_sentinel(const struct session *s, struct failure *f)
{
	failure_set(f, STATUS_CONFIG,
	    "'%s' is a Sentinel, which stores no locks: to find its master, "
	    "use redis+sentinel://HOST:PORT/NAME",
	    session_endpoint(s));
	return RESULT_FAILED;
}

enum result
session_broken(const struct session *s, struct failure *f, const char *how)
{
	failure_set(f, STATUS_UNAVAILABLE, "'%s' %s", session_endpoint(s), how);
	return RESULT_BROKEN;
}

enum result
session_lost(const struct session *s, struct failure *f)
{
	const struct url *url = s->settings.url;
	const char *hint =
	    url->tls || url->unix_socket ? "" : where_tls_hint(s->where);
	char how[64];

	if (transport_refused(s->transport, f))
		return RESULT_REFUSED;
	/* What Redis does at a TLS port, and what others do. */
	if (s->request.kind == SESSION_SUBSCRIBE && s->where->answered)
		hint = " at SUBSCRIBE";
	snprintf(how, sizeof(how), "closed the connection%s", hint);
	return session_broken(s, f, how);
}

enum result
session_too_long(const struct session *s, struct failure *f)
{
	failure_set(f, STATUS_UNAVAILABLE, "'%s': reply exceeds %zu KiB",
	    session_endpoint(s), s->cap / 1024);
	return RESULT_BROKEN;
}

enum result
session_few_replicas(
    const struct session *s, int64_t have, struct failure *f)
{
	failure_set(f, STATUS_UNAVAILABLE,
	    "only %" PRId64 " of %d replicas of '%s' confirmed it in time "
	    "(--wait-replicas)",
	    have, s->settings.replicas, session_endpoint(s));
	return RESULT_RETRY;
}

enum result
session_timed_out(const struct session *s, struct failure *f)
{
	char within[32];
	int64_t budget = s->deadline > s->began ? s->deadline - s->began : 0;

	duration_format(
	    within, sizeof(within), (budget + DEADLINE_MS / 2) / DEADLINE_MS);
	failure_set(f, STATUS_UNAVAILABLE, "no reply from '%s' within %s",
	    session_endpoint(s), within);
	return RESULT_TIMEOUT;
}

/* The command that LINE of SCRIPT calls: its name in lower case, or "". */
static void
command_at(char *dst, size_t size, const struct script *script, unsigned line)
{
	const char *at = script != NULL ? script->source : "", *end;
	size_t n = 0;

	while (line > 1 && (at = strchr(at, '\n')) != NULL) {
		at++;
		line--;
	}
	dst[0] = '\0';
	if (line != 1 || at == NULL)
		return;
	end = at + strcspn(at, "\n");
	at = strstr(at, "call('");
	if (at == NULL || at > end)
		return;
	for (at += 6; n + 1 < size && isupper((unsigned char)at[n]); n++)
		dst[n] = (char)tolower((unsigned char)at[n]);
	dst[n] = '\0';
}

/* "PUBSUB NUMSUB": the command as it is written. */
static char *
upper(char *command)
{
	for (char *c = command; *c != '\0'; c++)
		*c = *c == '|' ? ' ' : (char)toupper((unsigned char)*c);
	return command;
}

/* Read TEXT, and the script that it may be about. */
static struct reply_denial
denied(const struct session *s, const char *text)
{
	struct reply_denial d = reply_denied(text);

	if (*d.command == '\0' && d.right != REPLY_RIGHT_UNKNOWN)
		command_at(
		    d.command, sizeof(d.command), s->request.script, d.line);
	return d;
}

static void
grant_lock(struct grant *g, char sign, const struct session_settings *to,
    const char *name)
{
	char rule[GRANT_RULE], *glob;

	grant_rule(rule, sign, to->prefix, name);
	/* "prod/[*]" would be the one of that name: all that begins so. */
	glob = to->globs ? strchr(rule, '[') : NULL;
	if (glob != NULL)
		memcpy(glob, "*", 2);
	grant_add(g, rule);
}

/* The locks that it is for; all, if they are too many for one line. */
static void
grant_locks(struct grant *g, char sign, const struct session_settings *to)
{
	size_t begin = g->len;

	grant_lock(g, sign, to, to->name);
	for (size_t i = 0; i < to->with_count; i++)
		grant_lock(g, sign, to, to->with[i]);
	if (to->with_count == 0 || g->len <= LOCKS_MAX)
		return;
	g->len = begin;
	grant_lock(g, sign, to, NULL);
}

/* What to grant: one line.  False if TEXT is about other things. */
static bool
explain(const struct session *s, const char *text, char *dst, size_t size)
{
	struct reply_denial d = denied(s, text);
	const char *of = "the keys of ";
	const char *what =
	    s->settings.with_count > 0 ? "these locks" : "this lock";
	char rule[GRANT_RULE];
	struct grant g;

	grant_begin(&g, s->settings.url->login.user);
	if (d.right == REPLY_RIGHT_KEY) {
		grant_locks(&g, '~', &s->settings);
	} else if (d.right == REPLY_RIGHT_CHANNEL) {
		of = "the channels of ";
		grant_locks(&g, '&', &s->settings);
	} else if (d.right == REPLY_RIGHT_DATABASE) {
		/* The rule db=N would remove the user's other databases. */
		grant_add(&g, "alldbs");
		(void)snprintf(dst, size,
		    "no permission for database %d (add it "
		    "to the user's db= list, or allow all: %s)",
		    s->settings.url->db, grant_end(&g));
		return true;
	} else if (d.right == REPLY_RIGHT_COMMAND && *d.command != '\0') {
		/* Who may not call scripts may have to send them, too. */
		if (strcmp(d.command, "evalsha") == 0)
			grant_add(&g, "+eval");
		(void)snprintf(rule, sizeof(rule), "+%s", d.command);
		grant_add(&g, rule);
		of = "";
		what = upper(d.command);
	} else {
		return false;
	}
	(void)snprintf(
	    dst, size, "no permission for %s%s (%s)", of, what, grant_end(&g));
	return true;
}

/* The server's own words, and what to do about them. */
static void
repeat(const struct session *s, const char *text, char *dst, size_t size)
{
	const char *advice = reply_advice(text);
	char said[QUOTE_MAX + 8], hint[300];
	size_t len;

	if (s->settings.url->sentinel &&
	    (strstr(advice, "password") != NULL ||
		strncmp(text, "ERR AUTH ", 9) == 0))
		advice = "the Sentinels' password: --sentinel-password-file, "
			 "or sentinel_password in the URL";
	if (strncmp(text, "WRONGPASS", 9) == 0)
		advice = session_login_advice(s, advice, hint, sizeof(hint));
	text = reply_core(text, &len);
	quote(s, said, text, len);
	(void)snprintf(dst, size, "%s%s%s%s", said, *advice != '\0' ? " (" : "",
	    advice, *advice != '\0' ? ")" : "");
}

/* In redis://WORD@HOST, other clients take WORD for the password. */
static bool
refuse_lone_user(const struct session *s, struct failure *f)
{
	const struct url *url = s->settings.url;

	if (url->sentinel || url->login.password != NULL ||
	    url->login.file != NULL)
		return false;
	failure_set(f, STATUS_CONFIG,
	    "'%s' refused the URL's user, which has no password (a password "
	    "alone is written redis://:PASSWORD@HOST)",
	    session_endpoint(s));
	return true;
}

/* Which command the error TEXT refuses, if no ACL rule is known to help. */
static enum refusal
refused_command(const struct session *s, const char *text)
{
	if (reply_denied(text).right > REPLY_RIGHT_ABSENT ||
	    (reply_judge(text).result != RESULT_FAILED &&
		strncmp(text, "NOPERM", 6) != 0))
		return REFUSAL_NONE;
	if (s->request.kind == SESSION_SUBSCRIBE)
		return REFUSAL_SUBSCRIBE;
	return strstr(text, " [TIME]") != NULL ? REFUSAL_TIME : REFUSAL_NONE;
}

struct reply_verdict
session_judge(const struct session *s, const char *text,
    enum session_topic topic, struct failure *f)
{
	struct reply_verdict v = reply_judge(text);
	const char *user = s->settings.url->login.user;
	char said[SAID_MAX];
	bool no_db = v.result == RESULT_FAILED && topic == TOPIC_SELECT;
	struct reply_denial d = denied(s, text);
	enum refusal refusal = refused_command(s, text);

	if (topic == TOPIC_REQUEST && refusal != REFUSAL_NONE) {
		repeat(s, text, said, sizeof(said));
		refusal_describe(
		    f, v.status, session_endpoint(s), refusal, said);
		return v;
	}
	if (v.result == RESULT_FAILED && topic == TOPIC_AUTH)
		v = (struct reply_verdict){ RESULT_REFUSED, STATUS_REFUSED,
			false };
	if (v.result == RESULT_REFUSED && topic == TOPIC_AUTH &&
	    refuse_lone_user(s, f))
		return v;
	if (d.right == REPLY_RIGHT_ABSENT &&
	    strcmp(d.command, "sentinel") == 0) {
		failure_set(f, STATUS_CONFIG, "'%s' is not a Sentinel (check "
		    "the port, or use redis://)",
		    session_endpoint(s));
		return v;
	}
	if (d.right == REPLY_RIGHT_ABSENT && *d.command != '\0') {
		failure_set(f, v.status,
		    "'%s' has no %s, which netflock needs: it is renamed or "
		    "disabled in the server's configuration",
		    session_endpoint(s), upper(d.command));
		return v;
	}
	if (!explain(s, text, said, sizeof(said)))
		repeat(s, text, said, sizeof(said));
	if (v.result == RESULT_REFUSED && user != NULL)
		failure_set(f, v.status, "'%s' refused user '%s': %s",
		    session_endpoint(s), user, said);
	else if (v.result == RESULT_REFUSED)
		failure_set(f, v.status, "'%s' refused: %s", session_endpoint(s), said);
	else if (no_db)
		failure_set(f, STATUS_CONFIG, "'%s' has no database %d: %s",
		    session_endpoint(s), s->settings.url->db, said);
	else
		failure_set(f, v.status, "'%s' says: %s", session_endpoint(s), said);
	return v;
}
