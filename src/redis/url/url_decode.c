/* SPDX-License-Identifier: MIT */
/* Percent-encoding, as Python's urllib reads it. */
#include <ctype.h>
#include <stdlib.h>

#include "redis/url/url_inner.h"

/* The byte at the start of S, which is advanced. */
static unsigned char
next_byte(struct span *s, bool form)
{
	const unsigned char *at = (const unsigned char *)s->at;

	if (at[0] == '%' && s->len >= 3 && isxdigit(at[1]) && isxdigit(at[2])) {
		const char digits[] = { s->at[1], s->at[2], '\0' };

		*s = span_from(*s, 3);
		return (unsigned char)strtoul(digits, NULL, 16);
	}
	*s = span_from(*s, 1);
	return form && at[0] == '+' ? ' ' : at[0];
}

int
url_decode(char *dst, struct span s, struct url_part part, struct failure *f)
{
	size_t n = 0;

	while (s.len > 0) {
		unsigned char c = next_byte(&s, part.form);

		if (c == '\0' || (iscntrl(c) && !part.controls))
			return url_bad(
			    f, "control character in the %s", part.name);
		if (n == part.most)
			return url_bad(f, "the %s is longer than %zu bytes",
			    part.name, part.most);
		dst[n++] = (char)c;
	}
	dst[n] = '\0';
	return 0;
}

const char *
url_decode_string(
    struct url *url, struct span s, struct url_part part, struct failure *f)
{
	char *dst = url->strings + url->strings_len;

	/* The delimiter of S in the text leaves room for the NUL. */
	url->strings_len += s.len + 1;
	return url_decode(dst, s, part, f) == 0 ? dst : NULL;
}
