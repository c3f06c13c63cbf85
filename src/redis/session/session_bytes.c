/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/number.h"
#include "redis/session/session_inner.h"

#define READ_SIZE ((size_t)4096)
/* What stands around a word, or in front of all: "$", digits, line ends. */
#define FRAME_SIZE 32

/* Have room for N more bytes.  What was there may be a password. */
static int
buffer_room(struct session_buffer *b, size_t n)
{
	size_t size = b->size == 0 ? READ_SIZE : b->size;
	char *data;

	if (b->size - b->end >= n)
		return 0;
	if (b->start > 0) {
		memmove(b->data, b->data + b->start, b->end - b->start);
		b->end -= b->start;
		b->start = 0;
	}
	while (size - b->end < n)
		size *= 2;
	if (size == b->size)
		return 0;
	data = malloc(size);
	if (data == NULL)
		return -1;
	if (b->data != NULL) {
		memcpy(data, b->data, b->end);
		explicit_bzero(b->data, b->size);
		free(b->data);
	}
	b->data = data;
	b->size = size;
	return 0;
}

/* ------------------------------------------------------------------ */
/* Sending */

/* "*3" or "$5": how many words, how many bytes. */
static int
put_count(struct session_buffer *b, char sign, size_t count)
{
	if (buffer_room(b, FRAME_SIZE) != 0)
		return -1;
	b->data[b->end++] = sign;
	b->end += number_format(b->data + b->end, count);
	b->data[b->end++] = '\r';
	b->data[b->end++] = '\n';
	return 0;
}

static int
put_word(struct session_buffer *b, const char *word, size_t len)
{
	if (put_count(b, '$', len) != 0 || buffer_room(b, len + 2) != 0)
		return -1;
	memcpy(b->data + b->end, word, len);
	memcpy(b->data + b->end + len, "\r\n", 2);
	b->end += len + 2;
	return 0;
}

int
session_put(struct session *s, const struct session_request *q, bool whole)
{
	const char *first[3] = { "SUBSCRIBE" };
	size_t count = q->kind == SESSION_SUBSCRIBE ? 1 : 0;
	char nkeys[24];
	int bad;

	if (q->script != NULL) {
		snprintf(nkeys, sizeof(nkeys), "%zu", q->nkeys);
		first[0] = whole ? "EVAL" : "EVALSHA";
		first[1] = whole ? q->script->source : q->script->sha1;
		first[2] = nkeys;
		count = 3;
	}
	bad = put_count(&s->out, '*', count + q->argc);
	for (size_t i = 0; i < count && bad == 0; i++)
		bad = put_word(&s->out, first[i], strlen(first[i]));
	for (size_t i = 0; i < q->argc && bad == 0; i++)
		bad = put_word(&s->out, q->argv[i],
		    q->lens != NULL ? q->lens[i] : strlen(q->argv[i]));
	return bad;
}

enum result
session_push(struct session *s)
{
	size_t sent;
	enum result r = transport_send(s->transport, s->out.data + s->out.start,
	    s->out.end - s->out.start, &sent);

	s->out.start += sent;
	if (r != RESULT_PENDING)
		session_wipe(s);
	return r;
}

void
session_wipe(struct session *s)
{
	/* After a fork, to write costs a page. */
	if (s->out.end == 0)
		return;
	explicit_bzero(s->out.data, s->out.end);
	s->out.start = s->out.end = 0;
}

/* ------------------------------------------------------------------ */
/* Receiving */

static enum result
read_more(struct session *s, struct failure *f)
{
	enum result r;
	size_t n = 0;

	if (buffer_room(&s->in, READ_SIZE) != 0)
		return session_no_memory(f);
	r = transport_recv(
	    s->transport, s->in.data + s->in.end, s->in.size - s->in.end, &n);
	if (r == RESULT_BROKEN)
		return session_lost(s, f);
	s->in.end += n;
	s->where->answered |= n > 0;
	return r;
}

/* The reply that reply_scan() found whole. */
static enum result
parse(struct session *s, struct reply **reply, struct failure *f)
{
	size_t len = s->scan.at;

	*reply = reply_parse(&s->reader, s->in.data + s->in.start, len);
	if (*reply == NULL)
		return errno == ENOMEM ? session_no_memory(f)
				       : session_garbage(s, f);
	s->spoke = true;
	s->in.start += len;
	s->unread = s->in.start != s->in.end;
	memset(&s->scan, 0, sizeof(s->scan));
	return RESULT_OK;
}

enum result
session_take(struct session *s, struct reply **reply, struct failure *f)
{
	bool more = true; /* there may be */

	for (;;) {
		size_t len = s->in.end - s->in.start;
		enum reply_extent extent = REPLY_PARTIAL;
		enum result r;

		if (len > 0)
			extent = reply_scan(
			    &s->scan, s->in.data + s->in.start, len, s->cap);
		if (extent == REPLY_WHOLE)
			return parse(s, reply, f);
		if (extent != REPLY_PARTIAL)
			return extent == REPLY_GARBAGE ? session_garbage(s, f)
						       : session_too_long(s, f);
		s->unread = false;
		r = more ? read_more(s, f) : RESULT_PENDING;
		if (r != RESULT_OK)
			return r;
		more = transport_pending(s->transport);
	}
}
