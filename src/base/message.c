/* SPDX-License-Identifier: MIT */
#include "base/message.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>

#include "base/time/deadline.h"
#include "base/text/json.h"
#include "base/error/limits.h"
#include "base/owner.h"
#include "base/text/span.h"
#include "base/syslog.h"
#include "base/text/text.h"
#include "base/text/utf8.h"

#define MESSAGE_TEXT (LIMIT_NAME + 2560) /* before it is escaped */
#define MESSAGE_PATIENCE_MS 1000

/* What is grave, in the words of --log json, and the numbers of syslog(3). */
static const struct grade {
	const char *word;
	int severity;
} error = { "error", 3 }, warning = { "warning", 4 }, notice = { "notice", 5 },
  info = { "info", 6 };

static const struct {
	const char *word;
	const struct grade *grade;
	enum message_level from; /* on it is said */
} events[MESSAGE_EVENTS] = {
	[MESSAGE_WARNING] = { "other", &warning, MESSAGE_NORMAL },
	[MESSAGE_HAZARD] = { "other", &warning, MESSAGE_QUIET },
	[MESSAGE_CHOICE] = { "other", &warning, MESSAGE_NORMAL },
	[MESSAGE_NOTE] = { "other", &info, MESSAGE_VERBOSE },
	[MESSAGE_ERROR] = { "other", &error, MESSAGE_NORMAL },
	[MESSAGE_ALWAYS] = { "other", &error, MESSAGE_QUIET },
	[MESSAGE_SHUTDOWN] = { "other", &notice, MESSAGE_SERVICE },
	[MESSAGE_WAITING] = { "waiting", &notice, MESSAGE_NORMAL },
	[MESSAGE_OUTAGE] = { "outage", &warning, MESSAGE_NORMAL },
	[MESSAGE_RECOVERED] = { "recovered", &notice, MESSAGE_NORMAL },
	[MESSAGE_BUSY] = { "busy", &notice, MESSAGE_NORMAL },
	[MESSAGE_SKIPPED] = { "skipped", &notice, MESSAGE_NORMAL },
	[MESSAGE_FAILED] = { "failed", &error, MESSAGE_NORMAL },
	[MESSAGE_FALLBACK] = { "fallback", &warning, MESSAGE_QUIET },
	[MESSAGE_UNLOCKED] = { "unlocked", &warning, MESSAGE_QUIET },
	[MESSAGE_ACQUIRED] = { "acquired", &info, MESSAGE_VERBOSE },
	[MESSAGE_STARTED] = { "started", &info, MESSAGE_SERVICE },
	[MESSAGE_RESTORED] = { "restored", &warning, MESSAGE_NORMAL },
	[MESSAGE_LOST] = { "lost", &error, MESSAGE_NORMAL },
	[MESSAGE_RESET] = { "reset", &error, MESSAGE_NORMAL },
	[MESSAGE_TIMED_OUT] = { "timed_out", &warning, MESSAGE_NORMAL },
	[MESSAGE_OUTPUT] = { "output", &info, MESSAGE_QUIET },
	[MESSAGE_ENDED] = { "ended", &info, MESSAGE_SERVICE },
	[MESSAGE_STOPPED] = { "other", &warning, MESSAGE_QUIET },
	[MESSAGE_LEFT_OVER] = { "other", &warning, MESSAGE_QUIET },
	[MESSAGE_KEPT] = { "other", &warning, MESSAGE_QUIET },
	[MESSAGE_KEPT_FAILURE] = { "other", &warning, MESSAGE_QUIET },
};

static const char *program = "netflock";
static enum message_level level = MESSAGE_NORMAL;
static bool json, to_syslog, shows_choices;
static bool with_priority; /* lines on stderr begin with <SEVERITY> */
static bool live; /* the cursor stands behind the line of message_live() */
/* How long we still wait for who reads stderr; all of it once he has read. */
static int64_t patience_ms = MESSAGE_PATIENCE_MS;
static bool (*diversion)(void *, enum message_event, const char *);
static void *diversion_arg;

void
message_program(const char *name)
{
	program = name;
}

void
message_level(enum message_level new_level)
{
	level = new_level;
}

void
message_form(bool as_json, bool in_syslog)
{
	json = as_json;
	to_syslog = in_syslog;
}

void
message_prefer_journal(const char *stream)
{
	if (to_syslog && syslog_is_journal(STDERR_FILENO, stream)) {
		to_syslog = false;
		with_priority = true;
	}
}

void
message_show_choices(void)
{
	shows_choices = true;
}

bool
message_verbose(void)
{
	return level == MESSAGE_VERBOSE;
}

bool
message_is_shown(enum message_event event)
{
	if (event == MESSAGE_CHOICE && !shows_choices &&
	    level < MESSAGE_SERVICE && !isatty(STDERR_FILENO))
		return false;
	return level >= events[event].from;
}

