/* SPDX-License-Identifier: MIT */
/*
 * A replacement for reply.c, whose replies are written as "[busy|:500|web1]":
 * an array in brackets, an integer behind ":", an error behind "-", and else a
 * text, in which "~" stands for NUL.  A program includes this once.
 */
#ifndef FAKE_REPLY_H
#define FAKE_REPLY_H

#include <stdlib.h>
#include <string.h>

#include "redis/session/reply.h"

struct reply {
	enum reply_kind kind;
	char *text;
	size_t len, count;
	struct reply *elements[16];
};

int fake_replies; /* that have not been freed */

/* Parse the reply at *AT, and advance *AT. */
struct reply *fake_reply(const char **at);

struct reply *
fake_reply(const char **at)
{
	struct reply *r = calloc(1, sizeof(*r));
	char first = **at;

	if (r == NULL)
		abort();
	fake_replies++;
	r->kind = first == '['	 ? REPLY_ARRAY
		  : first == ':' ? REPLY_INTEGER
		  : first == '-' ? REPLY_ERROR
				 : REPLY_TEXT;
	if (r->kind == REPLY_ARRAY) {
		while (*(*at)++ != ']')
			r->elements[r->count++] = fake_reply(at);
		return r;
	}
	*at += r->kind != REPLY_TEXT;
	r->len = strcspn(*at, "|]");
	r->text = strndup(*at, r->len);
	*at += r->len;
	for (size_t i = 0; r->text != NULL && i < r->len; i++)
		if (r->text[i] == '~')
			r->text[i] = '\0';
	return r;
}

void
reply_free(struct reply *r)
{
	if (r == NULL)
		return;
	while (r->count > 0)
		reply_free(r->elements[--r->count]);
	free(r->text);
	free(r);
	fake_replies--;
}

enum reply_kind
reply_kind(const struct reply *r)
{
	return r != NULL ? r->kind : REPLY_NIL;
}

size_t
reply_count(const struct reply *r)
{
	return r != NULL ? r->count : 0;
}

const struct reply *
reply_at(const struct reply *r, size_t i)
{
	return i < reply_count(r) ? r->elements[i] : NULL;
}

const char *
reply_text(const struct reply *r)
{
	return r != NULL && r->text != NULL ? r->text : "";
}

size_t
reply_length(const struct reply *r)
{
	return r != NULL ? r->len : 0;
}

int64_t
reply_integer(const struct reply *r, int64_t otherwise)
{
	return r != NULL && r->kind == REPLY_INTEGER
		   ? strtoll(r->text, NULL, 10)
		   : otherwise;
}

const char *
reply_word(const struct reply *r)
{
	return reply_text(reply_at(r, 0));
}

#endif
