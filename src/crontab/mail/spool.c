/* SPDX-License-Identifier: MIT */
#include "crontab/mail/spool.h"

#include <inttypes.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>

#include "base/failure.h"
#include "base/message.h"
#include "base/syslog.h"
#include "crontab/mail/sendmail.h"
#include "crontab/parse/call.h"
#include "run/workload/descriptors.h"

/* By default, Postfix refuses a mail of more than 10,240,000 bytes. */
#define BODY_MAX 8000000
#define SEVERITY_WARNING 4

struct route
spool_route(struct spool *s)
{
	if (!s->routed)
		s->route = mail_route(s->source);
	s->routed = true;
	return s->route;
}

static void
consume(struct text *text, size_t len)
{
	text->len -= len;
	if (len > 0)
		memmove(text->data, text->data + len, text->len + 1);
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
	consume(&s->log, done);
}

static void
abandon_mail(struct spool *s, const struct failure *f)
{
	s->route.mails = false;
	s->diverted = !s->route.logs;
	if (s->diverted) {
		message_always(s->source->name,
		    "cannot mail the output, so it follows here: %s", f->text);
		s->log = s->body; /* which now owns the memory */
		s->body = (struct text){ 0 };
	} else {
		message_always(s->source->name,
		    "cannot mail the output, so it is only in this log: %s",
		    f->text);
		text_free(&s->body);
	}
}

static void
send_mail(struct spool *s, size_t len)
{
	struct failure f;
	struct mail m;
	int result = mail_prepare(&m, s->source, &f);

	if (s->omitted > 0)
		text_format(&m.head,
		    "netflock: the first %" PRIu64 " bytes are omitted\n",
		    s->omitted);
	s->omitted = 0;
	if (result == 0)
		result = sendmail_run(
		    &m, (struct span){ s->body.data, len }, s->until, &f);
	mail_free(&m);
	if (result == 0)
		consume(&s->body, len);
	else
		abandon_mail(s, &f);
}

/* Of withheld output the end is kept, since it explains a failure. */
static void
make_room(struct spool *s)
{
	size_t half = s->body.len / 2;
	const char *end =
	    memrchr(s->body.data + half, '\n', s->body.len - half);

	if (s->withheld) {
		s->omitted += half;
		consume(&s->body, half);
	} else {
		send_mail(s, end != NULL ? (size_t)(end + 1 - s->body.data)
					 : s->body.len);
	}
}

static void
add_to_log(struct spool *s, const char *data, size_t len)
{
	text_add(&s->log, data, len);
	log_lines(s, false);
}

/* make_room() can find that mail fails. */
static void
add_to_mail(struct spool *s, const char *data, size_t len)
{
	if (s->body.len + len > BODY_MAX)
		make_room(s);
	if (spool_route(s).mails)
		text_add(&s->body, data, len);
	if (s->body.failed && s->body.len > 0) {
		s->body.failed = false;
		make_room(s);
		if (s->route.mails)
			text_add(&s->body, data, len);
	}
	if (s->diverted)
		add_to_log(s, data, len);
}

void
spool_add(struct spool *s, const char *data, size_t len)
{
	if (spool_route(s).logs)
		add_to_log(s, data, len);
	add_to_mail(s, data, len);
}

/* In a loop, the front has logged the message itself. */
void
spool_add_message(struct spool *s, const char *line)
{
	const struct text *before = spool_route(s).mails ? &s->body : &s->log;
	void (*add)(struct spool *, const char *, size_t) =
	    s->source->call->loop ? add_to_mail : spool_add;

	s->withheld = false;
	if (before->len > 0 && before->data[before->len - 1] != '\n')
		add(s, "\n", 1);
	add(s, line, strlen(line));
	add(s, "\n", 1);
}

void
spool_flush_log(struct spool *s)
{
	log_lines(s, true);
	text_free(&s->log);
}

void
spool_flush_mail(struct spool *s)
{
	if (s->body.len == 0 || s->withheld)
		return;
	send_mail(s, s->body.len);
	text_free(&s->body);
	if (s->diverted)
		spool_flush_log(s);
}
