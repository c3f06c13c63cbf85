/* SPDX-License-Identifier: MIT */
#include "lock/token.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <sys/types.h>

#include "base/text/span.h"

int
token_random(char token[static TOKEN_SIZE])
{
	unsigned char bytes[(TOKEN_SIZE - 1) / 2];
	ssize_t n;

	/* So few bytes come whole or not at all, once the pool is ready. */
	do
		n = getrandom(bytes, sizeof(bytes), 0);
	while (n == -1 && errno == EINTR);
	if (n != (ssize_t)sizeof(bytes))
		return -1;
	for (size_t i = 0; i < sizeof(bytes); i++)
		snprintf(token + 2 * i, 3, "%02x", bytes[i]);
	return 0;
}

bool
token_is_plain(const char *text, size_t len)
{
	struct span s = { text, len };

	return len > 0 && len <= TOKEN_MAX && !span_has(s, '\0') &&
	       span_only(s, "._:-");
}

bool
token_is_listed(const char *list, const char *token)
{
	size_t len = strlen(token);

	for (const char *at = list; *at != '\0';) {
		size_t n = strcspn(at, ",");

		if (n == len && memcmp(at, token, n) == 0)
			return true;
		at += n + (at[n] == ',');
	}
	return false;
}
