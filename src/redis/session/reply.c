/* SPDX-License-Identifier: MIT */
#include "redis/session/reply.h"

#include <hiredis/hiredis.h>
#include <string.h>

#include "base/error/limits.h"
#include "base/error/memory.h"
#include "base/text/number.h"

/* The shortest value, "+" and CRLF: no reply has more values than this. */
#define VALUE_MIN 3
/* No length has more digits, not even zeros. */
#define LENGTH_DIGITS 12
#define CLOCK_MAX_S (INT64_C(1) << 40) /* in microseconds it still fits */

/* A value has come, an array of MORE values.  Returns whether that is possible.
 */
static bool
value_count(struct reply_scan *scan, size_t more)
{
	scan->missing += more;
	scan->missing--;
	if (scan->depth > 0)
		scan->open[scan->depth - 1]--;
	if (more > 0 && scan->depth == REPLY_DEPTH)
		return false;
	if (more > 0)
		scan->open[scan->depth++] = more;
	while (scan->depth > 0 && scan->open[scan->depth - 1] == 0)
		scan->depth--;
	return true;
}

/*
 * Pass the value at AT, whose first line has LINE of the LEFT bytes.
 * REPLY_WHOLE if it has come, even if it is an array that announces more.
 */
static enum reply_extent
value_scan(struct reply_scan *scan, const char *at, size_t line, size_t left,
    size_t cap)
{
	/* "$-1" and "*-1" are nothing at all. */
	bool nil =
	    line == sizeof("$-1\r\n") - 1 && memcmp(at + 1, "-1", 2) == 0;
	bool text = *at == '$' && !nil, array = *at == '*' && !nil;
	int64_t n =
	    text || array ? number_parse(at + 1, line - 3, INT64_MAX) : 0;
	size_t size = text ? line + (size_t)n + 2 : line;

	if (n == -1 || ((text || array) && line - 3 > LENGTH_DIGITS))
		return REPLY_GARBAGE;
	if (n > (int64_t)(text ? cap : cap / VALUE_MIN))
		return REPLY_TOO_LONG;
	if (left < size)
		return REPLY_PARTIAL;
	if (memcmp(at + size - 2, "\r\n", 2) != 0)
		return REPLY_GARBAGE;
	scan->at += size;
	if (!value_count(scan, array ? (size_t)n : 0))
		return REPLY_GARBAGE;
	return scan->at + scan->missing * VALUE_MIN > cap ? REPLY_TOO_LONG
							  : REPLY_WHOLE;
}

enum reply_extent
reply_scan(struct reply_scan *scan, const char *buf, size_t len, size_t cap)
{
	if (scan->at == 0)
		scan->missing = 1;
	while (scan->missing > 0 && scan->at < len) {
		const char *at = buf + scan->at;
		const char *cr;
		enum reply_extent extent;

		if (memchr("+-:$*", *at, 5) == NULL)
			return REPLY_GARBAGE;
		if (scan->seek < scan->at)
			scan->seek = scan->at;
		cr = memmem(buf + scan->seek, len - scan->seek, "\r\n", 2);
		if (cr == NULL) {
			scan->seek = len - 1;
			break;
		}
		extent = value_scan(
		    scan, at, (size_t)(cr - at) + 2, len - scan->at, cap);
		if (extent == REPLY_PARTIAL)
			break;
		if (extent != REPLY_WHOLE)
			return extent;
	}
	if (scan->missing == 0)
		return REPLY_WHOLE;
	return len >= cap ? REPLY_TOO_LONG : REPLY_PARTIAL;
}

struct reply *
reply_parse(struct redisReader **reader, const char *buf, size_t len)
{
	void *made = NULL;

	if (*reader == NULL)
		*reader = memory_need(redisReaderCreate());
	if (redisReaderFeed(*reader, buf, len) == REDIS_OK &&
	    redisReaderGetReply(*reader, &made) == REDIS_OK && made != NULL)
		return made;
	if ((*reader)->err == REDIS_ERR_OOM)
		return memory_need(nullptr);
	/* It may be waiting for the rest of something. */
	reply_forget(reader);
	return NULL;
}

void
reply_forget(struct redisReader **reader)
{
	if (*reader != NULL)
		redisReaderFree(*reader);
	*reader = NULL;
}

/* ------------------------------------------------------------------ */

/* It is hiredis's own object under another name. */
struct reply {
	redisReply inner;
};

void
reply_free(struct reply *r)
{
	freeReplyObject(r);
}

enum reply_kind
reply_kind(const struct reply *r)
{
	static const enum reply_kind kinds[] = {
		[REDIS_REPLY_STATUS] = REPLY_STATUS,
		[REDIS_REPLY_STRING] = REPLY_TEXT,
		[REDIS_REPLY_INTEGER] = REPLY_INTEGER,
		[REDIS_REPLY_ARRAY] = REPLY_ARRAY,
		[REDIS_REPLY_ERROR] = REPLY_ERROR,
	};
	size_t type = r != NULL ? (size_t)r->inner.type : REDIS_REPLY_NIL;

	return type < sizeof(kinds) / sizeof(*kinds) ? kinds[type] : REPLY_NIL;
}

size_t
reply_count(const struct reply *r)
{
	return reply_kind(r) == REPLY_ARRAY ? r->inner.elements : 0;
}

const struct reply *
reply_at(const struct reply *r, size_t i)
{
	return i < reply_count(r) ? (const void *)r->inner.element[i] : NULL;
}

const char *
reply_text(const struct reply *r)
{
	return r != NULL && r->inner.str != NULL ? r->inner.str : "";
}

size_t
reply_length(const struct reply *r)
{
	return r != NULL ? (size_t)r->inner.len : 0;
}

int64_t
reply_integer(const struct reply *r, int64_t otherwise)
{
	return reply_kind(r) == REPLY_INTEGER ? r->inner.integer : otherwise;
}

int64_t
reply_number(const struct reply *r)
{
	return reply_integer(
	    r, number_parse(reply_text(r), reply_length(r), LIMIT_NUMBER));
}

/* Redis answers with two texts, and Dragonfly with two integers. */
int64_t
reply_time_us(const struct reply *r)
{
	int64_t seconds = reply_number(reply_at(r, 0));
	int64_t rest = reply_number(reply_at(r, 1));

	if (reply_count(r) != 2 || seconds <= 0 || seconds > CLOCK_MAX_S ||
	    rest < 0 || rest > 999999)
		return -1;
	return seconds * 1000000 + rest;
}

const char *
reply_word(const struct reply *r)
{
	return reply_text(reply_at(r, 0));
}

const char *
reply_hello(const struct reply *r, const char *field)
{
	for (size_t i = 0; i + 1 < reply_count(r); i += 2)
		if (strcmp(reply_text(reply_at(r, i)), field) == 0)
			return reply_text(reply_at(r, i + 1));
	return "";
}

bool
reply_is_from_replica(const struct reply *r)
{
	const char *role = reply_hello(r, "role");

	return *role != '\0' && strcmp(role, "master") != 0 &&
	       strcmp(reply_hello(r, "mode"), "cluster") != 0;
}
