/* SPDX-License-Identifier: MIT */
/*
 * The transfer encodings of RFC 2045.  There is no I/O here.
 *
 * Output that a job has encoded is decoded on arrival, and encoded once for its
 * mail.  So netflock can split it, shorten it and add messages, like any other.
 *
 * Steps of use: set "encoding" in a zeroed decoder; encoding_decode() and
 * encoding_flush() in any order; free "pending".
 */
#ifndef CRONTAB_ENCODING_H
#define CRONTAB_ENCODING_H

#include "base/text/span.h"
#include "base/text/text.h"

enum encoding { ENCODING_NONE, ENCODING_QUOTED, ENCODING_BASE64 };

struct encoding_decoder {
	enum encoding encoding;
	struct text pending; /* a line that waits for its newline */
	/* Only for base64: */
	enum { LINE_UNKNOWN, LINE_ENCODED, LINE_PLAIN } line;
	size_t word;	       /* bytes since the last blank */
	unsigned bits, digits; /* of an incomplete group of four digits */
};

/* The encoding that VALUE, of a header, names.  VALUE may be NULL. */
enum encoding encoding_parse(const char *value);
/* The reverse; NULL for ENCODING_NONE. */
const char *encoding_name(enum encoding e);
/*
 * Add what DATA stands for to OUT.  Text that is not valid in the encoding,
 * such as an error message, is added as it is.  Not for ENCODING_NONE.
 */
void encoding_decode(
    struct encoding_decoder *d, struct text *out, struct span data);
/* The same for a last line that has no newline. */
void encoding_flush(struct encoding_decoder *d, struct text *out);
/* As quoted_encode(), but also for base64. */
size_t encoding_encode(
    enum encoding e, char *dst, size_t size, struct span *rest);

#endif
