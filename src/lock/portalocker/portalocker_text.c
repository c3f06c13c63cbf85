/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/json.h"
#include "base/number.h"
#include "base/utf8.h"
#include "lock/portalocker/portalocker.h"

static const char *const modes[] = {
	[PORTALOCKER_SHARED] = "shared",
	[PORTALOCKER_PENDING] = "pending",
	[PORTALOCKER_EXCLUSIVE] = "exclusive",
};

/* ------------------------------------------------------------------ */
/* Writing */

int
portalocker_name_answers(struct portalocker_ping *ping, const char *name)
{
	char random[TOKEN_SIZE];

	if (token_random(random) == -1)
		return -1;
	snprintf(ping->response, sizeof(ping->response), "%.*s-%s",
	    LIMIT_NAME, name, random);
	return 0;
}

void
portalocker_put_ping(struct text *out, const struct portalocker_ping *ping)
{
	struct json j = { .out = out };

	text_empty(out);
	json_open(&j, NULL, '{');
	json_string(&j, "message", ping->message);
	json_string(&j, "response_channel", ping->response);
	json_number(&j, "number", ping->number);
	if (ping->id[0] != '\0')
		json_string(&j, "holder_id", ping->id);
	if (ping->by[0] != '\0')
		json_string(&j, "by", ping->by);
	json_close(&j, '{');
}

void
portalocker_put_answer(struct text *out, const struct portalocker_answer *a)
{
	struct json j = { .out = out };

	text_empty(out);
	json_open(&j, NULL, '{');
	json_string(&j, "holder_id", a->id);
	json_string(&j, "mode", modes[a->mode]);
	json_number(&j, "protocol", 1);
	json_bool(&j, "elected", a->elected);
	json_bool(&j, "claims", a->claims);
	json_bool(&j, "revoked", a->revoked);
	json_string(&j, "kind", a->script ? "script" : "command");
	json_number(&j, "held", a->held_ms);
	json_number(&j, "lease", a->lease_ms);
	json_number(&j, "ttl", a->ttl_ms);
	owner_members(&j, &a->owner);
	json_close(&j, '{');
}

/* ------------------------------------------------------------------ */
/* Reading: objects without others in them.  What is not understood is skipped.
 */

struct member {
	const char *key;
	char *value; /* "" if there is none, or it is too long */
	size_t size;
	enum { BARE, STRING, PROSE } type; /* PROSE is truncated, not dropped */
};

static const char *
skip(const char *at, const char *bytes)
{
	return at + strspn(at, bytes);
}

/* The UTF-16 code unit that "\uXXXX" at AT stands for, or -1. */
static long
code_unit(const char *at)
{
	char digits[5] = "";

	if (strncmp(at, "\\u", 2) != 0 ||
	    strspn(at + 2, "0123456789abcdefABCDEF") < 4)
		return -1;
	memcpy(digits, at + 2, 4);
	return strtol(digits, NULL, 16);
}

/* Decode the escape at *AT, and advance behind it.  Returns the character. */
static uint32_t
read_escape(const char **at)
{
	static const char letters[] = "bfnrt";
	const char *letter = strchr(letters, (*at)[1]);
	long high = code_unit(*at), low;

	if (high == -1) {
		*at += 2;
		return (unsigned char)(letter != NULL
		    ? "\b\f\n\r\t"[letter - letters] : (*at)[-1]);
	}
	*at += 6;
	low = code_unit(*at);
	if (high >> 10 != 0x36 || low >> 10 != 0x37)
		return high == 0 || high >> 11 == 0x1b ? 0xfffd : (uint32_t)high;
	*at += 6;
	return (uint32_t)(0x10000 + ((high & 0x3ff) << 10) + (low & 0x3ff));
}

/*
 * Decode the string at AT into DST, which stays empty if it is too small.
 * Returns what follows the string, or NULL.
 */
static const char *
read_string(const char *at, char *dst, size_t size)
{
	size_t n = 0;

	if (*at++ != '"')
		return NULL;
	while (*at != '"') {
		char bytes[4] = { *at };
		size_t len = 1;

		if (*at == '\0' || (*at == '\\' && at[1] == '\0'))
			return NULL;
		if (*at == '\\')
			len = utf8_encode(bytes, read_escape(&at));
		else
			at++;
		if (n + len < size)
			memcpy(dst + n, bytes, len);
		n += len;
	}
	dst[n < size ? n : 0] = '\0';
	return at + 1;
}

/* A number, or a word as "true". */
static const char *
read_word(const char *at, char *dst, size_t size)
{
	size_t n = strspn(at, "+-.0123456789abcdefghijklmnopqrstuvwxyzE");

	snprintf(dst, size, "%.*s", n < size ? (int)n : 0, at);
	return n > 0 ? at + n : NULL;
}

