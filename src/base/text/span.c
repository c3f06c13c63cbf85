/* SPDX-License-Identifier: MIT */
#include "base/text/span.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

struct span
span_of(const char *text)
{
	return (struct span){ text, strlen(text) };
}

struct span
span_from(struct span s, size_t n)
{
	n = n < s.len ? n : s.len;
	return (struct span){ s.at + n, s.len - n };
}

struct span
span_until(struct span s, const char *stops, struct span *rest)
{
	size_t n = 0;

	while (n < s.len && strchr(stops, s.at[n]) == NULL)
		n++;
	*rest = span_from(s, n);
	return (struct span){ s.at, n };
}

struct span
span_before_last(struct span s, char c, struct span *rest)
{
	size_t n = s.len;

	while (n > 0 && s.at[n - 1] != c)
		n--;
	*rest = span_from(s, n);
	return (struct span){ s.at, n > 0 ? n - 1 : 0 };
}

struct span
span_trim_start(struct span s, const char *set)
{
	while (s.len > 0 && strchr(set, s.at[0]) != NULL)
		s = span_from(s, 1);
	return s;
}

struct span
span_trim_end(struct span s, const char *set)
{
	while (s.len > 0 && strchr(set, s.at[s.len - 1]) != NULL)
		s.len--;
	return s;
}

struct span
span_trim(struct span s, const char *set)
{
	return span_trim_end(span_trim_start(s, set), set);
}

struct span
span_take_word(struct span *list)
{
	return span_until(span_trim(*list, SPAN_SPACE), SPAN_SPACE, list);
}

bool
span_equal(struct span a, struct span b)
{
	return a.len == b.len && (a.len == 0 || memcmp(a.at, b.at, a.len) == 0);
}

bool
span_is(struct span s, const char *word)
{
	return span_equal(s, span_of(word));
}

bool
span_is_like(struct span s, const char *word)
{
	return span_strip_prefix(&s, word) && s.len == 0;
}

/* A search is faster than splitting a long list, such as that of all users. */
bool
span_is_listed(const char *list, struct span word)
{
	const char *at = list, *end = list + strlen(list);

	if (word.len == 0 || span_has(word, ' '))
		return false;
	while (
	    (at = memmem(at, (size_t)(end - at), word.at, word.len)) != NULL) {
		if ((at == list || at[-1] == ' ') &&
		    strcspn(at, " ") == word.len)
			return true;
		at++;
	}
	return false;
}

bool
span_has(struct span s, char c)
{
	return s.len > 0 && memchr(s.at, c, s.len) != NULL;
}

bool
span_only(struct span s, const char *allowed)
{
	for (size_t i = 0; i < s.len; i++)
		if (!isalnum((unsigned char)s.at[i]) &&
		    strchr(allowed, s.at[i]) == NULL)
			return false;
	return true;
}

bool
span_strip_prefix(struct span *s, const char *prefix)
{
	size_t len = strlen(prefix);

	if (s->len < len || strncasecmp(s->at, prefix, len) != 0)
		return false;
	*s = span_from(*s, len);
	return true;
}

bool
span_strip_suffix(struct span *s, const char *suffix)
{
	size_t len = strlen(suffix);

	if (s->len < len || !span_is_like(span_from(*s, s->len - len), suffix))
		return false;
	s->len -= len;
	return true;
}
