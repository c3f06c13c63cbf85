/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=base sanitized limit=60 */
#include "base/message.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/owner.h"
#include "base/syslog.h"

/* ------------------------------------------------------------------ */
/* Lines on stderr, which is a pipe meanwhile. */

static int saved_stderr;
static int pipe_fd[2];

/* What cmocka has for it is called something else in each edition. */
static void
is_between(long long value, long long least, long long most)
{
	if (value < least || value > most)
		fail_msg("%lld is not from %lld to %lld", value, least, most);
}

static int
take_stderr(void **state)
{
	(void)state;
	saved_stderr = dup(STDERR_FILENO);
	if (pipe(pipe_fd) == -1 || saved_stderr == -1)
		return -1;
	if (fcntl(pipe_fd[0], F_SETFL, O_NONBLOCK) == -1)
		return -1;
	dup2(pipe_fd[1], STDERR_FILENO);
	close(pipe_fd[1]);
	message_level(MESSAGE_NORMAL);
	return 0;
}

static int
give_stderr_back(void **state)
{
	(void)state;
	dup2(saved_stderr, STDERR_FILENO);
	close(saved_stderr);
	if (pipe_fd[0] != -1)
		close(pipe_fd[0]);
	return 0;
}

/* All that was printed since the last call. */
static const char *
printed(void)
{
	static char text[16384];
	ssize_t n = read(pipe_fd[0], text, sizeof(text) - 1);

	text[n > 0 ? n : 0] = '\0';
	return text;
}

static void
a_line_names_netflock_and_the_lock(void **state)
{
	(void)state;
	message_error("backup", "cannot connect to '%s'", "db1:6379");
	assert_string_equal(
	    printed(), "netflock: backup: cannot connect to 'db1:6379'\n");
	message_always(NULL, "unknown option '%s'", "-z");
	assert_string_equal(printed(), "netflock: unknown option '-z'\n");
}

static void
quiet_and_verbose_decide_what_is_said(void **state)
{
	(void)state;
	assert_false(message_verbose());
	message_note("x", "note");
	assert_string_equal(printed(), "");
	message_level(MESSAGE_VERBOSE);
	assert_true(message_verbose());
	message_note("x", "note");
	message_error("x", "error");
	assert_string_equal(
	    printed(), "netflock: x: note\nnetflock: x: error\n");
	message_level(MESSAGE_QUIET);
	assert_false(message_verbose());
	message_note("x", "note");
	message_error("x", "error");
	message_always("x", "always");
	assert_string_equal(printed(), "netflock: x: always\n");
}

static void
names_and_texts_are_escaped_into_one_line(void **state)
{
	(void)state;
	message_error("a\nb", "held by \x1b[2J%s", "\xe2\x80\xaexyz\\");
	assert_string_equal(printed(),
	    "netflock: a\\x0ab: held by \\x1b[2J\\xe2\\x80\\xaexyz\\\\\n");
}

static void
a_very_long_line_is_cut_but_ends_with_a_newline(void **state)
{
	char text[10000];
	const char *line;

	(void)state;
	memset(text, '\x1b', sizeof(text));
	text[sizeof(text) - 1] = '\0';
	message_error(text, "%s", text);
	line = printed();
	assert_true(strlen(line) <= 4096);
	assert_true(strlen(line) > 4000);
	assert_string_equal(line + strlen(line) - 5, "\\x1b\n");
	assert_ptr_equal(strchr(line, '\n'), line + strlen(line) - 1);
}

static void
errno_survives_a_message(void **state)
{
	(void)state;
	errno = ENOTTY;
	message_error(NULL, "x");
	assert_int_equal(errno, ENOTTY);
	assert_string_equal(printed(), "netflock: x\n");
}

static void
a_full_pipe_costs_a_second_and_the_line(void **state)
{
	struct timespec before, after;
	char junk[4096] = { 0 };
	int64_t ms;

	(void)state;
	assert_int_equal(fcntl(STDERR_FILENO, F_SETFL, O_NONBLOCK), 0);
	while (write(STDERR_FILENO, junk, sizeof(junk)) > 0)
		;
	assert_int_equal(fcntl(STDERR_FILENO, F_SETFL, 0), 0);
	clock_gettime(CLOCK_MONOTONIC, &before);
	message_error("x", "nobody reads this");
	clock_gettime(CLOCK_MONOTONIC, &after);
	ms = (int64_t)(after.tv_sec - before.tv_sec) * 1000 +
	     (after.tv_nsec - before.tv_nsec) / 1000000;
	assert_true(ms >= 900);
	assert_true(ms < 30000);
	while (read(pipe_fd[0], junk, sizeof(junk)) > 0)
		;
	message_error("x", "but this");
	assert_string_equal(printed(), "netflock: x: but this\n");
}

