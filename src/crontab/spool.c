/* SPDX-License-Identifier: MIT */
#include "crontab/spool.h"

#include <inttypes.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>

#include "base/failure.h"
#include "base/message.h"
#include "base/syslog.h"
#include "crontab/sendmail.h"
#include "run/workload/descriptors.h"

/* By default, Postfix refuses a mail of more than 10,240,000 bytes. */
#define BODY_MAX 8000000
#define SEVERITY_WARNING 4

enum mail_route
spool_route(struct spool *s)
{
	if (!s->routed)
		s->route = mail_route(s->source);
	s->routed = true;
	return s->route;
}

static void
consume(struct spool *s, size_t len)
{
	s->text.len -= len;
	if (len > 0)
		memmove(s->text.data, s->text.data + len, s->text.len + 1);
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

	while (done < s->text.len) {
		const char *at = s->text.data + done;
		size_t left = s->text.len - done, size;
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
	consume(s, done);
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
		    &m, (struct span){ s->text.data, len }, s->until, &f);
	mail_free(&m);
	if (result == 0) {
		consume(s, len);
		return;
	}
	message_always(s->source->name,
	    "cannot mail the output, so it follows here: %s", f.text);
	s->route = MAIL_LOG;
}

/* Of withheld output the end is kept, since it explains a failure. */
static void
make_room(struct spool *s)
{
	size_t half = s->text.len / 2;
	const char *end =
	    memrchr(s->text.data + half, '\n', s->text.len - half);

	if (s->withheld) {
		s->omitted += half;
		consume(s, half);
	} else {
		send_mail(s, end != NULL ? (size_t)(end + 1 - s->text.data)
					 : s->text.len);
	}
}

void
spool_add(struct spool *s, const char *data, size_t len)
{
	if (spool_route(s) == MAIL_DISCARD)
		return;
	if (s->text.len + len > BODY_MAX)
		make_room(s);
	text_add(&s->text, data, len);
	if (s->text.failed && s->route == MAIL_SEND && s->text.len > 0) {
		s->text.failed = false;
		make_room(s);
		text_add(&s->text, data, len);
	}
	if (s->route == MAIL_LOG)
		log_lines(s, false);
}

void
spool_add_message(struct spool *s, const char *line)
{
	s->withheld = false;
	if (s->text.len > 0 && s->text.data[s->text.len - 1] != '\n')
		spool_add(s, "\n", 1);
	spool_add(s, line, strlen(line));
	spool_add(s, "\n", 1);
}

void
spool_flush(struct spool *s)
{
	if (s->text.len == 0 || (s->route == MAIL_SEND && s->withheld))
		return;
	if (s->route == MAIL_SEND)
		send_mail(s, s->text.len);
	log_lines(s, true);
	text_free(&s->text);
}
