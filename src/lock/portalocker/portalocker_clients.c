/* SPDX-License-Identifier: MIT */
#include "lock/portalocker/portalocker_clients.h"

#include <stdio.h>
#include <string.h>

#include "base/text/number.h"
#include "lock/token.h"

#define SUFFIX "-" PORTALOCKER_ID_PYTHON

bool
portalocker_clients_is_netflock(const char *id)
{
	return strncmp(id, PORTALOCKER_ID_NETFLOCK,
		   strlen(PORTALOCKER_ID_NETFLOCK)) == 0;
}

static bool
split_netflock(struct portalocker_client *c)
{
	char *token = c->name + strlen(PORTALOCKER_ID_NETFLOCK);
	char *slash = strchr(token, '/');

	if (slash == NULL)
		return false;
	*slash = '\0';
	c->id = c->name;
	c->token = token;
	c->lock = slash + 1;
	return true;
}

static bool
split_python(struct portalocker_client *c)
{
	char *last = NULL;
	const char *rest;

	/* A lock may be called "a-lock-b". */
	for (char *at = c->name; (at = strstr(at, SUFFIX)) != NULL; at++)
		last = at;
	if (last == NULL)
		return false;
	rest = last + strlen(SUFFIX);
	*last = '\0';
	c->lock = c->name;
	c->id = last + 1;
	c->token = rest[0] == '-' ? rest + 1 : "";
	return rest[0] == '\0' ||
	       (strlen(c->token) == TOKEN_SIZE - 1 &&
		   strspn(c->token, "0123456789abcdef") == TOKEN_SIZE - 1);
}

static bool
split(struct portalocker_client *c)
{
	bool is_valid = portalocker_clients_is_netflock(c->name)
			    ? split_netflock(c)
			    : split_python(c);

	return is_valid && c->lock[0] != '\0';
}

/* Copy the value after KEY in the first line of TEXT; "" if it has none. */
static void
read_field(char *dst, size_t size, const char *text, const char *key)
{
	const char *at = memmem(text, strcspn(text, "\n"), key, strlen(key));
	const char *value = at != NULL ? at + strlen(key) : "";

	snprintf(dst, size, "%.*s", (int)strcspn(value, " \n"), value);
}

bool
portalocker_clients_next(const char **at, struct portalocker_client *c)
{
	while (**at != '\0') {
		const char *line = *at;
		size_t len = strcspn(line, "\n");
		char word[24];

		*at = line + len + (line[len] != '\0');
		read_field(c->name, sizeof(c->name), line, " name=");
		if (!split(c))
			continue;
		read_field(c->address, sizeof(c->address), line, " addr=");
		read_field(word, sizeof(word), line, "id=");
		c->number = number_parse(word, strlen(word), LIMIT_NUMBER);
		read_field(word, sizeof(word), line, " sub=");
		c->is_subscribed = strcmp(word, "0") != 0;
		return true;
	}
	return false;
}