static void
a_reader_that_went_away_raises_no_signal(void **state)
{
	(void)state;
	signal(SIGPIPE, SIG_DFL); /* or we die here */
	close(pipe_fd[0]);
	pipe_fd[0] = -1;
	message_error("x", "nobody reads this");
}

static void
a_closed_stderr_is_no_error(void **state)
{
	(void)state;
	close(STDERR_FILENO);
	message_error("x", "nobody reads this");
	assert_string_equal(printed(), "");
}

/* ------------------------------------------------------------------ */
/* JSON, and the system log. */

static void
a_message_can_be_an_object_on_one_line(void **state)
{
	const char *text;

	(void)state;
	message_form(true, false);
	message_say(MESSAGE_WARNING, "a\"b", "one\ntwo %d", 3);
	message_error(NULL, "it");
	message_form(false, false);
	text = printed();
	assert_true(strncmp(text, "{\"time\":\"2", 10) == 0);
	assert_non_null(strstr(
	    text, "\"level\":\"warning\",\"event\":\"other\",\"pid\":"));
	assert_non_null(strstr(text,
	    ",\"name\":\"a\\\"b\",\"message\":\"one\\u000atwo 3\","
	    "\"holder\":null,\"waited_ms\":null,\"held_ms\":null,"
	    "\"status\":null,\"fence\":null,"
	    "\"text\":\"one\\u000atwo 3\"}\n{"));
	assert_non_null(strstr(text, "\"level\":\"error\""));
	assert_non_null(strstr(text, ",\"name\":null,\"message\":\"it\","));
}

static void
an_object_that_would_be_too_long_has_a_shorter_text(void **state)
{
	char name[513], what[3000];
	struct owner owner;
	struct message_facts facts = { &owner, 1, 2, 3, 4 };
	const char *text;

	(void)state;
	memset(name, 1, sizeof(name) - 1);
	memset(what, 2, sizeof(what) - 1);
	name[sizeof(name) - 1] = what[sizeof(what) - 1] = '\0';
	memset(&owner, 0, sizeof(owner));
	memset(owner.command, 3, sizeof(owner.command) - 1);
	message_form(true, false);
	message_error(name, "%s", what);
	text = printed();
	is_between((long long)strlen(text), 3200, 4096);
	assert_non_null(strstr(text, "\"fence\":null,\"text\":\"\\u0002"));
	assert_string_equal(text + strlen(text) - 9, "\\u0002\"}\n");
	/* Who it is goes only when no room is left for the text. */
	message_tell(MESSAGE_BUSY, "x", &facts, "%s", what);
	text = printed();
	is_between((long long)strlen(text), 1600, 4096);
	assert_non_null(strstr(text, "\\u0003\",\"reason\":null}"));
	message_tell(MESSAGE_BUSY, name, &facts, "%s", what);
	text = printed();
	is_between((long long)strlen(text), 3200, 4096);
	assert_non_null(strstr(text, "\"holder\":null"));
	message_form(false, false);
}

static void
notes_and_quiet_hold_for_every_kind(void **state)
{
	(void)state;
	message_say(MESSAGE_NOTE, "x", "not said");
	message_level(MESSAGE_QUIET);
	message_say(MESSAGE_BUSY, "x", "not said");
	assert_false(message_plain());
	message_level(MESSAGE_NORMAL);
	assert_true(message_plain());
	assert_string_equal(printed(), "");
}

static void
nothing_is_drawn_where_there_is_no_terminal(void **state)
{
	(void)state;
	assert_false(message_live("waiting"));
	message_erase_live();
	assert_string_equal(printed(), "");
}

/* A terminal of which nobody reads, as full as can be.  Returns its end. */
static int
open_full_terminal(int *master)
{
	const char junk[64] = { 0 };
	struct pollfd room = { .events = POLLOUT };
	int fd;

	*master = posix_openpt(O_RDWR | O_NOCTTY | O_CLOEXEC);
	assert_true(*master != -1 && grantpt(*master) == 0 &&
		    unlockpt(*master) == 0);
	fd = open(ptsname(*master), O_RDWR | O_NOCTTY | O_CLOEXEC);
	assert_int_equal(fcntl(fd, F_SETFL, O_NONBLOCK), 0);
	room.fd = fd;
	do	/* the kernel moves on what it has, and has room again */
		while (write(fd, junk, sizeof(junk)) > 0)
			;
	while (poll(&room, 1, 50) != 0);
	assert_int_equal(fcntl(fd, F_SETFL, 0), 0);
	return fd;
}

/*
 * Call SPEAK in a process whose stderr is such a terminal, or one that takes
 * just a little more.
 */
