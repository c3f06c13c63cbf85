/* SPDX-License-Identifier: MIT */
#include "redis/session/grant.h"

#include <stdio.h>
#include <string.h>

#include "base/text/utf8.h"

#define SAVE " && redis-cli ACL SAVE"

static const char plain[] = "abcdefghijklmnopqrstuvwxyz"
			    "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789+-_.:@/,%";

/* " WORD", as a shell reads it. */
void
grant_add(struct grant *g, const char *word)
{
	size_t room = sizeof(g->text) - sizeof(SAVE), at = g->len;
	const char *quote = word[strspn(word, plain)] != '\0' ? "'" : "";

	at += (size_t)snprintf(g->text + at, room - at, " %s", quote);
	for (; *word != '\0' && at < room; word++)
		at += (size_t)snprintf(g->text + at, room - at, "%s%c%s",
		    *word == '\'' ? "'\"" : "", *word,
		    *word == '\'' ? "\"'" : "");
	if (at < room)
		at += (size_t)snprintf(g->text + at, room - at, "%s", quote);
	if (at < room)
		g->len = at;
	memcpy(g->text + g->len, SAVE, sizeof(SAVE));
}

void
grant_begin(struct grant *g, const char *user)
{
	g->len =
	    (size_t)snprintf(g->text, sizeof(g->text), "redis-cli ACL SETUSER");
	grant_add(g, user != NULL && *user != '\0' ? user : "default");
}

/*
 * The server takes it for a pattern without blanks, and its configuration
 * file for one without quotes; a message escapes what does not show.
 */
char *
grant_rule(char dst[static GRANT_RULE], char sign, const char *prefix,
    const char *name)
{
	char key[GRANT_RULE];
	size_t at = 1, n;
	uint32_t c = 0;

	if (prefix == NULL)
		prefix = "netflock";
	dst[0] = sign;
	if (*prefix == '\0') {
		if (name != NULL)
			dst[at++] = '*';
		(void)snprintf(key, sizeof(key), "%s", name != NULL ? name : "");
	} else if (name != NULL) {
		(void)snprintf(key, sizeof(key), "%s:{%s}", prefix, name);
	} else {
		(void)snprintf(key, sizeof(key), "%s:", prefix);
	}
	for (const char *p = key; *p != '\0' && at < GRANT_RULE - 6; p += n) {
		n = utf8_decode(p, strlen(p), &c);
		if (n == 0 || utf8_hidden(c) || strchr(" '\"\\", *p) != NULL) {
			dst[at++] = '?';
			n = 1; /* the rest of it is then no character either */
		} else if (strchr("*?[", *p) != NULL) {
			at += (size_t)snprintf(dst + at, 4, "[%c]", *p);
		} else {
			memcpy(dst + at, p, n);
			at += n;
		}
	}
	memcpy(dst + at, "*", 2);
	return dst;
}
