/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>

#include "base/text/json.h"
#include "base/text/number.h"
#include "lock/portalocker/portalocker.h"

static const char *const modes[] = {
	[PORTALOCKER_SHARED] = "shared",
	[PORTALOCKER_PENDING] = "pending",
	[PORTALOCKER_EXCLUSIVE] = "exclusive",
};

/* ------------------------------------------------------------------ */
/* Writing */

int
portalocker_name_channel(
    char channel[static PORTALOCKER_CHANNEL], const char *name)
{
	char random[TOKEN_SIZE];

	if (token_random(random) == -1)
		return -1;
	snprintf(channel, PORTALOCKER_CHANNEL, "%.*s-%s", LIMIT_NAME, name,
	    random);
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
	/*
	 * portalocker 4.2 expects an exclusive rival with a higher id to step
	 * down if the reply has this member, even as false.  A holder never does.
	 */
	if (a->elected)
		json_bool(&j, "elected", true);
	json_bool(&j, "claims", a->claims);
	json_bool(&j, "revoked", a->revoked);
	json_string(&j, "kind", a->script ? "script" : "command");
	json_number(&j, "held", a->held_ms);
	json_number(&j, "lease", a->lease_ms);
	json_number(&j, "ttl", a->ttl_ms);
	if (a->replace_ms >= 0)
		json_number(&j, "replace", a->replace_ms);
	owner_members(&j, &a->owner);
	json_close(&j, '{');
}

/* ------------------------------------------------------------------ */
/* Reading */

bool
portalocker_read_ping(
    const char *text, const char *name, struct portalocker_ping *ping)
{
	char number[16];
	const struct json_member members[] = {
		{ "message", ping->message, sizeof(ping->message),
		    JSON_STRING },
		{ "response_channel", ping->response, sizeof(ping->response),
		    JSON_STRING },
		{ "number", number, sizeof(number), JSON_BARE },
		{ "holder_id", ping->id, sizeof(ping->id), JSON_STRING },
		{ "by", ping->by, sizeof(ping->by), JSON_STRING },
		{ NULL, NULL, 0, JSON_BARE },
	};
	size_t len = strlen(name);
	bool read = json_read_object(text, members);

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
	char revoked[8], kind[16], lease[24], ttl[24], replace[24];
	struct owner *o = &a->owner;
	const struct json_member members[] = {
		{ "holder_id", a->id, sizeof(a->id), JSON_STRING },
		{ "mode", mode, sizeof(mode), JSON_STRING },
		{ "protocol", protocol, sizeof(protocol), JSON_BARE },
		{ "elected", elected, sizeof(elected), JSON_BARE },
		{ "claims", claims, sizeof(claims), JSON_BARE },
		{ "held", held, sizeof(held), JSON_BARE },
		{ "revoked", revoked, sizeof(revoked), JSON_BARE },
		{ "kind", kind, sizeof(kind), JSON_STRING },
		{ "lease", lease, sizeof(lease), JSON_BARE },
		{ "ttl", ttl, sizeof(ttl), JSON_BARE },
		{ "replace", replace, sizeof(replace), JSON_BARE },
		{ "user", o->user, sizeof(o->user), JSON_PROSE },
		{ "host", o->host, sizeof(o->host), JSON_PROSE },
		{ "pid", o->pid, sizeof(o->pid), JSON_BARE },
		{ "command", o->command, sizeof(o->command), JSON_PROSE },
		{ "reason", o->reason, sizeof(o->reason), JSON_PROSE },
		{ NULL, NULL, 0, JSON_BARE },
	};
	bool read = json_read_object(text, members);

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
	a->replace_ms = number_parse(replace, strlen(replace), LIMIT_NUMBER);
}
