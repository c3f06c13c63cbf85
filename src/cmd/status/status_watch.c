/* SPDX-License-Identifier: MIT */
/*
 * status --watch: one screen, drawn again and again.  On a terminal it uses
 * the alternate screen, so that what was there before comes back at the end,
 * and when Ctrl-Z stops it; elsewhere one list follows the other.
 */
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <time.h>
#include <unistd.h>

#include "base/os/signals.h"
#include "base/time/deadline.h"
#include "base/error/failure.h"
#include "base/message.h"
#include "base/text/span.h"
#include "base/text/utf8.h"
#include "cmd/print/print.h"
#include "cmd/call/query.h"
#include "cmd/status/listing.h"
#include "cmd/status/status.h"
#include "lock/connection.h"
#include "lock/operator.h"

#define ENTER "\x1b[?1049h\x1b[?25l" /* alternate screen, no cursor */
#define LEAVE "\x1b[0m\x1b[?25h\x1b[?1049l"
#define HOME "\x1b[H"
#define CLEAR_LINE "\x1b[K"
#define CLEAR_BELOW "\x1b[J"

struct watch {
	struct signals signals;
	struct listing list;
	bool tty;
	bool shown;	      /* the terminal is ours now */
	struct termios modes; /* what it had before ... */
	bool has_modes;	      /* ... once we know it */
	size_t rows;	      /* of the terminal; its width is the list's */
	struct text last_good; /* the list as the server told it last */
	int status;
};

static bool
in_foreground(void)
{
	return tcgetpgrp(STDOUT_FILENO) == getpgrp();
}

/*
 * Take the terminal, so that each key comes at once and is not shown.  In the
 * background it is not ours: we stop until "fg", whose SIGCONT leads back here.
 */
static void
enter(struct watch *w)
{
	struct termios keys;

	if (!w->tty || w->shown)
		return;
	if (!in_foreground()) {
		signals_stop(SIGTTOU);
		return;
	}
	if (!w->has_modes)
		w->has_modes = tcgetattr(STDOUT_FILENO, &w->modes) == 0;
	keys = w->modes;
	keys.c_lflag &= ~(tcflag_t)(ICANON | ECHO);
	keys.c_cc[VMIN] = 1;
	keys.c_cc[VTIME] = 0;
	if (w->has_modes)
		tcsetattr(STDOUT_FILENO, TCSADRAIN, &keys);
	fputs(ENTER, stdout);
	w->shown = true;
}

static void
leave(struct watch *w)
{
	if (w->shown && in_foreground()) {
		fputs(LEAVE, stdout);
		fflush(stdout);
		if (w->has_modes)
			tcsetattr(STDOUT_FILENO, TCSADRAIN, &w->modes);
	}
	w->shown = false;
}

static void
measure(struct watch *w)
{
	struct winsize size;

	w->rows = 24;
	w->list.width = print_width(w->list.query->caller);
	if (!w->tty)
		return;
	if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0 &&
	    size.ws_row > 0) {
		w->rows = size.ws_row;
		w->list.width = size.ws_col;
	}
	/* The line on top, the header, and "and N more". */
	w->list.rows_max = w->rows > 3 ? w->rows - 3 : 1;
}

/* A line of the screen: cut, since a wrapped one would move all others. */
static void
put_line(struct text *out, struct span line, size_t columns)
{
	while (line.len > 0) {
		struct span visible = span_until(line, "\x1b", &line), rest;
		size_t n = utf8_fit(visible.at, visible.len, columns);

		text_add(out, visible.at, n);
		columns -= utf8_columns(visible.at, n);
		/* ESC [ ... m takes no room, and must not be cut. */
		(void)span_until(line, "m", &rest);
		rest = span_from(rest, 1);
		text_add(out, line.at, line.len - rest.len);
		line = rest;
	}
	text_put(out, CLEAR_LINE);
}

/*
 * On top "09:41:38 UTC, every 1s, " and the server, or what is WRONG.  Below,
 * as much of the last list as there is room for.
 */