static void
in_a_full_terminal(bool little, void (*speak)(void))
{
	int master, wstatus = -1, fd = open_full_terminal(&master);
	struct pollfd room = { .fd = fd, .events = POLLOUT };
	char junk[64];
	pid_t pid;

	while (little && poll(&room, 1, 50) == 0)
		assert_true(read(master, junk, sizeof(junk)) > 0);
	pid = fork();
	if (pid == 0) {
		alarm(20);
		setsid();
		ioctl(fd, TIOCSCTTY, 0);
		dup2(fd, STDERR_FILENO);
		speak();
		_exit(0);
	}
	assert_int_equal(waitpid(pid, &wstatus, 0), pid);
	close(fd);
	close(master);
	assert_int_equal(wstatus, 0);
}

static void
say_a_long_line(void)
{
	char text[3000];

	memset(text, 'x', sizeof(text));
	text[sizeof(text) - 1] = '\0';
	message_error(NULL, "%s", text);
}

static void
a_terminal_that_takes_half_a_line_is_not_waited_for(void **state)
{
	(void)state;
	in_a_full_terminal(true, say_a_long_line);
}

static void
draw_at_once(void)
{
	struct timespec begin, end;

	clock_gettime(CLOCK_MONOTONIC, &begin);
	if (!message_live("waiting"))
		_exit(1);
	clock_gettime(CLOCK_MONOTONIC, &end);
	if ((end.tv_sec - begin.tv_sec) * 1000 +
		(end.tv_nsec - begin.tv_nsec) / 1000000 >= 500)
		_exit(2);
}

static void
to_draw_a_full_terminal_is_not_waited_for(void **state)
{
	(void)state;
	in_a_full_terminal(false, draw_at_once);
}

static int
logger(const char *path)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK, 0);

	unlink(path);
	snprintf(address.sun_path, sizeof(address.sun_path), "%s", path);
	assert_int_equal(
	    bind(fd, (struct sockaddr *)&address, sizeof(address)), 0);
	return fd;
}

static void
the_system_log_gets_priority_and_tag(void **state)
{
	char path[64], line[256] = "", want[64];
	int fd;

	(void)state;
	snprintf(path, sizeof(path), "/tmp/test_message.%d", (int)getpid());
	assert_false(syslog_send(path, 3, "nobody"));
	fd = logger(path);
	assert_true(syslog_send(path, 4, "netflock: x: it"));
	assert_true(recv(fd, line, sizeof(line) - 1, 0) > 0);
	assert_true(strncmp(line, "<12>", 4) == 0);
	snprintf(want, sizeof(want), " netflock[%d]: x: it", (int)getpid());
	assert_string_equal(strstr(line, " netflock["), want);
	close(fd);
	unlink(path);
}

static void
a_logger_that_takes_nothing_costs_a_second_once(void **state)
{
	struct timespec begin, end;
	char path[64];
	int fd;

	(void)state;
	snprintf(path, sizeof(path), "/tmp/test_message.%d", (int)getpid());
	fd = logger(path);
	clock_gettime(CLOCK_MONOTONIC, &begin);
	while (syslog_send(path, 4, "it"))
		;
	for (int i = 0; i < 20; i++)
		assert_false(syslog_send(path, 4, "it"));
	clock_gettime(CLOCK_MONOTONIC, &end);
	is_between(end.tv_sec - begin.tv_sec, 0, 9);
	/* Read again: taken again. */
	while (recv(fd, path, 1, 0) > 0)
		;
	snprintf(path, sizeof(path), "/tmp/test_message.%d", (int)getpid());
	assert_true(syslog_send(path, 4, "it"));
	close(fd);
	unlink(path);
}

#define with_stderr(test) \
	cmocka_unit_test_setup_teardown(test, take_stderr, give_stderr_back)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		with_stderr(a_line_names_netflock_and_the_lock),
		with_stderr(quiet_and_verbose_decide_what_is_said),
		with_stderr(names_and_texts_are_escaped_into_one_line),
		with_stderr(a_very_long_line_is_cut_but_ends_with_a_newline),
		with_stderr(errno_survives_a_message),
		with_stderr(a_full_pipe_costs_a_second_and_the_line),
		with_stderr(a_reader_that_went_away_raises_no_signal),
		with_stderr(a_closed_stderr_is_no_error),
		with_stderr(a_message_can_be_an_object_on_one_line),
		with_stderr(
		    an_object_that_would_be_too_long_has_a_shorter_text),
		with_stderr(notes_and_quiet_hold_for_every_kind),
		with_stderr(nothing_is_drawn_where_there_is_no_terminal),
		cmocka_unit_test(
		    a_terminal_that_takes_half_a_line_is_not_waited_for),
		cmocka_unit_test(to_draw_a_full_terminal_is_not_waited_for),
		cmocka_unit_test(the_system_log_gets_priority_and_tag),
		cmocka_unit_test(
		    a_logger_that_takes_nothing_costs_a_second_once),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
