/* SPDX-License-Identifier: MIT */
#include "lock/advice.h"

#include <stdio.h>

#include "base/text/quote.h"
#include "base/text/text.h"
#include "lock/connection.h"

void
advice_add_word(struct text *out, const char *word, const char *placeholder)
{
	const char *quote = quote_mark(word);

	if (quote != NULL)
		text_format(out, " %s%s%s", quote, word, quote);
	else
		text_format(out, " %s", placeholder);
}

const char *
advice_command(char dst[static ADVICE_SIZE], const struct connection *server,
    const char *words, const char *name)
{
	const char *parts[] = { server->server_options, server->lock_options };
	struct text call = { 0 };
	bool has_options = false;

	text_format(&call, "netflock %s", words);
	for (size_t i = 0; i < sizeof(parts) / sizeof(*parts); i++) {
		has_options |= parts[i] != NULL;
		text_put(&call, parts[i] != NULL ? parts[i] : "");
	}
	if (name != NULL) {
		text_put(&call, name[0] == '-' ? " --" : "");
		advice_add_word(&call, name, "NAME");
	}
	if (call.len < ADVICE_SIZE)
		snprintf(dst, ADVICE_SIZE, "%s", call.data);
	else
		snprintf(dst, ADVICE_SIZE, "netflock %s%s%s", words,
		    has_options ? " OPTION..." : "",
		    name != NULL ? " NAME" : "");
	text_free(&call);
	return dst;
}
