/* SPDX-License-Identifier: MIT */
/*
 * Output that waits for its mail.  It can be shortened in the middle, where one
 * line then gives the size of the gap.  There is no I/O here.
 *
 * Steps of use: begin with zeros; call the functions in any order; free "text".
 */
#ifndef CRONTAB_BODY_H
#define CRONTAB_BODY_H

#include "base/text/text.h"

/* Shortening keeps the lines within the first LIMIT / BODY_HEAD_SHARE bytes. */
#define BODY_HEAD_SHARE 8

struct body {
	struct text text;
	uint64_t omitted;	/* the bytes in the gap; 0: there is none */
	size_t gap_at, gap_end; /* the line that stands for them */
};

/* If memory runs out, this widens the gap. */
void body_add(struct body *b, const char *data, size_t len);
/* Shorten B to at most LIMIT bytes, by whole lines unless those are long. */
void body_shorten(struct body *b, size_t limit);
/* Where to split B, so that the first part has at most LIMIT bytes. */
size_t body_split(const struct body *b, size_t limit);
/* Remove the first LEN bytes, which must include any gap. */
void body_consume(struct body *b, size_t len);

#endif
