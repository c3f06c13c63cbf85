/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=base sanitized limit=60 */
#include "base/owner.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cmocka/test.h"

#include "base/text/json.h"
#include "base/text/text.h"

static void
command_of(struct owner *o, const char *a, const char *b)
{
	const char *words[] = { a, b, NULL };

	memset(o, '#', sizeof(*o));
	owner_self(o, "ops", (char *const *)words, NULL);
}

TEST(root_is_root_whatever_logname_says)
{
	char word[] = "true", *argv[] = { word, NULL };
	struct owner o;
	char want[32];

	owner_self(&o, "ops", argv, NULL);
	assert_string_equal(o.user, getuid() == 0 ? "root" : "ops");
	owner_self(&o, NULL, argv, NULL);
	snprintf(want, sizeof(want), "uid%lu", (unsigned long)getuid());
	assert_string_equal(o.user, getuid() == 0 ? "root" : want);
	owner_self(&o, "", argv, NULL);
	assert_string_equal(o.user, getuid() == 0 ? "root" : want);
}

TEST(host_and_pid_are_ours)
{
	struct owner o;
	char host[256], pid[32];

	command_of(&o, "true", NULL);
	assert_int_equal(gethostname(host, sizeof(host)), 0);
	assert_string_equal(o.host, host);
	snprintf(pid, sizeof(pid), "%ld", (long)getpid());
	assert_string_equal(o.pid, pid);
}

TEST(the_command_has_only_the_names_of_programs)
{
	struct owner o;

	command_of(&o, "pg_dump", "-Fc app");
	assert_string_equal(o.command, "pg_dump");
	command_of(&o, "python3", "--version");
	assert_string_equal(o.command, "python3");
	command_of(&o, "A=secret", "x");
	assert_string_equal(o.command, "a command");
	owner_self(&o, "ops", NULL, NULL);
	assert_string_equal(o.command, "");
}

TEST(a_long_command_is_cut_with_three_dots)
{
	char word[2000];
	struct owner o;

	memset(word, 'x', sizeof(word));
	word[255] = '\0';
	command_of(&o, word, NULL);
	assert_string_equal(o.command, word);
	/* One more byte, very much more. */
	word[255] = 'x';
	word[256] = '\0';
	command_of(&o, word, NULL);
	assert_string_equal(o.command + 252, "...");
	word[256] = 'x';
	word[1999] = '\0';
	command_of(&o, word, word);
	assert_int_equal(strlen(o.command), 255);
	assert_string_equal(o.command + 251, "x...");
}

TEST(no_character_is_cut_in_two)
{
	char word[400];
	struct owner o;
	size_t i, lead;

	for (lead = 0; lead < 4; lead++) {
		memset(word, 'x', lead);
		for (i = 0; i < 90; i++)
			memcpy(word + lead + 4 * i, "\xf0\x9f\x94\x92", 4);
		word[lead + 4 * i] = '\0';
		command_of(&o, word, NULL);
		assert_true(strlen(o.command) <= 255);
		assert_true(strlen(o.command) > 250);
		assert_int_equal((strlen(o.command) - lead - 3) % 4, 0);
		assert_string_equal(
		    o.command + strlen(o.command) - 4, "\x92...");
	}
}

TEST(bytes_that_are_no_text_are_kept_or_cut_safely)
{
	char word[600];
	struct owner o;

	memset(word, '\x80', sizeof(word));
	word[599] = '\0';
	command_of(&o, word, NULL);
	assert_true(strlen(o.command) <= 255);
}

TEST(the_reason_may_be_missing)
{
	char word[] = "true", *argv[] = { word, NULL };
	struct owner o;

	owner_self(&o, "ops", argv, NULL);
	assert_string_equal(o.reason, "");
	owner_self(&o, "ops", argv, "release 4.2");
	assert_string_equal(o.reason, "release 4.2");
}

TEST(an_owner_reads_user_at_host_pid)
{
	struct owner o = { .user = "ops", .host = "db3", .pid = "4711" };
	char text[256];

	assert_string_equal(
	    owner_format(text, sizeof(text), &o), "ops@db3 pid 4711");
	assert_string_equal(owner_format(text, 8, &o), "ops@db3");
}

TEST(a_user_without_a_login_name_has_his_number)
{
	struct owner o;
	char login[65] = "";

	owner_user(&o, 0, "ops");
	assert_string_equal(o.user, "root");
	owner_user(&o, 1, "ops");
	assert_string_equal(o.user, "ops");
	owner_user(&o, 1000, "");
	assert_string_equal(o.user, "uid1000");
	owner_user(&o, 4000000000, NULL);
	assert_string_equal(o.user, "uid4000000000");
	memset(login, 'x', 64);
	owner_user(&o, 1, login);
	assert_string_equal(o.user + 59, "x...");
}

/* A shell with these arguments after its script, until INPUT is closed. */
static pid_t
start_shell(const char *first, const char *second, int *input)
{
	int in[2], out[2];
	char ready;
	pid_t pid;

	assert_int_equal(pipe(in), 0);
	assert_int_equal(pipe(out), 0);
	pid = fork();
	if (pid == 0) {
		dup2(in[0], STDIN_FILENO);
		dup2(out[1], STDOUT_FILENO);
		close(in[1]);
		execl("/bin/sh", "sh", "-c", "echo; cat; /bin/true", first,
		    second, "", NULL);
		_exit(127);
	}
	close(in[0]);
	close(out[1]);
	assert_int_equal(read(out[0], &ready, 1), 1);
	close(out[0]);
	*input = in[1];
	return pid;
}

TEST(a_script_is_named_by_its_pid_and_its_programs)
{
	struct owner o = { .user = "ops" };
	char want[16];
	int input;
	pid_t pid = start_shell("--token", "secret", &input);

	owner_process(&o, pid);
	close(input);
	assert_int_equal(waitpid(pid, NULL, 0), pid);
	snprintf(want, sizeof(want), "%d", (int)pid);
	assert_string_equal(o.pid, want);
	assert_string_equal(o.user, "ops");
	assert_string_equal(o.command, "cat, /bin/true");
	owner_process(&o, INT32_MAX);
	assert_string_equal(o.pid, "2147483647");
	assert_string_equal(o.command, "a script");
}

TEST(an_owner_is_an_object_whose_unknown_members_are_null)
{
	const struct owner known = { .user = "u",
		.host = "h",
		.pid = "47",
		.command = "c",
		.reason = "r" };
	const struct owner unknown = { .pid = "4x" };
	struct text out = { 0 };
	struct json j = { .out = &out };

	owner_json(&j, "a", &known);
	owner_json(&j, "b", NULL);
	owner_members(&j, &unknown);
	assert_string_equal(text_string(&out),
	    "\"a\":{\"user\":\"u\",\"host\":\"h\",\"pid\":47,\"command\":\"c\","
	    "\"reason\":\"r\"},\"b\":null,\"user\":null,\"host\":null,\"pid\":"
	    "null,\"command\":null,\"reason\":null");
	text_free(&out);
}

TEST(a_process_without_a_command_line_is_a_script)
{
	pid_t zombie = fork();
	siginfo_t info;
	struct owner o;

	if (zombie == 0)
		_exit(0);
	assert_int_equal(
	    waitid(P_PID, (id_t)zombie, &info, WEXITED | WNOWAIT), 0);
	owner_process(&o, zombie);
	assert_int_equal(waitpid(zombie, NULL, 0), zombie);
	assert_string_equal(o.command, "a script");
}

RUN_TESTS()