static const char *
read_member(const char *at, const struct member *members)
{
	char key[32], value[SUBSCRIPTION_MESSAGE];
	bool quoted;

	at = read_string(skip(at, " \t\r\n"), key, sizeof(key));
	if (at == NULL || *(at = skip(at, " \t\r\n")) != ':')
		return NULL;
	at = skip(at + 1, " \t\r\n");
	quoted = *at == '"';
	at = quoted ? read_string(at, value, sizeof(value))
		    : read_word(at, value, sizeof(value));
	for (; at != NULL && members->key != NULL; members++)
		if (strcmp(members->key, key) == 0 &&
		    (members->type != BARE) == quoted &&
		    (members->type == PROSE || strlen(value) < members->size))
			snprintf(members->value, members->size, "%s", value);
	return at != NULL ? skip(at, " \t\r\n") : NULL;
}

/* Returns whether TEXT is an object, and nothing else. */
static bool
read_object(const char *text, const struct member *members)
{
	const char *at = skip(text, " \t\r\n");

	for (const struct member *m = members; m->key != NULL; m++)
		m->value[0] = '\0';
	if (*at != '{')
		return false;
	do
		at = read_member(at + 1, members);
	while (at != NULL && *at == ',');
	return at != NULL && *at == '}' && *skip(at + 1, " \t\r\n") == '\0';
}

bool
portalocker_read_ping(
    const char *text, const char *name, struct portalocker_ping *ping)
{
	char number[16];
	const struct member members[] = {
		{ "message", ping->message, sizeof(ping->message), STRING },
		{ "response_channel", ping->response, sizeof(ping->response),
		    STRING },
		{ "number", number, sizeof(number), BARE },
		{ "holder_id", ping->id, sizeof(ping->id), STRING },
		{ "by", ping->by, sizeof(ping->by), STRING },
		{ NULL, NULL, 0, BARE },
	};
	size_t len = strlen(name);
	bool read = read_object(text, members);

	ping->number =
	    (int)number_parse(number, strlen(number), INT32_MAX);
	if (ping->number < 0)
		ping->number = 0;
	/*
	 * Old holders die of what is no ping: no answer may get to the channel
	 * of a lock.
	 */
	return read && strncmp(ping->response, name, len) == 0 &&
	       ping->response[len] == '-';
}

void
portalocker_read_answer(const char *text, struct portalocker_answer *a)
{
	char mode[16], protocol[16], elected[8], claims[8], held[24], *at;
	char revoked[8], kind[16], lease[24], ttl[24];
	struct owner *o = &a->owner;
	const struct member members[] = {
		{ "holder_id", a->id, sizeof(a->id), STRING },
		{ "mode", mode, sizeof(mode), STRING },
		{ "protocol", protocol, sizeof(protocol), BARE },
		{ "elected", elected, sizeof(elected), BARE },
		{ "claims", claims, sizeof(claims), BARE },
		{ "held", held, sizeof(held), BARE },
		{ "revoked", revoked, sizeof(revoked), BARE },
		{ "kind", kind, sizeof(kind), STRING },
		{ "lease", lease, sizeof(lease), BARE },
		{ "ttl", ttl, sizeof(ttl), BARE },
		{ "user", o->user, sizeof(o->user), PROSE },
		{ "host", o->host, sizeof(o->host), PROSE },
		{ "pid", o->pid, sizeof(o->pid), BARE },
		{ "command", o->command, sizeof(o->command), PROSE },
		{ "reason", o->reason, sizeof(o->reason), PROSE },
		{ NULL, NULL, 0, BARE },
	};
	bool read = read_object(text, members);

	a->mode = PORTALOCKER_EXCLUSIVE;
	a->legacy = true;
	for (int i = 0; i <= PORTALOCKER_EXCLUSIVE; i++) {
		if (!read || strcmp(mode, modes[i]) != 0 ||
		    strcmp(protocol, "1") != 0 || a->id[0] == '\0')
			continue;
		a->mode = (enum portalocker_mode)i;
		a->legacy = false;
	}
	/* The second subscription of a netflock says what the first one does.
	 */
	at = strstr(a->id, PORTALOCKER_GUARD);
	a->guard = at != NULL;
	if (a->guard)
		*at = '\0';
	a->elected = !a->legacy && strcmp(elected, "true") == 0;
	a->claims = !a->legacy && strcmp(claims, "true") == 0;
	a->known = !a->legacy && o->user[0] != '\0';
	a->held_ms = number_parse(held, strlen(held), LIMIT_NUMBER);
	a->revoked = strcmp(revoked, "true") == 0;
	a->script = strcmp(kind, "script") == 0;
	a->lease_ms = number_parse(lease, strlen(lease), LIMIT_NUMBER);
	a->ttl_ms = number_parse(ttl, strlen(ttl), LIMIT_NUMBER);
}
