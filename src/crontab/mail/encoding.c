/* SPDX-License-Identifier: MIT */
#include "crontab/mail/encoding.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "crontab/mail/quoted.h"

constexpr size_t BASE64_LINE = 76;
constexpr size_t BASE64_LINE_MIN = 60; /* of common encoders */
/* A longer line is decoded before its end has arrived. */
constexpr size_t PENDING_MAX = 4096;

static const char alphabet[] =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/=";
constexpr unsigned PADDING = 64; /* its index in the alphabet */

const char *
encoding_name(enum encoding e)
{
	static const char *const names[] = {
		[ENCODING_QUOTED] = "quoted-printable",
		[ENCODING_BASE64] = "base64",
	};

	return names[e];
}

/* An environment file may have left quotes, and a header may have a comment. */
enum encoding
encoding_parse(const char *value)
{
	struct span word = span_of(value != nullptr ? value : ""), rest;

	word = span_trim_start(word, SPAN_SPACE "\"'");
	word = span_until(word, SPAN_SPACE "\"'(;", &rest);
	for (enum encoding e = ENCODING_QUOTED; e <= ENCODING_BASE64; e++)
		if (span_is_like(word, encoding_name(e)))
			return e;
	return ENCODING_NONE;
}

static void
add_digit(struct encoding_decoder *d, struct text *out, char c)
{
	unsigned value = (unsigned)(strchr(alphabet, c) - alphabet);

	d->bits = d->bits << 6 | value;
	d->digits = value == PADDING ? 0 : d->digits + 1;
	if (d->digits > 1) {
		char byte = (char)(d->bits >> (8 - 2 * d->digits));

		text_add(out, &byte, 1);
	}
	d->digits %= 4;
}

/*
 * Returns the length of the base64 at the beginning of LINE.  An error message
 * can follow a long line directly, because "base64 -w0" prints no newline.
 */
static size_t
measure_base64(const struct encoding_decoder *d, struct span line)
{
	size_t indent = strspn(line.at, " \t");
	size_t len = indent + strspn(line.at + indent, alphabet);
	const char *padding = memrchr(line.at, '=', len);

	if (d->line == LINE_PLAIN)
		return 0;
	if (span_trim(span_from(line, len), SPAN_SPACE).len == 0)
		return line.len;
	if (d->line == LINE_UNKNOWN && len < BASE64_LINE)
		return 0;
	if (padding != nullptr)
		return (size_t)(padding + 1 - line.at);
	return len < 4 ? 0 : len - (d->digits + len - indent) % 4;
}

static void
decode_base64(struct encoding_decoder *d, struct text *out, struct span line)
{
	size_t len = measure_base64(d, line);

	for (size_t i = 0; i < len; i++)
		if (!isspace((unsigned char)line.at[i]))
			add_digit(d, out, line.at[i]);
	text_add(out, line.at + len, line.len - len);
	if (line.at[line.len - 1] == '\n')
		d->line = LINE_UNKNOWN;
	else
		d->line = len < line.len ? LINE_PLAIN : LINE_ENCODED;
}

static void
decode_quoted(struct text *out, struct span line)
{
	bool has_break =
	    span_strip_suffix(&line, "\r\n") || span_strip_suffix(&line, "\n");
	struct span trimmed = span_trim_end(line, " \t");

	if (span_strip_suffix(&trimmed, "=")) {
		line = trimmed;
		has_break = false;
	}
	for (size_t i = 0; i < line.len; i++) {
		char c = line.at[i];

		if (c == '=' && isxdigit((unsigned char)line.at[i + 1]) &&
		    isxdigit((unsigned char)line.at[i + 2])) {
			char hex[] = { line.at[i + 1], line.at[i + 2], '\0' };

			c = (char)strtol(hex, nullptr, 16);
			i += 2;
		}
		text_add(out, &c, 1);
	}
	if (has_break)
		text_put(out, "\n");
}

/* The decoders read up to the NUL that ends a struct text. */
void
encoding_flush(struct encoding_decoder *d, struct text *out)
{
	struct span line = { d->pending.data, d->pending.len };

	if (line.len > 0 && d->encoding == ENCODING_BASE64)
		decode_base64(d, out, line);
	else if (line.len > 0)
		decode_quoted(out, line);
	text_empty(&d->pending);
}

/* A long line is not cut within an escape or a line break, if it has a gap. */
static bool
is_complete(const struct text *line)
{
	const char *last = line->data + line->len - 1;

	if (*last == '\n' || line->len >= 2 * PENDING_MAX)
		return true;
	return line->len >= PENDING_MAX && *last != '=' && last[-1] != '=' &&
	       !isspace((unsigned char)*last);
}

void
encoding_decode(struct encoding_decoder *d, struct text *out, struct span data)
{
	for (size_t i = 0; i < data.len; i++) {
		char c = data.at[i];
		bool is_blank = isspace((unsigned char)c);

		/* "echo $(base64 report)" joins the lines with blanks. */
		if (d->encoding == ENCODING_BASE64 && c == ' ' &&
		    d->word >= BASE64_LINE_MIN && d->word <= BASE64_LINE)
			c = '\n';
		d->word = is_blank ? 0 : d->word + 1;
		text_add(&d->pending, &c, 1);
		if (d->pending.len > 0 && is_complete(&d->pending))
			encoding_flush(d, out);
	}
}

/* Take up to three bytes off REST, and write four digits. */
static void
encode_group(char *dst, struct span *rest)
{
	unsigned bits = 0;

	for (size_t i = 0; i < 3; i++)
		bits = bits << 8 |
		       (i < rest->len ? (unsigned char)rest->at[i] : 0U);
	for (size_t i = 0; i < 4; i++)
		dst[i] = alphabet[i <= rest->len ? bits >> (18 - 6 * i) & 63
						 : PADDING];
	*rest = span_from(*rest, 3);
}

size_t
encoding_encode(enum encoding e, char *dst, size_t size, struct span *rest)
{
	size_t len = 0;

	if (e == ENCODING_QUOTED)
		return quoted_encode(dst, size, rest);
	while (rest->len > 0 && len + BASE64_LINE < size) {
		for (size_t n = 0; n < BASE64_LINE && rest->len > 0; n += 4) {
			encode_group(dst + len, rest);
			len += 4;
		}
		dst[len++] = '\n';
	}
	return len;
}
