/* SPDX-License-Identifier: MIT */
#include "redis/session/session_inner.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "base/secrets/password.h"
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
	return s->locator->server->endpoint;
}

struct failure *
session_reason(struct session *s)
{
	return s->verdict == RESULT_OK ? &s->why : NULL;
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
session_garbage(struct session *s)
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
		return session_fail(s, RESULT_BROKEN,
		    "'%s' sent an invalid reply: '%s'", session_endpoint(s),
		    said);
	return session_fail(s, RESULT_BROKEN,
	    "'%s' is not a Redis server: it replied '%s'%s",
	    session_endpoint(s), said,
	    line[0] == 0x15 ? " (is it a TLS port?)" : "");
}

/* Read TEXT.  If it names only a line of the script, find the command there. */
static struct reply_denial
denied(const struct script *script, const char *text)
{
	struct reply_denial d = reply_denied(text);
	const char *at = script != NULL ? script->source : "", *end;

	if (*d.command != '\0' || d.line == 0)
		return d;
	for (unsigned line = 1; line < d.line && *at != '\0'; at++)
		line += *at == '\n';
	end = at + strcspn(at, "\n");
	at = strstr(at, "call('");
	if (at == NULL || at > end)
		return d;
	at += strlen("call('");
	for (size_t n = 0;
	     n + 1 < sizeof(d.command) && isupper((unsigned char)at[n]); n++) {
		d.command[n] = (char)tolower((unsigned char)at[n]);
		d.command[n + 1] = '\0';
	}
	return d;
}

/* "PUBSUB NUMSUB": the command as it is written. */
static char *
upper(char *command)
{
	for (char *c = command; *c != '\0'; c++)
		*c = *c == '|' ? ' ' : (char)toupper((unsigned char)*c);
	return command;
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

/* What to grant: one line.  False if D is about other things. */
static bool
explain(const struct session *s, struct reply_denial d, char *dst, size_t size)
{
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
		    s->settings.url->db, g.text);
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
	    dst, size, "no permission for %s%s (%s)", of, what, g.text);
	return true;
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

/* The server's own words, and what to do about them. */
static void
repeat(const struct session *s, const char *text, enum failure_cause cause,
    char *dst, size_t size)
{
	const struct password *file = s->settings.url->login.file;
	const char *fault = stray_space(
	    file != NULL ? file->current : s->settings.url->login.password);
	const char *advice = reply_advice(text), *core;
	char said[QUOTE_MAX + 8];
	size_t len;

	if (s->settings.url->sentinel &&
	    (cause == FAILURE_LOGIN || cause == FAILURE_WRONG_PASSWORD))
		advice = "the Sentinels' password: --sentinel-password-file, "
			 "or sentinel_password in the URL";
	core = reply_core(text, &len);
	quote(s, said, core, len);
	if (fault == NULL || cause != FAILURE_WRONG_PASSWORD)
		(void)snprintf(dst, size, *advice != '\0' ? "%s (%s)" : "%s",
		    said, advice);
	else if (file != NULL)
		(void)snprintf(dst, size,
		    "%s (likely cause: the password in '%.200s' %s)", said,
		    file->path, fault);
	else
		(void)snprintf(dst, size, "%s (likely cause: the password %s)",
		    said, fault);
}

/* The cause in V, unless TEXT refuses a command, and no ACL rule would help. */
static enum failure_cause
request_cause(const struct session *s, const char *text, struct reply_verdict v)
{
	if (reply_denied(text).right > REPLY_RIGHT_ABSENT ||
	    (v.result != RESULT_FAILED && v.cause != FAILURE_NO_PERMISSION))
		return v.cause;
	if (s->request.kind == SESSION_SUBSCRIBE)
		return FAILURE_NO_SUBSCRIBE;
	return strstr(text, " [TIME]") != NULL ? FAILURE_NO_TIME : v.cause;
}

/* Set the status and the text of F for the error TEXT, whose verdict is V. */
static void
describe(const struct session *s, const char *text, enum session_topic topic,
    struct reply_verdict v, struct failure *f)
{
	const struct url *url = s->settings.url;
	const char *endpoint = session_endpoint(s);
	struct reply_denial d = denied(s->request.script, text);
	char said[SAID_MAX];

	if (!explain(s, d, said, sizeof(said)))
		repeat(s, text, v.cause, said, sizeof(said));
	if (refusal_is_cause(v.cause))
		refusal_describe(f, v.status, endpoint, v.cause, said);
	/* In redis://WORD@HOST, other clients take WORD for the password. */
	else if (v.result == RESULT_REFUSED && topic == TOPIC_AUTH &&
		 !url->sentinel && url->login.password == NULL &&
		 url->login.file == NULL)
		failure_set(f, STATUS_CONFIG,
		    "'%s' refused the URL's user, which has no password (a "
		    "password alone is written redis://:PASSWORD@HOST)",
		    endpoint);
	else if (d.right == REPLY_RIGHT_ABSENT &&
		 strcmp(d.command, "sentinel") == 0)
		failure_set(f, STATUS_CONFIG,
		    "'%s' is not a Sentinel (check the port, or use redis://)",
		    endpoint);
	else if (d.right == REPLY_RIGHT_ABSENT && *d.command != '\0')
		failure_set(f, v.status,
		    "'%s' has no %s, which netflock needs: it is renamed or "
		    "disabled in the server's configuration",
		    endpoint, upper(d.command));
	else if (v.result == RESULT_REFUSED && url->login.user != NULL)
		failure_set(f, v.status, "'%s' refused user '%s': %s", endpoint,
		    url->login.user, said);
	else if (v.result == RESULT_REFUSED)
		failure_set(f, v.status, "'%s' refused: %s", endpoint, said);
	else if (v.result == RESULT_FAILED && topic == TOPIC_SELECT)
		failure_set(f, STATUS_CONFIG, "'%s' has no database %d: %s",
		    endpoint, url->db, said);
	else
		failure_set(f, v.status, "'%s' says: %s", endpoint, said);
	if (v.result == RESULT_REFUSED)
		url_add_hint(f, url->login.hint);
}

struct reply_verdict
session_judge(const struct session *s, const char *text,
    enum session_topic topic, struct failure *f)
{
	struct reply_verdict v = reply_judge(text);

	if (topic == TOPIC_REQUEST)
		v.cause = request_cause(s, text, v);
	if (topic == TOPIC_AUTH && v.result == RESULT_FAILED) {
		v.result = RESULT_REFUSED;
		v.status = STATUS_REFUSED;
	}
	if (f != nullptr) {
		describe(s, text, topic, v, f);
		f->cause = v.cause;
	}
	return v;
}

bool
session_is_refusal(
    const struct session *s, const struct reply *reply, struct failure *f)
{
	/* After a refused optional login, a call would report that instead. */
	return reply_kind(reply) == REPLY_ERROR &&
	       s->optional.refusal == RESULT_OK &&
	       session_judge(s, reply_text(reply), TOPIC_REQUEST, f).result ==
		   RESULT_REFUSED;
}
