/* SPDX-License-Identifier: MIT */
#include "crontab/mail/spool.h"

#include <limits.h>
#include <string.h>
#include <unistd.h>

#include "base/error/failure.h"
#include "base/message.h"
#include "base/os/descriptors.h"
#include "base/syslog.h"
#include "crontab/mail/quoted.h"
#include "crontab/mail/sendmail.h"
#include "crontab/parse/call.h"

/* By default, Postfix refuses a mail of more than 10,240,000 bytes. */
#define BODY_MAX 8000000
/* What the encoding may add to that. */
#define GROWTH_MAX 1500000
/* A body of this size fits even if the encoding triples it. */
#define BINARY_MAX 3000000
/* The same for base64, which makes 78 bytes of 57. */
#define BASE64_MAX 6900000
#define MAILS_MAX 3
#define MESSAGES_MAX 65536
#define SEVERITY_WARNING 4

struct route
spool_route(struct spool *s)
{
	if (!s->routed) {
		s->route = mail_route(s->source);
		if (s->route.mails)
			s->decoder.encoding = mail_encoding(s->source);
	}
	s->routed = true;
	return s->route;
}

/*
 * Each write has whole lines and at most PIPE_BUF bytes, so jobs do not mix.
 * Unless ALL, a short last line waits for its newline.
 */
static void
log_lines(struct spool *s, bool all)
{
	char batch[PIPE_BUF], line[MESSAGE_LINE];
	size_t done = 0, used = 0;
	int fd = message_is_json() ? STDERR_FILENO : STDOUT_FILENO;

	while (done < s->log.len) {
		const char *at = s->log.data + done;
		size_t left = s->log.len - done, size;
		size_t len = left < sizeof(line) ? left : sizeof(line);
		const char *end = memchr(at, '\n', len);

		if (end != NULL)
			len = (size_t)(end - at);
		else if (!all && len < sizeof(line))
			break;
		size = message_format_output(line, s->source->name, at, &len);
		done += len + (at + len == end);
		if (s->to_syslog)
			syslog_send(SYSLOG_SOCKET, SEVERITY_WARNING, line);
		line[size++] = '\n';
		if (used + size > sizeof(batch)) {
			(void)descriptors_write(fd, batch, used);
			used = 0;
		}
		memcpy(batch + used, line, size);
		used += size;
	}
	(void)descriptors_write(fd, batch, used);
	text_remove(&s->log, 0, done);
}

static bool
ends_within_line(const struct text *t)
{
	return t->len > 0 && t->data[t->len - 1] != '\n';
}

static void
append_messages(struct spool *s)
{
	if (s->messages.len == 0)
		return;
	if (ends_within_line(&s->body.text))
		body_add(&s->body, "\n", 1);
	body_add(&s->body, s->messages.data, s->messages.len);
	text_free(&s->messages);
}

static void
abandon_mail(struct spool *s, const char *cause)
{
	append_messages(s);
	s->route.mails = false;
	s->diverted = !s->route.logs;
	if (s->diverted) {
		message_always(s->source->name,
		    "cannot mail the output, so it follows here: %s", cause);
		s->log = s->body.text; /* which now owns the memory */
		log_lines(s, false); /* so that no addition has to double it */
	} else {
		message_always(s->source->name,
		    "cannot mail the output, so it is only in this log: %s",
		    cause);
		text_free(&s->body.text);
	}
	s->body = (struct body){ 0 };
}

static int
available_mails(const struct spool *s)
{
	return s->withheld ? 0 : MAILS_MAX - s->sent - s->reserved;
}

static size_t
body_max(const struct spool *s)
{
	return s->decoder.encoding == ENCODING_BASE64 ? BASE64_MAX : BODY_MAX;
}

/* How many bytes of output the next mail can carry. */
static size_t
capacity(const struct spool *s)
{
	if (s->decoder.encoding == ENCODING_BASE64)
		return BASE64_MAX;
	struct span body = { s->body.text.data, s->body.text.len };
	bool quoted = s->decoder.encoding == ENCODING_QUOTED ||
		      quoted_is_needed(body) ||
		      quoted_is_needed(span_of(text_string(&s->messages)));

	return quoted && quoted_length(body) > body.len + GROWTH_MAX
		   ? BINARY_MAX
		   : BODY_MAX;
}

