/* SPDX-License-Identifier: MIT */
#include "crontab/mail/quoted.h"

/* The longest lines of RFC 2045, without their newline. */
#define PLAIN_MAX 998
#define ENCODED_MAX 76

bool
quoted_is_needed(struct span body)
{
	size_t column = 0;

	for (size_t i = 0; i < body.len; i++) {
		char c = body.at[i];
		bool before_newline =
		    i + 1 < body.len && body.at[i + 1] == '\n';

		column = c == '\n' ? 0 : column + 1;
		if (column > PLAIN_MAX || c == '\0' ||
		    (c == '\r' && !before_newline))
			return true;
	}
	return false;
}

/* Whether the first byte stands for itself.  A trailing blank would be lost. */
static bool
is_literal(struct span s)
{
	if (*s.at == ' ' || *s.at == '\t')
		return s.len == 1 || s.at[1] != '\n';
	return *s.at > ' ' && *s.at <= '~' && *s.at != '=';
}

/* A line that is full, or that ends without a newline, gets a soft break. */
static size_t
encode_line(char *dst, struct span *rest)
{
	static const char digits[] = "0123456789ABCDEF";
	struct span s = *rest;
	size_t len = 0;

	for (; s.len > 0 && *s.at != '\n'; s.at++, s.len--) {
		bool literal = is_literal(s);

		if (len + (literal ? 1 : 3) >= ENCODED_MAX)
			break;
		if (literal) {
			dst[len++] = *s.at;
		} else {
			dst[len++] = '=';
			dst[len++] = digits[(unsigned char)*s.at >> 4];
			dst[len++] = digits[(unsigned char)*s.at & 0xf];
		}
	}
	if (s.len > 0 && *s.at == '\n')
		s = span_from(s, 1);
	else
		dst[len++] = '=';
	dst[len++] = '\n';
	*rest = s;
	return len;
}

size_t
quoted_encode(char *dst, size_t size, struct span *rest)
{
	size_t len = 0;

	while (rest->len > 0 && size - len > ENCODED_MAX)
		len += encode_line(dst + len, rest);
	return len;
}

size_t
quoted_length(struct span body)
{
	char line[ENCODED_MAX + 1];
	size_t len = 0;

	while (body.len > 0)
		len += encode_line(line, &body);
	return len;
}
