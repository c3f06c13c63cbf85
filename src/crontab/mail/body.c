/* SPDX-License-Identifier: MIT */
#include "crontab/mail/body.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error/memory.h"

#define GAP_LINE_SIZE 64
constexpr size_t SPARE_SHARE = 4;

/* Make room for LEN more bytes.  Unlike text_add(), this survives a failure. */
static bool
reserve(struct text *t, size_t len)
{
	size_t size = t->size > 0 ? t->size : GAP_LINE_SIZE;

	while (size - t->len <= len)
		size *= 2;
	if (size == t->size)
		return true;
	/* Sending the mail takes memory too, so see that some is left. */
	char *probe = realloc(t->data, size + size / SPARE_SHARE);

	if (probe == nullptr)
		return false;
	t->data = memory_need(realloc(probe, size));
	t->size = size;
	return true;
}

void
body_add(struct body *b, const char *data, size_t len)
{
	if (!reserve(&b->text, len))
		body_shorten(b, b->text.len / 2);
	if (reserve(&b->text, len))
		text_add(&b->text, data, len);
}

size_t
body_split(const struct body *b, size_t limit)
{
	size_t len = b->text.len < limit ? b->text.len : limit;
	const char *data = text_string(&b->text);
	const char *end = memrchr(data + len / 2, '\n', len - len / 2);

	return end != NULL ? (size_t)(end + 1 - data) : len;
}

/* Where the last lines of T begin, which have at most LIMIT bytes. */
static size_t
find_tail(const struct text *t, size_t limit)
{
	const char *end = memchr(t->data + t->len - limit, '\n', limit / 2);

	return end != NULL ? (size_t)(end + 1 - t->data) : t->len - limit;
}

/* Most of the room is for the end, since that explains a failure. */
void
body_shorten(struct body *b, size_t limit)
{
	struct text *t = &b->text;
	char line[GAP_LINE_SIZE];
	size_t tail, len;

	if (t->len <= limit)
		return;
	if (b->omitted == 0)
		b->gap_at = b->gap_end = body_split(b, limit / BODY_HEAD_SHARE);
	if (b->gap_at + sizeof(line) > limit)
		return;
	tail = find_tail(t, limit - b->gap_at - sizeof(line));
	b->omitted += tail - b->gap_end;
	len = (size_t)snprintf(line, sizeof(line),
	    "%snetflock: %" PRIu64 " bytes are omitted\n",
	    t->data[b->gap_at - 1] == '\n' ? "" : "\n", b->omitted);
	memcpy(t->data + b->gap_at, line, len);
	b->gap_end = b->gap_at + len;
	text_remove(t, b->gap_end, tail - b->gap_end);
}

void
body_consume(struct body *b, size_t len)
{
	text_remove(&b->text, 0, len);
	b->omitted = 0;
}
