/* SPDX-License-Identifier: MIT */
#include <hiredis/hiredis.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error/memory.h"
#include "redis/session/session_inner.h"
#include "redis/url/url.h"

#define READ_SIZE ((size_t)4096)

/* Have room for N more bytes.  Not by realloc(3): there may be a password. */
static void
buffer_room(struct session_buffer *b, size_t n)
{
	size_t size = b->size == 0 ? READ_SIZE : b->size;
	char *data;

	if (b->size - b->end >= n)
		return;
	if (b->start > 0) {
		memmove(b->data, b->data + b->start, b->end - b->start);
		b->end -= b->start;
		b->start = 0;
	}
	while (size - b->end < n)
		size *= 2;
	if (size == b->size)
		return;
	data = memory_need(malloc(size));
	if (b->data != NULL) {
		memcpy(data, b->data, b->end);
		explicit_bzero(b->data, b->size);
		free(b->data);
	}
	b->data = data;
	b->size = size;
}

/* ------------------------------------------------------------------ */
/* Sending */

/* The COUNT words as one request.  hiredis's copy may hold a password. */
static void
put(struct session_buffer *b, const char **words, const size_t *lens,
    size_t count)
{
	char *bytes;
	long long len = redisFormatCommandArgv(&bytes, (int)count, words, lens);

	bytes = memory_need(len >= 0 ? bytes : nullptr);
	buffer_room(b, (size_t)len);
	memcpy(b->data + b->end, bytes, (size_t)len);
	b->end += (size_t)len;
	explicit_bzero(bytes, (size_t)len);
	redisFreeCommand(bytes);
}

/* The COUNT words of FIRST, followed by those of Q. */
static void
put_joined(struct session_buffer *b, const char *const *first, size_t count,
    const struct session_request *q)
{
	size_t total = count + q->argc;
	const char **words = memory_zeroed(total, sizeof(*words));
	size_t *lens = memory_zeroed(total, sizeof(*lens));

	for (size_t i = 0; i < total; i++) {
		words[i] = i < count ? first[i] : q->argv[i - count];
		lens[i] = i < count || q->lens == NULL ? strlen(words[i])
						       : q->lens[i - count];
	}
	put(b, words, lens, total);
	free(words);
	free(lens);
}

void
session_put(struct session *s, const struct session_request *q, bool whole)
{
	const char *first[3] = { "SUBSCRIBE" };
	size_t count = q->kind == SESSION_SUBSCRIBE ? 1 : 0;
	char nkeys[24];

	if (q->script != NULL) {
		snprintf(nkeys, sizeof(nkeys), "%zu", q->nkeys);
		first[0] = whole ? "EVAL" : "EVALSHA";
		first[1] = whole ? q->script->source : q->script->sha1;
		first[2] = nkeys;
		count = 3;
	}
	put_joined(&s->out, first, count, q);
}

enum result
session_push(struct session *s)
{
	size_t sent;
	enum result r = transport_send(&s->transport,
	    s->out.data + s->out.start, s->out.end - s->out.start, &sent);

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

/* The server closed the connection. */
static enum result
lost(struct session *s)
{
	const struct url *url = s->settings.url;
	/* What Redis does at a TLS port, and what others do. */
	const char *hint =
	    url->tls || url->unix_socket ? "" : locator_tls_hint(s->locator);
	enum failure_cause cause = FAILURE_CLOSED;

	if (s->request.kind == SESSION_SUBSCRIBE &&
	    s->locator->contact == LOCATOR_SERVER) {
		cause = FAILURE_CLOSED_AT_SUBSCRIBE;
		hint = " at SUBSCRIBE";
	}
	failure_set_caused(session_reason(s), STATUS_UNAVAILABLE, cause,
	    "'%s' closed the connection%s", session_endpoint(s), hint);
	return RESULT_BROKEN;
}

static enum result
read_more(struct session *s)
{
	enum result r;
	size_t n = 0;

	/* The cap bounds it: session_take() reads no further. */
	buffer_room(&s->in, READ_SIZE);
	r = transport_recv(&s->transport, s->in.data + s->in.end,
	    s->in.size - s->in.end, &n, session_reason(s));
	s->in.end += n;
	if (n > 0)
		locator_note_contact(s->locator, LOCATOR_SERVER);
	return r == RESULT_BROKEN ? lost(s) : r;
}

/* The reply that reply_scan() found whole. */
static enum result
parse(struct session *s, struct reply **reply)
{
	size_t len = s->scan.at;

	*reply = reply_parse(&s->reader, s->in.data + s->in.start, len);
	if (*reply == NULL)
		return session_garbage(s);
	s->spoke = true;
	s->in.start += len;
	s->unread = s->in.start != s->in.end;
	memset(&s->scan, 0, sizeof(s->scan));
	return RESULT_OK;
}

enum result
session_take(struct session *s, struct reply **reply)
{
	/* MORE: the transport may have bytes. */
	for (bool more = true;; more = transport_pending(&s->transport)) {
		size_t len = s->in.end - s->in.start;
		enum reply_extent extent = REPLY_PARTIAL;
		enum result r;

		if (len > 0)
			extent = reply_scan(
			    &s->scan, s->in.data + s->in.start, len, s->cap);
		if (extent == REPLY_WHOLE)
			return parse(s, reply);
		if (extent == REPLY_GARBAGE)
			return session_garbage(s);
		if (extent == REPLY_TOO_LONG)
			return session_fail(s, RESULT_BROKEN,
			    "'%s': reply exceeds %zu KiB", session_endpoint(s),
			    s->cap / 1024);
		s->unread = false;
		r = more ? read_more(s) : RESULT_PENDING;
		if (r != RESULT_OK)
			return r;
	}
}
