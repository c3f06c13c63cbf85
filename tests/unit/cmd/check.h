/* SPDX-License-Identifier: MIT */
/*
 * Runs a table of calls, from their arguments to their output.  Each call has a
 * child process, and a backend in memory whose clock stands still.
 */
#ifndef CHECK_H
#define CHECK_H

#include <fcntl.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <termios.h>

#include "cmocka/test.h"

#include "call.h"
#include "cells.h"
#include "forms.h"
#include "options/form.h"
#include "options/options.h"

#define WORDS_MAX 16
#define HANG_SECONDS 30

const struct lock_backend *const lock_backends[] = { &backend_native,
	&backend_library, NULL };

struct streams {
	int out, err;	      /* files */
	int master, terminal; /* or -1 */
};

struct outcome {
	int status;
	struct text out, err, requests;
};

/* With SQUEEZES, a blank in PATTERN matches several.  See also call.h. */
static inline bool
matches(const char *pattern, const char *text, bool squeezes)
{
	for (; *pattern != '\0'; pattern++, text++) {
		if (*pattern == *ANY || *pattern == *LINES)
			break;
		if (*text != (*pattern == '`' ? '"' : *pattern))
			return false;
		if (squeezes && *text == ' ')
			text += strspn(text, " ") - 1;
	}
	if (*pattern == '\0')
		return *text == '\0';
	for (; !matches(pattern + 1, text, squeezes); text++) {
		if (*text == '\0' || (*text == '\n' && *pattern == *ANY))
			return false;
	}
	return true;
}

static inline void
open_terminal(const struct call *c, struct streams *s)
{
	const struct winsize size = { .ws_row = c->rows > 0 ? c->rows : 50,
		.ws_col = c->columns > 0 ? c->columns : 200 };
	const struct winsize no_size = { 0 };
	struct termios modes;

	s->master = posix_openpt(O_RDWR | O_NOCTTY);
	assert_int_not_equal(s->master, -1);
	assert_int_equal(unlockpt(s->master), 0);
	s->terminal = open(ptsname(s->master), O_RDWR | O_NOCTTY);
	assert_int_equal(tcgetattr(s->terminal, &modes), 0);
	modes.c_oflag &= ~(tcflag_t)OPOST;
	if (c->input != NULL)
		modes.c_lflag &= ~(tcflag_t)ECHO;
	assert_int_equal(tcsetattr(s->terminal, TCSANOW, &modes), 0);
	assert_int_equal(
	    ioctl(s->terminal, TIOCSWINSZ, c->has_no_size ? &no_size : &size),
	    0);
	if (c->input != NULL)
		dprintf(s->master, "%s", c->input);
}

static inline void
redirect(const struct call *c, const struct streams *s)
{
	int ends[2];

	dup2(s->out, STDOUT_FILENO);
	dup2(s->err, STDERR_FILENO);
	if (c->to == CALL_FULL) {
		if (freopen("/dev/full", "w", stdout) == nullptr)
			abort();
	} else if (c->to == CALL_NO_READER && pipe(ends) == 0) {
		dup2(ends[1], STDOUT_FILENO);
		close(ends[0]);
	} else if (s->terminal != -1) {
		setsid();
		ioctl(s->terminal, TIOCSCTTY, 0);
		for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++)
			dup2(s->terminal, fd);
	}
}

/* Returns the exit status, as main() would. */
static inline int
run_child(const struct call *c, const struct streams *s)
{
	char line[256], *argv[WORDS_MAX] = { NULL }, *rest = line;
	struct options_call call = { .forms = forms,
		.form = options_form_of_program(forms, "netflock"),
		.argv = argv };
	struct options *o;
	int status;

	redirect(c, s);
	signal(SIGPIPE, SIG_DFL);
	signal(SIGTERM, SIG_DFL);
	alarm(HANG_SECONDS);
	clearenv();
	setenv("NETFLOCK_CONFIG", "/dev/null", 1);
	setenv("NETFLOCK_URL", "unix:///nonexistent/socket", 1);
	setenv("TERM", c->to == CALL_TERMINAL ? "dumb" : "xterm", 1);
	if (c->variable != nullptr)
		putenv((char *)c->variable);
	snprintf(line, sizeof(line), "netflock %s", c->words);
	while (rest != NULL && call.argc < WORDS_MAX - 1)
		argv[call.argc++] = strsep(&rest, " ");
	status = options_parse(&o, &call);
	if (status == STATUS_OK)
		status = options_form(o)->main(o);
	fflush(stdout);
	return status;
}

