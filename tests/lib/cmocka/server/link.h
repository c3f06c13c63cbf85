/* SPDX-License-Identifier: MIT */
/* A part of server.h: the bytes of one connection, and when they are sent. */
#include "cmocka/server.h"

#ifndef TESTS_SERVER_LINK_H
#define TESTS_SERVER_LINK_H

#include <errno.h>
#include <sys/socket.h>

static void
link_close(struct link *link)
{
	if (link->fd != -1)
		(void)close(link->fd);
	link->fd = -1;
	text_free(&link->channels);
	text_free(&link->in);
	text_free(&link->out);
	while (link->delayed_count > 0)
		text_free(&link->delayed[--link->delayed_count].bytes);
}

/* Whether the client has closed its socket, and not only shut it down. */
static bool
link_is_deserted(const struct link *link)
{
	struct pollfd end = { .fd = link->fd };

	return wait_really(&end, 1, 0) == 1;
}

/* Append what has arrived to link->in.  Returns false at the end of it. */
static bool
link_read(struct link *link)
{
	static char bytes[16384];
	ssize_t n;

	while ((n = read(link->fd, bytes, sizeof(bytes))) > 0)
		if (!link->connecting)
			text_add(&link->in, bytes, (size_t)n);
	return n == -1 && errno == EAGAIN;
}

/* The buffer for bytes that are sent in DELAY_MS, and after all earlier ones.
 */
static struct text *
link_buffer(struct link *link, int delay_ms)
{
	int64_t due = deadline_after_ms(delay_ms);
	size_t count = link->delayed_count;

	if (count == 0 && delay_ms == 0)
		return &link->out;
	if (count > 0 && due <= link->delayed[count - 1].due)
		return &link->delayed[count - 1].bytes;
	assert(count < COUNT(link->delayed));
	link->delayed[count].due = due;
	link->delayed[count].bytes = (struct text){};
	return &link->delayed[link->delayed_count++].bytes;
}

/* Queue the reply of RULE, and the end of the connection if it closes. */
static void
link_follow(struct link *link, struct rule rule)
{
	struct text *buffer = link_buffer(link, rule.delay_ms);

	if (rule.reply != nullptr)
		notation_encode(buffer, rule.reply);
	link->closing |= rule.closes;
}

/* Send what is due, and return when something is due next. */
static int64_t
link_flush(struct link *link)
{
	while (link->delayed_count > 0 && link->delayed->due <= clock_now) {
		struct text *bytes = &link->delayed->bytes;

		text_add(&link->out, text_string(bytes), bytes->len);
		text_free(bytes);
		memmove(link->delayed, link->delayed + 1,
		    --link->delayed_count * sizeof(*link->delayed));
	}
	if (link->out.len > 0) {
		ssize_t sent =
		    send(link->fd, link->out.data, link->out.len, MSG_NOSIGNAL);

		text_remove(&link->out, 0, sent > 0 ? (size_t)sent : 0);
	}
	if (link->delayed_count > 0)
		return link->delayed->due;
	if (link->closing)
		link_close(link);
	return DEADLINE_NEVER;
}

bool
server_is_subscriber(const struct link *link, const char *channel)
{
	struct text word = {};

	text_format(&word, " %s ", channel);
	bool found = strstr(text_string(&link->channels), word.data) != nullptr;

	text_free(&word);
	return found;
}

#endif