/* Returns the length of the next mail.  Unless ALL, it ends with a line. */
static size_t
compose_mail(struct spool *s, bool all)
{
	size_t limit = capacity(s);

	if (available_mails(s) == 1 || s->body.omitted > 0)
		body_shorten(&s->body, limit);
	if (s->body.text.len > limit)
		return body_split(&s->body, limit);
	append_messages(s);
	return all ? s->body.text.len : body_split(&s->body, SIZE_MAX);
}

static void
send_mail(struct spool *s, bool all)
{
	size_t len = compose_mail(s, all);
	struct span body = { s->body.text.data, len };
	struct failure f;
	struct mail m;
	int result = mail_prepare(&m, s->source, body, &f);

	if (result == 0)
		result = sendmail_run(&m, body, s->until, &f);
	mail_free(&m);
	s->sent++;
	if (result == 0)
		body_consume(&s->body, len);
	else
		abandon_mail(s, f.text);
}

static void
add_to_log(struct spool *s, const char *data, size_t len)
{
	text_add(&s->log, data, len);
	log_lines(s, false);
}

/* This can find that mail fails. */
static void
make_room(struct spool *s, size_t len)
{
	if (s->body.text.len + len > body_max(s) && available_mails(s) > 0)
		send_mail(s, false);
	/* Hold only what the mails after the first can carry. */
	if (s->body.text.len + len > (MAILS_MAX - 1) * body_max(s))
		body_shorten(&s->body, body_max(s));
}

static void
add_to_mail(struct spool *s, const char *data, size_t len)
{
	make_room(s, len);
	if (s->route.mails)
		body_add(&s->body, data, len);
	if (s->diverted)
		add_to_log(s, data, len);
}

/* Empty DATA flushes the decoder. */
static void
decode(struct spool *s, struct span data)
{
	struct text decoded = {};

	if (data.len > 0)
		encoding_decode(&s->decoder, &decoded, data);
	else
		encoding_flush(&s->decoder, &decoded);
	if (decoded.len > 0)
		add_to_mail(s, decoded.data, decoded.len);
	text_free(&decoded);
}

void
spool_add(struct spool *s, const char *data, size_t len)
{
	if (spool_route(s).logs)
		add_to_log(s, data, len);
	if (s->decoder.encoding == ENCODING_NONE)
		add_to_mail(s, data, len);
	else
		decode(s, (struct span){ data, len });
}

/* In a loop, the front has logged the message itself. */
void
spool_add_message(struct spool *s, const char *line)
{
	s->withheld = false;
	decode(s, span_of(""));
	if (spool_route(s).mails) {
		text_format(&s->messages, "%s\n", line);
		/* No gap can swallow the beginning of the first mail. */
		if ((s->sent == 0 && s->body.text.len + s->messages.len <=
					 BINARY_MAX / BODY_HEAD_SHARE) ||
		    s->messages.len > MESSAGES_MAX) {
			append_messages(s);
			make_room(s, 0);
		}
	} else if (s->diverted || (s->route.logs && !s->source->call->loop)) {
		text_format(&s->log, "%s%s\n",
		    ends_within_line(&s->log) ? "\n" : "", line);
	}
	log_lines(s, false);
}

void
spool_flush_log(struct spool *s)
{
	decode(s, span_of(""));
	log_lines(s, true);
	text_free(&s->log);
}

bool
spool_has_mail(const struct spool *s)
{
	return s->body.text.len + s->messages.len > 0;
}

void
spool_flush_mail(struct spool *s)
{
	if (!spool_has_mail(s) || available_mails(s) <= 0)
		return;
	while (spool_has_mail(s))
		send_mail(s, true);
	text_free(&s->body.text);
	if (s->diverted)
		spool_flush_log(s);
}

void
spool_finish(struct spool *s)
{
	int reserved = s->reserved;

	decode(s, span_of(""));
	if (spool_has_mail(s) && s->sent == MAILS_MAX)
		abandon_mail(s, "this run has sent its three mails");
	spool_flush_log(s);
	s->reserved = 0;
	spool_flush_mail(s);
	s->reserved = reserved;
}