bool
message_is_json(void)
{
	return json;
}

bool
message_is_mailed(void)
{
	return level < MESSAGE_SERVICE && !json && !to_syslog &&
	    !isatty(STDERR_FILENO);
}

/* With -v, even a successful run reports what it leaves over. */
bool
message_is_problem(enum message_event event)
{
	bool is_about_server =
	    event == MESSAGE_OUTAGE || event == MESSAGE_RESTORED;

	if (event == MESSAGE_LEFT_OVER || event == MESSAGE_KEPT)
		return level != MESSAGE_QUIET && level != MESSAGE_VERBOSE;
	return events[event].grade->severity <= warning.severity &&
	    !is_about_server && event != MESSAGE_STOPPED;
}

void
message_divert(bool (*take)(void *, enum message_event, const char *),
    void *arg)
{
	diversion = take;
	diversion_arg = arg;
}

bool
message_plain(void)
{
	return level != MESSAGE_QUIET && !json;
}

/* ------------------------------------------------------------------ */

/*
 * A terminal that poll(2) calls ready may still take only a part of the line,
 * and make us wait for the rest: so it is opened anew, as what never waits.
 * The flags of the open file that we were given are not ours to change.
 */
static int
open_terminal(void)
{
	if (!isatty(STDERR_FILENO))
		return -1;
	return open("/proc/self/fd/2",
	    O_WRONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
}

/* Write what may be written now.  Returns how much, -1 to drop the rest. */
static ssize_t
put_some(int fd, const char *line, size_t len)
{
	const struct timespec now = { 0, 0 };
	sigset_t raised, before;
	ssize_t n;

	/* What write(2) may raise, and nobody is to notice. */
	sigemptyset(&raised);
	sigaddset(&raised, SIGTTOU);
	sigaddset(&raised, SIGPIPE);
	sigaddset(&raised, SIGXFSZ);
	sigprocmask(SIG_BLOCK, &raised, &before);
	n = write(fd, line, len);
	if (n == -1 && (errno == EINTR || errno == EAGAIN))
		n = 0;
	if (n == -1)
		sigtimedwait(&raised, NULL, &now);
	sigprocmask(SIG_SETMASK, &before, NULL);
	return n;
}

/* Write the line, or drop what nobody takes while our patience lasts. */
static void
put_line(const char *line, size_t len)
{
	int terminal = open_terminal();
	struct pollfd p = { .fd = terminal != -1 ? terminal : STDERR_FILENO,
		.events = POLLOUT };
	int64_t end = deadline_after_ms(patience_ms);
	ssize_t n;

	while (len > 0) {
		int left = deadline_poll_ms(end, deadline_now());

		n = poll(&p, 1, left);
		if (n == -1 && errno == EINTR && left > 0)
			continue;
		if (n <= 0 || p.revents != POLLOUT)
			break;
		n = put_some(p.fd, line, len);
		if (n == -1)
			break;
		line += n;
		len -= (size_t)n;
	}
	if (terminal != -1)
		close(terminal);
	patience_ms = len == 0 ? MESSAGE_PATIENCE_MS
			       : deadline_poll_ms(end, deadline_now());
}

bool
message_blocked(void)
{
	struct pollfd out = { .fd = STDERR_FILENO, .events = POLLOUT };

	return (!to_syslog || isatty(STDERR_FILENO)) && poll(&out, 1, 0) == 0;
}

bool
message_in_foreground(void)
{
	pid_t group = tcgetpgrp(STDERR_FILENO);

	return group == -1 || group == getpgrp();
}

static const char erase[] = "\r\x1b[K";

void
message_erase_live(void)
{
	if (live && message_in_foreground())
		put_line(erase, sizeof(erase) - 1);
	live = false;
}

bool
message_live(const char *text)
{
	char line[MESSAGE_LINE];
	struct winsize size = { .ws_col = 80 };
	size_t begin = sizeof(erase) - 1, len;

	if (!message_plain() || !isatty(STDERR_FILENO))
		return false;
	/* The line is another job's; after "fg" we draw again. */
	if (!message_in_foreground())
		return true;
	/* The lock may be granted any moment: it is drawn the next time. */
	if (message_blocked())
		return true;
	if (ioctl(STDERR_FILENO, TIOCGWINSZ, &size) == -1 || size.ws_col < 2)
		size.ws_col = 80;
	len = (size_t)snprintf(line, sizeof(line), "%s%s: ", erase, program);
	utf8_escape(line + len, sizeof(line) - len, text, strlen(text));
	/* In the last column a line may wrap. */
	len = utf8_fit(line + begin, strlen(line + begin), size.ws_col - 1U);
	put_line(line, begin + len);
	live = true;
	return true;
}

/* LEN, or up to three less, so that no character of the longer TEXT is cut. */
static size_t
cut(const char *text, size_t len)
{
	for (size_t back = 0; back <= 3 && back < len; back++)
		if (((unsigned char)text[len - back] & 0xc0) != 0x80)
			return len - back;
	return len;
}

/*
 * An object on one line of SIZE bytes at most; 0: NAME alone is too long.  WHAT
 * becomes the part that fits.
 */
static size_t
make_json(char *line, size_t size, enum message_event event, const char *name,
    const struct message_facts *facts, struct span *what)
{
	static const struct message_facts none = { NULL, -1, -1, -1, -1 };
	struct text text = { 0 };
	int64_t now = deadline_wall_us() / 1000;
	size_t len = what->len, used;

	/* Escaped, all may be six times as long. */
	for (;;) {
		const struct message_facts *f = facts != NULL ? facts : &none;
		struct json j = { .out = &text };

		text_empty(&text);
		json_open(&j, NULL, '{');
		json_time(&j, "time", now);
		json_string(&j, "level", events[event].grade->word);
		json_string(&j, "event", events[event].word);
		json_number(&j, "pid", getpid());
		json_string(&j, "name", name);
		json_text(&j, "message", what->at, len);
		owner_json(&j, "holder", f->holder);
		json_number(&j, "waited_ms", f->waited_ms);
		json_number(&j, "held_ms", f->held_ms);
		json_number(&j, "status", f->status);
		json_number(&j, "fence", f->fence);
		/* netflock-logs(7) lists both keys. */
		json_text(&j, "text", what->at, len);
		json_close(&j, '{');
		if (text.len < size || (len == 0 && facts == NULL))
			break;
		if (len == 0)
			facts = NULL;
		len = cut(what->at, len / 2);
	}
	what->len = len;
	used = text.len < size ? text.len : 0;
	memcpy(line, text_string(&text), used);
	text_free(&text);
	return used;
}

size_t
message_format_output(char line[static MESSAGE_LINE], const char *name,
    const char *data, size_t *len)
{
	struct span part = { data, *len };
	size_t used = 0;

	if (json)
		used = make_json(
		    line, MESSAGE_LINE - 1, MESSAGE_OUTPUT, name, NULL, &part);
	if (used > 0) {
		*len = part.len;
	} else {
		used = utf8_escape(line, MESSAGE_LINE / 2, name, strlen(name));
		line[used++] = ':';
		line[used++] = ' ';
		if (used + *len >= MESSAGE_LINE)
			*len = cut(data, MESSAGE_LINE - 1 - used);
		memcpy(line + used, data, *len);
		used += *len;
	}
	line[used] = '\0';
	return used;
}

static void
put_with_priority(int severity, const char *line, size_t len)
{
	char whole[MESSAGE_LINE + 3] = { '<', (char)('0' + severity), '>' };

	memcpy(whole + 3, line, len);
	put_line(whole, len + 3);
}

static void
put(enum message_event event, char *line, size_t len, bool diverted)
{
	bool always = event == MESSAGE_STOPPED || event == MESSAGE_LEFT_OVER ||
	    event == MESSAGE_KEPT || event == MESSAGE_KEPT_FAILURE;
	bool quiet = always && level == MESSAGE_QUIET &&
	    event != MESSAGE_KEPT_FAILURE;
	bool logged;

	line[len] = '\0';
	logged = (to_syslog || always) &&
	    syslog_send(SYSLOG_SOCKET, events[event].grade->severity, line);
	if (diverted || event == MESSAGE_STOPPED || quiet ||
	    (logged && to_syslog && !isatty(STDERR_FILENO)))
		return;
	message_erase_live();
	line[len++] = '\n';
	if (with_priority)
		put_with_priority(events[event].grade->severity, line, len);
	else
		put_line(line, len);
}

void
message_tell(enum message_event event, const char *name,
    const struct message_facts *facts, const char *format, ...)
{
	char text[MESSAGE_TEXT], line[MESSAGE_LINE];
	size_t len = 0;
	int saved = errno, n;
	bool diverted = false;
	va_list args;

	if (!message_is_shown(event))
		return;
	n = snprintf(text, sizeof(text), "%s: %.*s%s", program, LIMIT_NAME,
	    name ? name : "", name ? ": " : "");
	errno = saved; /* for %m */
	va_start(args, format);
	vsnprintf(text + n, sizeof(text) - (size_t)n, format, args);
	va_end(args);
	if (diversion != NULL) {
		utf8_escape(line, sizeof(line) - 1, text, strlen(text));
		diverted = diversion(diversion_arg, event, line);
	}
	if (json)
		len = make_json(line, sizeof(line) - 1, event, name, facts,
		    &(struct span){ text + n, strlen(text + n) });
	if (len == 0)
		len = utf8_escape(
		    line, sizeof(line) - 1, text, strlen(text));
	put(event, line, len, diverted);
	errno = saved;
}
