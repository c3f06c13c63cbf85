/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=base sanitized limit=60 */
#include "base/message.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <termios.h>
#include <unistd.h>

#include "cmocka/test.h"

#include "base/text/json.h"
#include "base/owner.h"
#include "base/syslog.h"
#include "base/text/utf8.h"
#include "base/time/deadline.h"

/* ------------------------------------------------------------------ */
/* Lines on stderr, which is a pipe meanwhile. */

static int saved_stderr;
static int pipe_fd[2];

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

TEST(a_line_names_netflock_and_the_lock)
{
	errno = ENOTTY;
	message_error("backup", "cannot connect to '%s'", "db1:6379");
	assert_int_equal(errno, ENOTTY);
	assert_string_equal(
	    printed(), "netflock: backup: cannot connect to 'db1:6379'\n");
	message_always(NULL, "unknown option '%s'", "-z");
	assert_string_equal(printed(), "netflock: unknown option '-z'\n");
}

TEST(quiet_and_verbose_decide_what_is_said)
{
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

TEST(names_and_texts_are_escaped_into_one_line)
{
	message_error("a\nb", "held by \x1b[2J%s", "\xe2\x80\xaexyz\\");
	assert_string_equal(printed(),
	    "netflock: a\\x0ab: held by \\x1b[2J\\xe2\\x80\\xaexyz\\\\\n");
}

TEST(a_very_long_line_is_cut_but_ends_with_a_newline)
{
	char text[10000];
	const char *line;

	memset(text, '\x1b', sizeof(text));
	text[sizeof(text) - 1] = '\0';
	message_error(text, "%s", text);
	line = printed();
	assert_true(strlen(line) <= 4096);
	assert_true(strlen(line) > 4000);
	assert_string_equal(line + strlen(line) - 5, "\\x1b\n");
	assert_ptr_equal(strchr(line, '\n'), line + strlen(line) - 1);
}

TEST(a_reader_that_went_away_raises_no_signal)
{
	signal(SIGPIPE, SIG_DFL); /* or we die here */
	close(pipe_fd[0]);
	pipe_fd[0] = -1;
	message_error("x", "nobody reads this");
}

TEST(a_closed_stderr_is_no_error)
{
	close(STDERR_FILENO);
	message_error("x", "nobody reads this");
	assert_string_equal(printed(), "");
}

/* ------------------------------------------------------------------ */
/* JSON, and the system log. */

TEST(a_message_can_be_an_object_on_one_line)
{
	const char *text;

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

TEST(an_object_that_would_be_too_long_has_a_shorter_text)
{
	char name[513], what[3000];
	struct owner owner;
	struct message_facts facts = { &owner, 1, 2, 3, 4 };
	const char *text;

	memset(name, 1, sizeof(name) - 1);
	memset(what, 2, sizeof(what) - 1);
	name[sizeof(name) - 1] = what[sizeof(what) - 1] = '\0';
	memset(&owner, 0, sizeof(owner));
	memset(owner.command, 3, sizeof(owner.command) - 1);
	message_form(true, false);
	message_error(name, "%s", what);
	text = printed();
	assert_int_in_range(strlen(text), 3200, 4096);
	assert_non_null(strstr(text, "\"fence\":null,\"text\":\"\\u0002"));
	assert_string_equal(text + strlen(text) - 9, "\\u0002\"}\n");
	/* Who it is goes only when no room is left for the text. */
	message_tell(MESSAGE_BUSY, "x", &facts, "%s", what);
	text = printed();
	assert_int_in_range(strlen(text), 1600, 4096);
	assert_non_null(strstr(text, "\\u0003\",\"reason\":null}"));
	message_tell(MESSAGE_BUSY, name, &facts, "%s", what);
	text = printed();
	assert_int_in_range(strlen(text), 3200, 4096);
	assert_non_null(strstr(text, "\"holder\":null"));
	message_form(false, false);
}

TEST(notes_and_quiet_hold_for_every_kind)
{
	message_say(MESSAGE_NOTE, "x", "not said");
	message_level(MESSAGE_QUIET);
	message_say(MESSAGE_BUSY, "x", "not said");
	assert_false(message_plain());
	message_level(MESSAGE_NORMAL);
	assert_true(message_plain());
	assert_string_equal(printed(), "");
}

TEST(nothing_is_drawn_where_there_is_no_terminal)
{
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

TEST(a_terminal_that_takes_half_a_line_is_not_waited_for)
{
	in_a_full_terminal(true, say_a_long_line);
}

static void
draw_at_once(void)
{
	int64_t began;

	began = deadline_now();
	if (!message_live("waiting"))
		_exit(1);
	if ((deadline_now() - began) / DEADLINE_MS >= 500)
		_exit(2);
}

TEST(to_draw_a_full_terminal_is_not_waited_for)
{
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

TEST(the_system_log_gets_priority_and_tag)
{
	char path[64], line[256] = "", want[64];
	int fd;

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

TEST(a_logger_that_takes_nothing_costs_a_second_once)
{
	int64_t began;
	char path[64];
	int fd;

	snprintf(path, sizeof(path), "/tmp/test_message.%d", (int)getpid());
	fd = logger(path);
	began = deadline_now();
	while (syslog_send(path, 4, "it"))
		;
	for (int i = 0; i < 20; i++)
		assert_false(syslog_send(path, 4, "it"));
	assert_int_in_range((deadline_now() - began) / DEADLINE_MS, 900, 9999);
	/* Read again: taken again. */
	while (recv(fd, path, 1, 0) > 0)
		;
	snprintf(path, sizeof(path), "/tmp/test_message.%d", (int)getpid());
	assert_true(syslog_send(path, 4, "it"));
	close(fd);
	unlink(path);
}

/* ------------------------------------------------------------------ */
/* Events. */

#define ROW(name, in_json, level, least, problem)                             \
	{                                                                     \
		.event = MESSAGE_##name, .word = (in_json), .grade = (level), \
		.from = MESSAGE_##least, .is_problem = (problem)              \
	}

static const struct event_row {
	enum message_event event;
	const char *word, *grade;
	enum message_level from;
	bool is_problem;
} event_rows[] = {
	ROW(WARNING, "other", "warning", NORMAL, true),
	ROW(HAZARD, "other", "warning", QUIET, true),
	ROW(NOTE, "other", "info", VERBOSE, false),
	ROW(ERROR, "other", "error", NORMAL, true),
	ROW(ALWAYS, "other", "error", QUIET, true),
	ROW(SHUTDOWN, "other", "notice", SERVICE, false),
	ROW(WAITING, "waiting", "notice", NORMAL, false),
	ROW(OUTAGE, "outage", "warning", NORMAL, false),
	ROW(RECOVERED, "recovered", "notice", NORMAL, false),
	ROW(BUSY, "busy", "notice", NORMAL, false),
	ROW(SKIPPED, "skipped", "notice", NORMAL, false),
	ROW(FAILED, "failed", "error", NORMAL, true),
	ROW(FALLBACK, "fallback", "warning", QUIET, true),
	ROW(UNLOCKED, "unlocked", "warning", QUIET, true),
	ROW(ACQUIRED, "acquired", "info", VERBOSE, false),
	ROW(STARTED, "started", "info", SERVICE, false),
	ROW(RESTORED, "restored", "warning", NORMAL, false),
	ROW(LOST, "lost", "error", NORMAL, true),
	ROW(RESET, "reset", "error", NORMAL, true),
	ROW(TIMED_OUT, "timed_out", "warning", NORMAL, true),
	ROW(OUTPUT, "output", "info", QUIET, false),
	ROW(ENDED, "ended", "info", SERVICE, false),
};

static void
check_event(const struct event_row *row, enum message_level level)
{
	char want[100];

	snprintf(want, sizeof(want), "\"level\":\"%s\",\"event\":\"%s\"",
	    row->grade, row->word);
	message_say(row->event, "x", "it");
	if ((strstr(printed(), want) != NULL) != (level >= row->from) ||
	    message_is_shown(row->event) != (level >= row->from) ||
	    message_is_problem(row->event) != row->is_problem)
		fail_msg("event %d at level %d", row->event, level);
}

TEST(each_event_has_its_word_its_grade_and_its_verbosity)
{
	assert_false(message_is_json());
	message_form(true, false);
	assert_true(message_is_json());
	assert_false(message_plain());
	for (enum message_level level = MESSAGE_QUIET; level <= MESSAGE_VERBOSE;
	     level++) {
		message_level(level);
		for (size_t i = 0; i < COUNT(event_rows);
		     i++)
			check_event(&event_rows[i], level);
		assert_int_equal(message_verbose(), level == MESSAGE_VERBOSE);
		assert_true(message_is_shown(MESSAGE_STOPPED));
		assert_true(message_is_shown(MESSAGE_LEFT_OVER));
		assert_false(message_is_problem(MESSAGE_STOPPED));
		assert_int_equal(message_is_problem(MESSAGE_LEFT_OVER),
		    level == MESSAGE_NORMAL || level == MESSAGE_SERVICE);
		assert_true(message_is_shown(MESSAGE_KEPT));
		assert_int_equal(message_is_problem(MESSAGE_KEPT),
		    message_is_problem(MESSAGE_LEFT_OVER));
	}
	message_form(false, false);
}

TEST(each_fact_is_in_its_own_field)
{
	const struct message_facts facts = {
		.waited_ms = 1, .held_ms = 2, .fence = 3, .status = 4
	};
	char want[200];

	message_form(true, false);
	message_tell(MESSAGE_ENDED, "x", &facts, "not shown");
	message_tell(MESSAGE_BUSY, "x", &facts, "it");
	message_form(false, false);
	snprintf(want, sizeof(want),
	    "\"pid\":%d,\"name\":\"x\",\"message\":\"it\",\"holder\":null,"
	    "\"waited_ms\":1,\"held_ms\":2,\"status\":4,\"fence\":3,\"text\":"
	    "\"it\"}\n",
	    (int)getpid());
	assert_string_equal(strstr(printed(), "\"pid\""), want);
}

TEST(a_line_has_the_name_of_the_program_and_the_error_of_the_caller)
{
	char name[514] = "";

	message_program("flock");
	errno = ENOENT;
	message_error("x", "%m");
	message_program("netflock");
	assert_string_equal(printed(), "flock: x: No such file or directory\n");
	memset(name, 'n', 513);
	message_error(name, "it");
	assert_string_equal(printed() + strlen("netflock: ") + 511, "n: it\n");
}

static bool
take_errors(void *arg, enum message_event event, const char *line)
{
	snprintf(arg, 64, "%s", line);
	errno = EIO;
	return event == MESSAGE_ERROR;
}

TEST(a_diverted_message_is_text_and_does_not_reach_stderr)
{
	char offered[64] = "";

	message_divert(take_errors, offered);
	message_form(true, false);
	errno = ENOTTY;
	message_error("x", "a\nb");
	assert_int_equal(errno, ENOTTY);
	message_form(false, false);
	message_note("x", "not shown");
	assert_string_equal(offered, "netflock: x: a\\x0ab");
	assert_string_equal(printed(), "");
	message_always("x", "declined");
	message_divert(NULL, NULL);
	message_error("x", "later");
	assert_string_equal(offered, "netflock: x: declined");
	assert_string_equal(
	    printed(), "netflock: x: declined\nnetflock: x: later\n");
}

/* How many of the LEN bytes of DATA fit into a line of the job "job". */
static size_t
fitting(char line[static MESSAGE_LINE], const char *data, size_t len)
{
	size_t used = message_format_output(line, "job", data, &len);

	assert_int_equal(used, strlen(line));
	assert_true(used < MESSAGE_LINE);
	return len;
}

TEST(output_follows_the_name_of_its_job_as_far_as_it_fits)
{
	const size_t room = MESSAGE_LINE - sizeof("job: ");
	char line[MESSAGE_LINE], data[2 * MESSAGE_LINE];
	size_t len = 2;

	assert_int_equal(
	    message_format_output(line, "a\n", "\x1b\\x", &len), 9);
	assert_string_equal(line, "a\\x0a: \x1b\\");
	memset(data, 'x', sizeof(data));
	assert_int_equal(fitting(line, data, room), room);
	assert_int_equal(fitting(line, data, room + 1), room);
	for (size_t before = 1; before <= 4; before++) {
		memset(data, 'x', sizeof(data));
		utf8_encode(data + room - before, 0x1f512);
		assert_int_equal(fitting(line, data, sizeof(data)),
		    before < 4 ? room - before : room);
	}
	memset(data, 0x80, sizeof(data));
	assert_int_equal(fitting(line, data, sizeof(data)), room);
}

TEST(output_as_json_reports_the_part_that_its_event_has)
{
	char line[MESSAGE_LINE], data[3 * 1001], text[sizeof(data)], event[16];
	const struct json_member members[] = {
		{ .key = "message",
		    .value = text,
		    .size = sizeof(text),
		    .type = JSON_STRING },
		{ .key = "event",
		    .value = event,
		    .size = sizeof(event),
		    .type = JSON_STRING },
		{ .key = NULL },
	};
	size_t len;

	for (size_t i = 0; i < sizeof(data); i += 3)
		memcpy(data + i, "\xe2\x82\xac", 3);
	message_form(true, false);
	assert_int_equal(fitting(line, data, 30), 30);
	len = fitting(line, data, sizeof(data));
	message_form(false, false);
	assert_true(json_read_object(line, members));
	assert_string_equal(event, "output");
	assert_int_in_range(len, 900, 2000);
	assert_int_equal(strlen(text), len);
	assert_memory_equal(text, data, len);
}

/* ------------------------------------------------------------------ */
/* A stderr that is full. */

TEST(many_lines_that_nobody_takes_cost_one_second_together)
{
	char junk[4096] = { 0 };
	int64_t began;

	assert_false(message_blocked());
	assert_int_equal(fcntl(STDERR_FILENO, F_SETFL, O_NONBLOCK), 0);
	while (write(STDERR_FILENO, junk, sizeof(junk)) > 0)
		;
	assert_int_equal(fcntl(STDERR_FILENO, F_SETFL, 0), 0);
	assert_true(message_blocked());
	message_form(false, true);
	assert_false(message_blocked());
	message_form(false, false);
	began = deadline_now();
	for (int i = 0; i < 40; i++)
		message_error("x", "nobody reads this");
	assert_int_in_range((deadline_now() - began) / DEADLINE_MS, 900, 30000);
	while (read(pipe_fd[0], junk, sizeof(junk)) > 0)
		;
	message_error("x", "but this");
	assert_string_equal(printed(), "netflock: x: but this\n");
}

static void
assert_succeeds(pid_t child)
{
	int wstatus = -1;

	assert_int_equal(waitpid(child, &wstatus, 0), child);
	assert_int_equal(wstatus, 0);
}

TEST(a_file_at_its_size_limit_raises_no_signal_and_blocks_none)
{
	FILE *file = tmpfile();
	pid_t child = fork();

	if (child == 0) {
		sigset_t mask;

		sigemptyset(&mask);
		sigprocmask(SIG_SETMASK, &mask, NULL);
		signal(SIGXFSZ, SIG_DFL);
		setrlimit(RLIMIT_FSIZE, &(struct rlimit){ 0, 0 });
		dup2(fileno(file), STDERR_FILENO);
		message_always("x", "no room");
		sigprocmask(SIG_SETMASK, NULL, &mask);
		_exit(sigismember(&mask, SIGXFSZ));
	}
	fclose(file);
	assert_succeeds(child);
}

TEST(the_journal_is_known_by_its_device_and_its_inode)
{
	struct stat st;
	char stream[64];

	assert_int_equal(fstat(STDERR_FILENO, &st), 0);
	snprintf(stream, sizeof(stream), "%ju:%ju", (uintmax_t)st.st_dev,
	    (uintmax_t)st.st_ino);
	assert_true(syslog_is_journal(STDERR_FILENO, stream));
	assert_false(syslog_is_journal(saved_stderr, stream));
	assert_false(syslog_is_journal(-1, stream));
	assert_false(syslog_is_journal(STDERR_FILENO, NULL));
}

/* ------------------------------------------------------------------ */
/* The live line. */

#define ERASE "\r\x1b[K"

/* Make stderr a raw terminal.  Returns its other end. */
static int
take_terminal(unsigned short columns)
{
	int master = posix_openpt(O_RDWR | O_NOCTTY), fd;
	struct termios mode;

	assert_true(grantpt(master) == 0 && unlockpt(master) == 0);
	fd = open(ptsname(master), O_RDWR | O_NOCTTY);
	assert_int_equal(tcgetattr(fd, &mode), 0);
	cfmakeraw(&mode);
	mode.c_lflag |= TOSTOP;
	assert_int_equal(tcsetattr(fd, TCSANOW, &mode), 0);
	assert_int_equal(
	    ioctl(fd, TIOCSWINSZ, &(struct winsize){ .ws_col = columns }), 0);
	dup2(fd, STDERR_FILENO);
	close(fd);
	return master;
}

/* All that the terminal has received since the last call. */
static const char *
drawn(int master)
{
	static char text[256];
	size_t len = 0;

	assert_int_equal(write(STDERR_FILENO, "", 1), 1);
	do
		assert_true(
		    len < sizeof(text) && read(master, text + len, 1) == 1);
	while (text[len++] != '\0');
	return text;
}

TEST(a_live_line_is_cut_before_the_last_column_and_erased_once)
{
	int master = take_terminal(20);

	assert_true(message_live("\tabcdefghij"));
	assert_string_equal(drawn(master), ERASE "netflock: \\x09abcde");
	message_error(NULL, "one");
	message_error(NULL, "two");
	assert_string_equal(
	    drawn(master), ERASE "netflock: one\nnetflock: two\n");
	message_level(MESSAGE_QUIET);
	assert_false(message_live("quiet"));
	message_erase_live();
	assert_string_equal(drawn(master), "");
	close(master);
}

TEST(a_terminal_without_a_width_has_80_columns)
{
	char text[100] = "";

	memset(text, 'x', sizeof(text) - 1);
	for (unsigned short columns = 0; columns <= 2; columns++) {
		int master = take_terminal(columns);

		assert_true(message_live(text));
		assert_int_equal(strlen(drawn(master)) - strlen(ERASE),
		    columns < 2 ? 79 : 1);
		message_erase_live();
		assert_string_equal(drawn(master), ERASE);
		close(master);
	}
}

/* Draw a line, then go on in the background.  Returns an exit status. */
static int
draw_and_leave_the_foreground(void)
{
	int wstatus;
	pid_t child;

	if (setsid() == -1 || ioctl(STDERR_FILENO, TIOCSCTTY, 0) == -1 ||
	    !message_in_foreground() || !message_live("front"))
		return 1;
	child = fork();
	if (child == 0) {
		bool returned;

		setpgid(0, 0);
		returned = message_live("back");
		message_error(NULL, "it");
		_exit(!returned || message_in_foreground());
	}
	waitpid(child, &wstatus, WUNTRACED);
	if (WIFSTOPPED(wstatus))
		kill(child, SIGKILL);
	return wstatus != 0;
}

TEST(the_background_neither_draws_nor_erases_but_can_speak)
{
	int master = take_terminal(80);
	pid_t child = fork();

	if (child == 0)
		_exit(draw_and_leave_the_foreground());
	assert_succeeds(child);
	assert_string_equal(
	    drawn(master), ERASE "netflock: frontnetflock: it\n");
	close(master);
}

static void
drain_stderr(int number)
{
	char junk[4096];
	int saved = errno;

	(void)number;
	while (read(pipe_fd[0], junk, sizeof(junk)) > 0)
		;
	errno = saved;
}

TEST(a_signal_does_not_cost_the_line_that_waits_for_its_reader)
{
	const struct sigaction action = { .sa_handler = drain_stderr };
	const struct itimerval soon = { .it_value.tv_usec = 20000 };
	struct sigaction before;
	char junk[4096] = { 0 };

	message_error("x", "a line that is taken restores the patience");
	assert_int_equal(fcntl(STDERR_FILENO, F_SETFL, O_NONBLOCK), 0);
	/* gVisor takes a short write where a long one does not fit. */
	for (size_t size = sizeof(junk); size > 0; size /= 2)
		while (write(STDERR_FILENO, junk, size) > 0)
			;
	assert_int_equal(sigaction(SIGALRM, &action, &before), 0);
	assert_int_equal(setitimer(ITIMER_REAL, &soon, NULL), 0);
	message_error("x", "late");
	assert_string_equal(printed(), "netflock: x: late\n");
	assert_int_equal(sigaction(SIGALRM, &before, NULL), 0);
}

RUN_TESTS(.before_each = take_stderr, .after_each = give_stderr_back)