static void
draw(struct watch *w, const char *wrong)
{
	struct span body = span_of(text_string(&w->last_good));
	struct text top = { 0 }, screen = { 0 };
	time_t now = time(NULL);
	char clock[16] = "";
	struct tm tm;

	if (gmtime_r(&now, &tm) != NULL)
		strftime(clock, sizeof(clock), "%H:%M:%S", &tm);
	PRINT(&top, span_of(clock), " UTC, every ",
	    AS_DURATION(w->list.mode->interval_ms), ", ");
	if (wrong != NULL)
		print_text(&top, span_of(wrong));
	else
		print_server(&top, w->list.query->server->url);
	text_put(&screen, HOME);
	put_line(&screen, span_of(text_string(&top)), w->list.width);
	for (size_t row = 1; body.len > 0 && row < w->rows; row++) {
		text_put(&screen, "\r\n");
		put_line(&screen, span_until(body, "\n", &body), w->list.width);
		body = span_from(body, 1);
	}
	text_put(&screen, CLEAR_BELOW);
	print_out(&screen, &w->status);
	text_free(&screen);
	text_free(&top);
}

static void
show(struct watch *w, enum result result, const struct failure *f)
{
	struct listing *l = &w->list;

	if (!w->tty) {
		if (result != RESULT_OK)
			message_error(NULL, "%s; still trying", f->text);
		else if (l->status != -1)
			w->status = l->status;
		return;
	}
	if (result == RESULT_OK) {
		if (l->left_out > 0)
			text_format(&l->out, "and %zu more\n", l->left_out);
		text_empty(&w->last_good);
		text_add(&w->last_good, text_string(&l->out), l->out.len);
	}
	if (w->shown)
		draw(w, result == RESULT_OK ? NULL : f->text);
}

/* Returns the signal that ends us, or 0: the screen is to be drawn anew. */
static int
hear_signal(struct watch *w)
{
	struct signals_event event;

	if (!signals_next(&w->signals, &event))
		return 0;
	switch (event.number) {
	case SIGTSTP:
	case SIGTTIN:
	case SIGTTOU:
	case SIGCONT: /* SIGSTOP gave us no time to leave */
		leave(w);
		if (event.number != SIGCONT)
			signals_stop(event.number);
		enter(w);
		return 0;
	case SIGWINCH:
	case SIGCHLD:
	case SIGURG:
		return 0;
	default:
		return event.number;
	}
}

/* Returns the signal that ends us, or 0: after the interval, or "q". */
static int
rest(struct watch *w)
{
	int64_t until = deadline_after_ms(w->list.mode->interval_ms);
	struct pollfd fds[2] = {
		{ w->shown && isatty(STDIN_FILENO) ? STDIN_FILENO : -1, POLLIN,
		    0 }
	};
	char key;

	while (w->status == -1 && deadline_now() < until) {
		int ready = deadline_poll(fds, 1, w->signals.fd, until);

		if (ready == -1)
			return hear_signal(w);
		if (ready == 0)
			continue;
		if (read(STDIN_FILENO, &key, 1) != 1)
			fds[0].fd = -1;
		else if (key == 'q' || key == 'Q')
			w->status = STATUS_OK;
	}
	return 0;
}

static int
watch(struct watch *w, struct operator *server)
{
	struct failure f = { .status = STATUS_INTERNAL };
	enum result result;
	int number = 0;

	while (number == 0 && w->status == -1) {
		measure(w);
		result = status_list_print(server, &w->list, NULL, &f);
		/* An error that will not go away, unlike an outage. */
		if (result == RESULT_FAILED && f.status != STATUS_UNAVAILABLE) {
			w->status = f.status;
			break;
		}
		if (result != RESULT_INTERRUPTED)
			show(w, result, &f);
		if (w->status == -1)
			number = rest(w);
	}
	leave(w);
	if (w->status != -1 && w->status == f.status)
		message_error(NULL, "%s", f.text);
	return number;
}

int
status_watch(const struct query *query, const struct status_mode *mode)
{
	struct watch w = { .list = { .query = query, .mode = mode },
		.status = -1 };
	struct operator server;
	int number;

	w.tty = isatty(STDOUT_FILENO) == 1 && !query->json && !mode->names_only;
	query_open(&server, query);
	/* Before the signals are blocked: they end the wait for a dead mount. */
	operator_find_aliases(&server, query->names, query->name_count);
	if (signals_take(&w.signals) == -1 ||
	    signals_watch_children(&w.signals) == -1 ||
	    signals_watch_stops(&w.signals) == -1) {
		message_error(NULL, "cannot set up signal handling: %m");
		operator_close(&server);
		return STATUS_OS;
	}
	operator_interrupt(&server, w.signals.fd);
	enter(&w);
	number = watch(&w, &server);
	operator_close(&server);
	text_free(&w.list.out);
	text_free(&w.last_good);
	if (number != 0)
		signals_die(number);
	return w.status;
}
