/* SPDX-License-Identifier: MIT */
#include "base/text/quote.h"

#include <stdio.h>
#include <string.h>

#include "base/text/text.h"

#define PLAIN                                                  \
	"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ" \
	"0123456789%+,-./:@_"

/* Double quotes undo the escape of a backslash. */
const char *
quote_mark(const char *word)
{
	struct text shown = { 0 };
	bool is_printable;

	text_escape(&shown, word, strlen(word));
	is_printable = strstr(text_string(&shown), "\\x") == NULL;
	text_free(&shown);
	if (!is_printable)
		return NULL;
	if (word[0] != '\0' && word[strspn(word, PLAIN)] == '\0')
		return "";
	if (strpbrk(word, "\"$`!") == NULL)
		return "\"";
	return strpbrk(word, "'\\") == NULL ? "'" : NULL;
}

const char *
quote_word(
    char dst[static QUOTE_SIZE], const char *word, const char *placeholder)
{
	const char *quote = quote_mark(word);

	if (quote == NULL || snprintf(dst, QUOTE_SIZE, "%s%s%s", quote, word,
				 quote) >= QUOTE_SIZE)
		return placeholder;
	return dst;
}
