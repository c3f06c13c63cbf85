/* SPDX-License-Identifier: MIT */
#include "base/text/utf8.h"

#include <locale.h>
#include <stdio.h>
#include <string.h>
#include <wchar.h>

struct range {
	uint32_t first, last;
};

/* Valid characters that could forge what a terminal or a reader sees. */
static const struct range hidden[] = {
	{ 0x0000, 0x001f },   /* C0 */
	{ 0x007f, 0x009f },   /* DEL, C1 */
	{ 0x061c, 0x061c },   /* bidi: Arabic letter mark */
	{ 0x200e, 0x200f },   /* bidi: left-to-right and right-to-left marks */
	{ 0x2028, 0x202e },   /* line separators; bidi embeddings, overrides */
	{ 0x2066, 0x206f },   /* bidi isolates; deprecated formatting */
	{ 0xd800, 0xdfff },   /* surrogates are not characters */
	{ 0xfeff, 0xfeff },   /* byte order mark */
	{ 0xfff9, 0xfffb },   /* interlinear annotations */
	{ 0xe0000, 0xe007f }, /* tags: invisible ASCII */
};

static const struct range spaces[] = {
	{ 0x0009, 0x0009 }, /* tab */
	{ 0x000b, 0x000c }, /* vertical tab, form feed */
	{ 0x0020, 0x0020 },
	{ 0x00a0, 0x00a0 }, /* no-break space */
	{ 0x2000, 0x200b }, /* en quad to zero-width space */
	{ 0x202f, 0x202f }, /* narrow no-break space */
	{ 0x205f, 0x2060 }, /* mathematical space, word joiner */
	{ 0x3000, 0x3000 }, /* ideographic space */
	{ 0xfeff, 0xfeff }, /* byte order mark */
};

#define COUNT(ranges) (sizeof(ranges) / sizeof((ranges)[0]))

static bool
is_among(const struct range *ranges, size_t count, uint32_t character)
{
	for (size_t i = 0; i < count; i++) {
		if (character >= ranges[i].first && character <= ranges[i].last)
			return true;
	}
	return false;
}

size_t
utf8_decode(const char *text, size_t len, uint32_t *character)
{
	/* The least number that needs so many bytes: less is overlong. */
	static const uint32_t least[] = { 0, 0, 0x80, 0x800, 0x10000 };
	const unsigned char *s = (const unsigned char *)text;
	size_t n, i;
	uint32_t c;

	if (s[0] < 0x80) {
		*character = s[0];
		return 1;
	}
	if (s[0] < 0xc2 || s[0] > 0xf4)
		return 0;
	n = s[0] < 0xe0 ? 2 : s[0] < 0xf0 ? 3 : 4;
	if (len < n)
		return 0;
	c = s[0] & (0x7fU >> n);
	for (i = 1; i < n; i++) {
		if ((s[i] & 0xc0) != 0x80)
			return 0;
		c = c << 6 | (s[i] & 0x3f);
	}
	if (c < least[n] || c > 0x10ffff || (c >= 0xd800 && c <= 0xdfff))
		return 0;
	*character = c;
	return n;
}

size_t
utf8_encode(char dst[static 4], uint32_t character)
{
	static const unsigned char lead[] = { 0, 0xc0, 0xe0, 0xf0 };
	size_t last = character < 0x80 ? 0 : character < 0x800 ? 1
	    : character < 0x10000 ? 2 : 3;

	for (size_t i = last; i > 0; i--, character >>= 6)
		dst[i] = (char)(0x80 | (character & 0x3f));
	dst[0] = (char)(lead[last] | character);
	return last + 1;
}

bool
utf8_is_valid(const char *bytes, size_t len)
{
	uint32_t c = 0;
	size_t n;

	for (; len > 0; bytes += n, len -= n) {
		n = utf8_decode(bytes, len, &c);
		if (n == 0)
			return false;
	}
	return true;
}

bool
utf8_hidden(uint32_t character)
{
	return is_among(hidden, COUNT(hidden), character);
}

size_t
utf8_spaces(const char *text)
{
	const char *p = text;
	uint32_t c = 0;
	size_t n;

	while ((n = utf8_decode(p, strnlen(p, 3) + 1, &c)) > 0 &&
	       is_among(spaces, COUNT(spaces), c))
		p += n;
	return (size_t)(p - text);
}

bool
utf8_is_utf16(const char *text, size_t len)
{
	if (len < 4 || memchr(text, '\0', len) == NULL)
		return false;
	if (memcmp(text, "\xff\xfe", 2) == 0 ||
	    memcmp(text, "\xfe\xff", 2) == 0)
		return true;
	/* Without a byte order mark: every other byte of ASCII text is NUL. */
	return !text[0] != !text[1] && !text[0] == !text[2] &&
	       !text[1] == !text[3];
}

size_t
utf8_escape(char *dst, size_t size, const char *src, size_t len)
{
	size_t used = 0, n, out;
	char escaped[5];
	uint32_t c = 0;

	if (size == 0)
		return 0;
	for (; len > 0; src += n, len -= n, used += out) {
		const char *shown = src;

		out = n = utf8_decode(src, len, &c);
		if (*src == '\\') {
			out = 2;
			shown = "\\\\";
		} else if (n == 0 || utf8_hidden(c)) {
			n = 1; /* the rest of it is then no character either */
			out = 4;
			shown = escaped;
			snprintf(escaped, sizeof(escaped), "\\x%02x",
			    (unsigned char)*src);
		}
		if (out > size - 1 - used)
			break;
		memcpy(dst + used, shown, out);
	}
	dst[used] = '\0';
	return used;
}

/* glibc's wcwidth(3) knows only ASCII unless the thread has a UTF-8 locale. */
static size_t
width_of(uint32_t character)
{
	static locale_t utf8; /* 0 if the system lacks it: no change then */
	static bool loaded;
	locale_t previous;
	int width;

	if (!loaded)
		utf8 = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t)0);
	loaded = true;
	previous = uselocale(utf8);
	width = wcwidth((wchar_t)character);
	(void)uselocale(previous);
	return width >= 0 ? (size_t)width : 1;
}

/* Columns of the character at TEXT; *N is how many bytes it takes. */
static size_t
step(const char *text, size_t len, size_t *n)
{
	uint32_t c = 0;

	*n = utf8_decode(text, len, &c);
	if (*n == 0)
		*n = 1;	/* and C is still 0 */
	return c < 0x80 ? 1 : width_of(c);
}

size_t
utf8_columns(const char *text, size_t len)
{
	size_t columns = 0, n;

	for (; len > 0; text += n, len -= n)
		columns += step(text, len, &n);
	return columns;
}

size_t
utf8_fit(const char *text, size_t len, size_t columns)
{
	size_t at = 0, used = 0, n, w;

	while (at < len) {
		w = step(text + at, len - at, &n);
		if (used + w > columns)
			break;
		used += w;
		at += n;
	}
	return at;
}