static inline bool
read_more(int fd, struct text *text)
{
	char buffer[16384];
	ssize_t n = read(fd, buffer, sizeof(buffer));

	if (n > 0)
		text_add(text, buffer, (size_t)n);
	return n > 0;
}

static inline void
read_and_close(int file, struct text *text)
{
	lseek(file, 0, SEEK_SET);
	while (read_more(file, text))
		continue;
	close(file);
}

/* When the child has closed ALIVE, a NUL marks the end of its output. */
static inline void
read_terminal(const struct streams *s, int alive, struct text *out)
{
	struct pollfd fds[] = { { .fd = s->master, .events = POLLIN },
		{ .fd = alive, .events = POLLIN } };

	while (out->len == 0 || out->data[out->len - 1] != '\0') {
		assert_true(poll(fds, 2, -1) > 0);
		if (fds[0].revents != 0) {
			assert_true(read_more(s->master, out));
		} else {
			assert_int_equal(write(s->terminal, "", 1), 1);
			fds[1].fd = -1;
		}
	}
}

/* Every subcommand must leave the terminal in the modes that it found. */
static inline void
close_terminal(const struct call *c, const struct streams *s)
{
	tcflag_t wanted = c->input != NULL ? ICANON : ICANON | ECHO;
	struct termios modes;

	assert_int_equal(tcgetattr(s->terminal, &modes), 0);
	if ((modes.c_lflag & (ICANON | ECHO)) != wanted)
		fail_msg("%s: the terminal was not restored", c->name);
	close(s->terminal);
	close(s->master);
}

static inline void
fill_backend(const struct call *c, int keyboard)
{
	backend_reset();
	memcpy(backend.locks, c->locks, sizeof(c->locks));
	memcpy(backend.crontabs, c->crontabs, sizeof(c->crontabs));
	memcpy(backend.histories, c->histories, sizeof(c->histories));
	memcpy(backend.skipped, c->skipped, sizeof(c->skipped));
	memcpy(backend.events, c->events, sizeof(c->events));
	backend.copies = c->copies;
	backend.keyboard = keyboard;
}

static inline struct outcome
run(const struct call *c)
{
	struct streams s = { .out = memfd_create("out", 0),
		.err = memfd_create("err", 0),
		.master = -1,
		.terminal = -1 };
	struct outcome got = { 0 };
	int alive[2], status;
	pid_t child;

	if (c->to == CALL_TERMINAL || c->to == CALL_COLOUR)
		open_terminal(c, &s);
	fill_backend(c, s.master);
	assert_int_equal(pipe(alive), 0);
	fflush(NULL);
	child = fork();
	if (child == 0)
		_exit(run_child(c, &s));
	close(alive[1]);
	if (s.terminal != -1) {
		read_terminal(&s, alive[0], &got.out);
		close_terminal(c, &s);
	}
	close(alive[0]);
	assert_int_equal(waitpid(child, &status, 0), child);
	got.status =
	    WIFEXITED(status) ? WEXITSTATUS(status) : -WTERMSIG(status);
	read_and_close(s.out, &got.out);
	read_and_close(s.err, &got.err);
	text_put(&got.requests, backend_requests());
	if (c->cells != nullptr)
		cells_pick(&got.out, c->cells);
	return got;
}

static inline void
outcome_free(struct outcome *got)
{
	text_free(&got->out);
	text_free(&got->err);
	text_free(&got->requests);
}

static inline bool
is_expected(const struct call *c, const struct outcome *got)
{
	const char *out = c->table != NULL ? c->table : c->out;

	return got->status == c->status &&
	       matches(out != NULL ? out : "", text_string(&got->out),
		   c->table != NULL) &&
	       matches(c->err != NULL ? c->err : "", text_string(&got->err),
		   false) &&
	       matches(c->requests != NULL ? c->requests : LINES,
		   text_string(&got->requests), false);
}

static inline void
check(const struct call *calls)
{
	int failures = 0;

	for (const struct call *c = calls; c->name != NULL; c++) {
		struct outcome got = run(c);

		if (!is_expected(c, &got)) {
			fprintf(stderr,
			    "not ok: %s\n$ netflock %s\nstatus: %d\n"
			    "stdout:\n%.2000s\nstderr:\n%s\nrequests:\n%."
			    "999s\n",
			    c->name, c->words, got.status,
			    text_string(&got.out), text_string(&got.err),
			    text_string(&got.requests));
			failures++;
		}
		outcome_free(&got);
	}
	assert_int_equal(failures, 0);
}

#endif
