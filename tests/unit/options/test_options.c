/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=options sanitized limit=60 */
#include "options/options.h"

#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "cmocka/test.h"

#include "base/message.h"
#include "base/error/status.h"
#include "lock/backend.h"
#include "options/inner.h"
#include "options/job.h"
#include "options/show.h"

/* Instead of the program's: one that can do all, and one that can do nothing. */
static const struct lock_backend able = { .name = "able", .can = ~(unsigned)LOCK_HAS_ANY_TOKEN },
				 plain = { .name = "plain" };
const struct lock_backend *const lock_backends[] = { &able, &plain, NULL };

/* A table like that of forms.c, with a subcommand of each sort. */
static const struct options_form forms[] = {
	{ .name = "run",
	    .options = OPTIONS_LIST(OPTIONS_OF_RUN, OPTION_NAME, OPTION_UNLOCK),
	    .operands = OPTIONS_COMMAND,
	    .check = options_check_command },
	{ .name = "FD",
	    .chosen_by = OPTIONS_BY_NUMBER,
	    .options = OPTIONS_LIST(OPTIONS_OF_HOLDER),
	    .operands = OPTIONS_FD,
	    .check = options_check_descriptor },
	{ .name = "look",
	    .options = OPTIONS_LIST(OPTIONS_OF_CLIENT),
	    .operands = OPTIONS_NAMES,
	    .least = 1,
	    .most = 3,
	    .check = options_check_query },
	{ .name = "operate",
	    .options = OPTIONS_LIST(OPTIONS_OF_CLIENT, OPTION_CRONTAB,
		OPTION_LOOP, OPTION_PAUSE, OPTION_RESUME, OPTION_PID, OPTION_ADD,
		OPTION_FENCE, OPTION_JSON, OPTION_WATCH, OPTION_INTERVAL,
		OPTION_NAMES, OPTION_ALL, OPTION_CHECK, OPTION_MAX_AGE,
		OPTION_PROMETHEUS, OPTION_FAILED, OPTION_SINCE, OPTION_OUTPUT,
		OPTION_SHOW_CONFIG, OPTION_NOW, OPTION_WAITERS, OPTION_TOKEN,
		OPTION_RETIRE, OPTION_MATCH, OPTION_DRY_RUN, OPTION_FORCE,
		OPTION_AS_CRON),
	    .operands = OPTIONS_NAMES,
	    .most = 3,
	    .check = options_check_status },
	{ .name = "take",
	    .options = OPTIONS_LIST(OPTIONS_OF_REQUEST, OPTIONS_OF_CLIENT),
	    .operands = OPTIONS_NAMES,
	    .most = 1,
	    .needs = LOCK_HAS_HANDBACK,
	    .check = options_check_query },
	{ .name = "renew",
	    .options =
		OPTIONS_LIST(OPTIONS_OF_LEASE, OPTION_ADD, OPTIONS_OF_CLIENT),
	    .operands = OPTIONS_HOLDER,
	    .most = 2,
	    .check = options_check_renew },
	{ .name = "help",
	    .options = OPTIONS_LIST(OPTIONS_OF_MESSAGES),
	    .operands = OPTIONS_NAMES,
	    .most = 1,
	    .check = options_check_help },
	{ .name = NULL },
};

#define WORDS_MAX 110
#define WITH_MAX 99

/* Ends with NULL; the program's name is put in front. */
typedef const char *words[WORDS_MAX];

static struct options *o;
static struct job_spec job; /* as O would describe a run */
static int saved_stderr, printed_fd;
static char config_path[200];

static const char *const variables[] = { "NETFLOCK_URL", "REDIS_URL",
	"REDISCLI_AUTH", "NETFLOCK_CHAIN", "LOGNAME", "USER",
	"POSIXLY_CORRECT" };

/* Each test: only a server in the environment, stderr in a file. */
static int
set_up(void **state)
{
	(void)state;
	for (size_t i = 0; i < COUNT(variables); i++)
		unsetenv(variables[i]);
	setenv("NETFLOCK_CONFIG", "/dev/null", 1);
	setenv("NETFLOCK_URL", "redis://127.0.0.1", 1);
	printed_fd = memfd_create("stderr", MFD_CLOEXEC);
	saved_stderr = dup(STDERR_FILENO);
	if (printed_fd == -1 || saved_stderr == -1)
		return -1;
	return dup2(printed_fd, STDERR_FILENO) == -1;
}

static int
tear_down(void **state)
{
	(void)state;
	options_free(o);
	o = NULL;
	unlink(config_path);
	dup2(saved_stderr, STDERR_FILENO);
	close(saved_stderr);
	close(printed_fd);
	return 0;
}

static char **given; /* the words last parsed */

/* Parse; returns 0 or the exit status. */
static int
parse(const words argv)
{
	static char *copy[WORDS_MAX + 1];
	static char name[] = "netflock";
	int argc = 1, status;

	options_free(o);
	/* Words that may be written to, as those of a process. */
	for (int i = 1; i <= WORDS_MAX && copy[i] != NULL; i++)
		free(copy[i]);
	copy[0] = name;
	for (; argv[argc - 1] != NULL; argc++)
		copy[argc] = strdup(argv[argc - 1]);
	copy[argc] = NULL;
	given = copy;
	if (ftruncate(printed_fd, 0) == -1)
		fail();
	lseek(printed_fd, 0, SEEK_SET);
	status = options_parse(&o, &(struct options_call){ .forms = forms,
	    .form = forms, .argc = argc, .argv = copy });
	job = options_job_of_command(o);
	return status;
}

#define PARSE(...) parse((words){ __VA_ARGS__ })

static const char *
printed(void)
{
	static char text[8192];
	ssize_t n = pread(printed_fd, text, sizeof(text) - 1, 0);

	text[n > 0 ? n : 0] = '\0';
	return text;
}

/* The command's words, joined by "|". */
static const char *
command(void)
{
	static char text[1024];

	text[0] = '\0';
	for (char **p = o->operands.argv; *p != NULL; p++) {
		if (p != o->operands.argv)
			strcat(text, "|");
		strcat(text, *p);
	}
	return text;
}

/* ------------------------------------------------------------------ */
/* What is taken. */

TEST(the_last_of_a_repeated_option_wins)
{
	char longest[400];

	assert_int_equal(
	    PARSE("-w5", "--wait=6", "--timeout", "7", "n", "c"), 0);
	assert_int_equal(job.waiting.wait_ms, 7000);
	assert_int_equal(
	    PARSE("-n", "-n", "-nn", "-w", "5", "-w0", "n", "c"), 0);
	assert_true(job.waiting.nonblock);
	assert_int_equal(PARSE("-E", "1", "run", "-E", "2", "n", "c"), 0);
	assert_int_equal(job.waiting.conflict_status, 2);
	/* argtable2 overran a buffer here, once. */
	memset(longest, 'x', sizeof(longest));
	longest[199] = '\0';
	assert_int_equal(
	    PARSE("--reason", longest, "--reason", longest, "n", "c"), 0);
	longest[199] = 'x';
	longest[399] = '\0';
	assert_int_equal(
	    PARSE("--reason", longest, "--reason", longest, "n", "c"), 64);
}

TEST(the_commands_own_options_are_left_alone)
{
	assert_int_equal(PARSE("-n", "n", "ls", "-l", "-w", "--", "--ttl"), 0);
	assert_string_equal(o->operands.name, "n");
	assert_string_equal(command(), "ls|-l|-w|--|--ttl");
	assert_int_equal(job.waiting.wait_ms, -1);
	assert_int_equal(PARSE("n", "--", "ls", "--help"), 0);
	assert_string_equal(command(), "ls|--help");
	assert_int_equal(PARSE("n", "ls", "--version", "-h", "-V"), 0);
	assert_string_equal(command(), "ls|--version|-h|-V");
}

TEST(a_name_is_any_512_bytes)
{
	char name[514];

	memset(name, '\xff', sizeof(name));
	name[512] = '\0';
	assert_int_equal(PARSE(name, "c"), 0);
	assert_string_equal(o->operands.name, name);
	name[512] = '\n';
	name[513] = '\0';
	assert_int_equal(PARSE(name, "c"), 64);
	assert_int_equal(PARSE("-", "c"), 0);
	assert_string_equal(o->operands.name, "-");
	assert_int_equal(PARSE("a b\n{*}", "c"), 0);
	assert_string_equal(o->operands.name, "a b\n{*}");
	assert_int_equal(PARSE("--", "-n", "c"), 0);
	assert_string_equal(o->operands.name, "-n");
}

TEST(options_may_stand_before_and_after_the_subcommand)
{
	assert_int_equal(PARSE("-q", "look", "--prefix=p", "n"), 0);
	assert_string_equal(o->form->name, "look");
	assert_string_equal(job.server.prefix, "p");
	assert_int_equal(PARSE("--prefix", "p", "run", "-n", "n", "c"), 0);
	assert_string_equal(job.server.prefix, "p");
	assert_true(job.waiting.nonblock);
}

TEST(other_subcommands_take_options_anywhere)
{
	assert_int_equal(PARSE("look", "a", "--prefix=p", "b", "-q", "c"), 0);
	assert_string_equal(o->form->name, "look");
	assert_int_equal(o->operands.name_count, 3);
	assert_string_equal(o->operands.names[0], "a");
	assert_string_equal(o->operands.names[1], "b");
	assert_string_equal(o->operands.names[2], "c");
	assert_string_equal(job.server.prefix, "p");
	assert_int_equal(PARSE("look", "a", "--", "-q", "--"), 0);
	assert_int_equal(o->operands.name_count, 3);
	assert_string_equal(o->operands.names[1], "-q");
	assert_string_equal(o->operands.names[2], "--");
}

TEST(posixly_correct_changes_nothing)
{
	setenv("POSIXLY_CORRECT", "1", 1);
	the_commands_own_options_are_left_alone(state);
	options_may_stand_before_and_after_the_subcommand(state);
	other_subcommands_take_options_anywhere(state);
	unsetenv("POSIXLY_CORRECT");
}

TEST(help_and_version_come_before_everything_else)
{
	assert_int_equal(PARSE("--help"), 0);
	assert_string_equal(o->form->name, "help");
	assert_true(options_flag(o, OPTION_HELP));
	assert_int_equal(o->operands.name_count, 0);
	assert_int_equal(PARSE("-w", "5x", "-h", "n"), 0);
	assert_string_equal(o->form->name, "help");
	assert_int_equal(PARSE("look", "n", "--help"), 0);
	assert_string_equal(o->form->name, "help");
	assert_string_equal(o->operands.names[0], "look");
	assert_int_equal(o->operands.name_count, 1);
	assert_int_equal(PARSE("--help", "look"), 0);
	assert_string_equal(o->operands.names[0], "look");
	assert_int_equal(PARSE("help", "look"), 0);
	assert_string_equal(o->form->name, "help");
	assert_string_equal(o->operands.names[0], "look");
	assert_int_equal(PARSE("-V"), 0);
	assert_true(options_flag(o, OPTION_VERSION));
	assert_int_equal(PARSE("run", "--version", "n", "c"), 0);
	assert_true(options_flag(o, OPTION_VERSION));
	setenv("NETFLOCK_URL", "nonsense", 1);
	assert_int_equal(PARSE("help"), 0);
	assert_int_equal(PARSE("--version"), 0);
}

/* ------------------------------------------------------------------ */
/* What is refused. */

#define USE_DURATION " (use w, d, h, m, s or ms, as in 1h30m)"

#define FORGOTTEN(name)                                                  \
	" (if '" name "' is the COMMAND, the NAME of the lock is missing: " \
	"netflock NAME " name " ...)"
#define NAMELESS                                                     \
	" (if this is a shell command, the NAME of the lock is missing: " \
	"netflock NAME -c 'SHELL COMMAND')"

static const struct refused_line {
	words argv;
	const char *line; /* status 64, and a hint at --help */
} refusals[] = {
	{ { NULL }, "the NAME of the lock is missing, see netflock --help" },
	{ { "run" }, "the NAME of the lock is missing, see netflock --help" },
	{ { "--" }, "the NAME of the lock is missing, see netflock --help" },
	{ { "" }, "the NAME of the lock is empty: there is no default" },
	{ { "n" }, "no COMMAND to run under the lock 'n': netflock NAME "
		   "COMMAND" },
	{ { "n", "--" }, "no COMMAND to run under the lock 'n': netflock NAME "
			 "COMMAND" },
	/* Nothing else can be meant: a subcommand, or a lock forgotten. */
	{ { "loko" }, "no COMMAND to run under the lock 'loko' (did you mean "
		      "'netflock look'?)" },
	{ { "ls" }, "no COMMAND to run under the lock 'ls' (did you mean "
		    "'netflock status'?)" },
	{ { "--look", "n" },
	    "unknown option '--look' (did you mean 'netflock look'?)" },
	{ { "loko", "-q", "n" },
	    "option '-q' comes after NAME, where COMMAND is expected: options "
	    "go before NAME (did you mean 'netflock look'?)" },
	{ { "sh" }, "no COMMAND to run under the lock 'sh'" FORGOTTEN("sh") },
	{ { "tar czf x /srv" },
	    "no COMMAND to run under the lock 'tar czf x /srv'" NAMELESS },
	{ { "-n", "./backup.sh --full" },
	    "no COMMAND to run under the lock './backup.sh --full'" NAMELESS },
	{ { "my lock", "--" }, "no COMMAND to run under the lock 'my lock': "
			       "netflock NAME COMMAND" },
	{ { "--", "ls", "-a", "/" },
	    "option '-a' comes after NAME, where COMMAND is expected: options "
	    "go before NAME" FORGOTTEN("ls") },
	{ { "/bin/sh", "--full" },
	    "option '--full' comes after NAME, where COMMAND is expected: "
	    "options go before NAME" FORGOTTEN("/bin/sh") },

	{ { "--tttl", "5", "n", "c" },
	    "unknown option '--tttl' (did you mean '--ttl'?)" },
	{ { "--tttl=5", "n", "c" },
	    "unknown option '--tttl' (did you mean '--ttl'?)" },
	/* no abbreviations */
	{ { "--nonb", "n", "c" },
	    "unknown option '--nonb' (did you mean '--nonblock'?)" },
	{ { "--time=5", "n", "c" },
	    "unknown option '--time' (did you mean '--timeout'?)" },
	{ { "--wa=5", "n", "c" }, "unknown option '--wa'" },
	{ { "--cacert", "x", "n", "c" },
	    "--cacert needs a server with TLS: --url rediss://..." },
	{ { "-u", "redis://h", "--insecure", "n", "c" },
	    "--insecure needs a server with TLS: --url rediss://..." },
	{ { "-u", "rediss://h", "--sni", "::1", "n", "c" },
	    "--sni: invalid host name '::1' (use 1 to 253 of A-Z a-z 0-9 . - "
	    "_, not an IP address)" },
	/* what is hidden is not proposed */
	{ { "--dump-option" }, "unknown option '--dump-option'" },
	{ { "-z" }, "unknown option '-z'" },
	{ { "-nz" }, "unknown option '-z'" },
	{ { "-:" }, "unknown option '-:'" },
	{ { "-W", "foo" }, "unknown option '-W'" },
	{ { "-\xc3\xa9" }, "unknown option '-\xc3\xa9'" },
	{ { "-\x01" }, "unknown option '-\\x01'" },
	{ { "--\x1b[31m" }, "unknown option '--\\x1b[31m'" },
	{ { "---" }, "unknown option '---'" },
	{ { "--=5" }, "unknown option '--'" },

	{ { "--nonblock=1", "n", "c" }, "option '--nonblock' takes no value" },
	{ { "--help=" }, "option '--help' takes no value" },
	{ { "-w" }, "option '-w' requires a value" },
	{ { "-nw" }, "option '-w' requires a value" },
	{ { "--wait" }, "option '--wait' requires a value" },
	{ { "look", "n", "--url" }, "option '--url' requires a value" },
	{ { "--wait=", "n", "c" }, "option '--wait' requires a value" },
	{ { "-w", "", "n", "c" }, "option '-w' requires a value" },

	{ { "-w", "5x", "n", "c" },
	    "--wait: invalid duration '5x'" USE_DURATION },
	{ { "--timeout=x", "n", "c" },
	    "--wait: invalid duration 'x'" USE_DURATION },
	{ { "-T", "5x", "-w", "6x", "n", "c" },
	    "--max-runtime: invalid duration '5x'" USE_DURATION },
	{ { "-w", "5x", "-w", "5", "n", "c" },
	    "--wait: invalid duration '5x'" USE_DURATION },
	{ { "-w", "1\n2", "n", "c" },
	    "--wait: invalid duration '1\\x0a2'" USE_DURATION },
	{ { "-w", "999999999999", "n", "c" },
	    "--wait: out-of-range duration '999999999999' (at most "
	    "104166d)" },
	{ { "--io-timeout=0", "n", "c" },
	    "--io-timeout: out-of-range duration '0' (above 0, at most "
	    "365d)" },
	{ { "-E", "256", "n", "c" },
	    "--conflict-exit-code: invalid exit status '256' (use 0 to "
	    "255)" },
	{ { "-E", "1kb", "n", "c" },
	    "--conflict-exit-code: invalid exit status '1kb' (use 0 to 255)" },
	{ { "-E", "4294967296", "n", "c" },
	    "--conflict-exit-code: invalid exit status '4294967296' (use 0 "
	    "to 255)" },
	{ { "--signal=0", "n", "c" },
	    "--signal: invalid signal '0' (use a name or a number, e.g. "
	    "TERM, INT, 15)" },
	{ { "--on-lost=ignore", "n", "c" },
	    "--on-lost: invalid action 'ignore' (use kill or warn)" },
	{ { "--prefix=a{b", "n", "c" },
	    "--prefix: invalid prefix 'a{b' (use 1 to 64 bytes without braces, "
	    "spaces or glob characters)" },
	{ { "--user=a\nb", "n", "c" },
	    "--user: invalid user 'a\\x0ab' (use 1 to 255 bytes without "
	    "control characters)" },

	{ { "--protocol", "x", "n", "c" },
	    "--protocol: invalid protocol 'x' (use able or plain)" },
	{ { "--slots", "x", "n", "c" },
	    "--slots: invalid number 'x' (use 1 to 10000)" },
	{ { "--slots=-1", "n", "c" },
	    "--slots: invalid number '-1' (use 1 to 10000)" },
	{ { "--slots=0", "n", "c" },
	    "--slots: out-of-range number '0' (1 to 10000)" },
	{ { "--slots=99999999999999999999", "n", "c" },
	    "--slots: out-of-range number '99999999999999999999' (1 to "
	    "10000)" },
	{ { "--slots", "3", "-s", "-x", "n", "c" },
	    "--slots 3 and --exclusive exclude each other" },

	{ { "--wait-all", "--kill-all", "n", "c" },
	    "--wait-all and --kill-all exclude each other" },

	{ { "-c", "ls", "n" }, "option '-c' must directly follow NAME: "
			       "netflock NAME -c 'SHELL COMMAND'" },
	{ { "-nc" }, "option '-c' must directly follow NAME: netflock NAME -c "
		     "'SHELL COMMAND'" },
	{ { "n", "-c" }, "option '-c' requires a value" },
	{ { "n", "--command" }, "option '--command' requires a value" },
	{ { "--command", "ls", "n" },
	    "option '-c' must directly follow NAME: netflock NAME -c 'SHELL "
	    "COMMAND'" },
	{ { "--unlock", "n" },
	    "option '--unlock' needs a descriptor: netflock --unlock FD; to "
	    "take a lock away from others: netflock reset NAME" },
	{ { "--name", "n", "c" },
	    "option '--name' needs a descriptor: netflock --name NAME FD; with "
	    "a command: netflock NAME COMMAND" },
	{ { "n", "-c", "ls", "-l" },
	    "option '-c' takes exactly one argument, but '-l' follows: quote "
	    "the whole shell command" },
	{ { "n", "-cls" }, "option '-c' and its value are two words: netflock "
			   "NAME -c 'SHELL COMMAND'" },
	{ { "n", "-n", "c" }, "option '-n' comes after NAME, where COMMAND "
			      "is expected: options go before NAME" },
	{ { "n", "--help" },
	    "option '--help' comes after NAME, where COMMAND is expected: "
	    "options go before NAME" },

	{ { "-F", "n", "c" },
	    "option '-F' is not possible: netflock must keep running to renew "
	    "the lock" },
	{ { "--no-fork", "n", "c" },
	    "option '--no-fork' is not possible: netflock must keep running to "
	    "renew the lock" },
	{ { "-udb1", "n", "c" },
	    "option '-u' takes a URL, such as redis://HOST; to unlock a "
	    "descriptor: netflock --unlock FD" },

	{ { "-n", "look", "a" },
	    "'look' takes no option '-n', see netflock help look" },
	{ { "look", "a", "--ttl", "5" },
	    "'look' takes no option '--ttl', see netflock help look" },
	{ { "-w", "5x", "look", "a" },
	    "'look' takes no option '-w', see netflock help look" },
	/* What is suggested is an option that it has. */
	{ { "operate", "-w", "5" },
	    "'operate' takes no option '-w' (did you mean '--watch'?)" },
	{ { "operate", "--wathc" },
	    "unknown option '--wathc' (did you mean '--watch'?)" },
	{ { "operate", "x", "--wathc" },
	    "unknown option '--wathc' (did you mean '--watch'?)" },
	{ { "operate", "-d" },
	    "unknown option '-d' (did you mean '--dry-run'?)" },
	{ { "operate", "-n" },
	    "'operate' takes no option '-n' (did you mean '--names'?)" },
	{ { "look", "a", "--", "ls" },
	    "'look' runs no command; to run one under the lock 'look': "
	    "netflock run look -- COMMAND" },
	{ { "look", "a", "-c", "ls -l" },
	    "'look' runs no command; to run one under the lock 'look': "
	    "netflock run look -- COMMAND" },
	{ { "look", "--command", "ls -l", "a" },
	    "'look' runs no command; to run one under the lock 'look': "
	    "netflock run look -- COMMAND" },
	{ { "run", "-c", "ls", "n" }, "option '-c' must directly follow NAME: "
				      "netflock NAME -c 'SHELL COMMAND'" },
	{ { "look", "a", "--frob" },
	    "unknown option '--frob'; to run a command under the lock 'look': "
	    "netflock run look COMMAND" },
	{ { "--if-unreachable", "wait", "-n", "n", "c" },
	    "--nonblock and --if-unreachable wait exclude each other" },
	{ { "--if-unreachable", "wait", "-w", "0", "n", "c" },
	    "--wait 0 and --if-unreachable wait exclude each other" },
	{ { "--keep-history", "1001", "n", "c" },
	    "--keep-history: out-of-range number '1001' (at most 1000)" },
	{ { "--report", "-", "n", "c" },
	    "--report: invalid path '-' (use a file path; write ./- for a file "
	    "named -)" },
	{ { "operate", "--json", "--names" },
	    "--json and --names exclude each other" },
	{ { "operate", "--token", "a,b", "x" },
	    "--token: invalid token 'a,b' (use 1 to 128 of A-Z a-z 0-9 . _ : "
	    "-)" },

	{ { "help", "look", "run" }, "'help' does not take 'run'; to "
	    "run a command under the lock 'help': netflock run help COMMAND" },
};

TEST(every_usage_error_is_one_line_that_names_the_culprit)
{
	char want[512];

	for (size_t i = 0; i < COUNT(refusals); i++) {
		snprintf(want, sizeof(want), "netflock: %s\n",
		    refusals[i].line);
		assert_int_equal(parse(refusals[i].argv), STATUS_USAGE);
		assert_string_equal(printed(), want);
	}
}

TEST(with_takes_names_of_512_bytes_and_99_of_them)
{
	static char numbers[WITH_MAX + 1][20], name[514];
	static words argv;
	int n;

	memset(name, 'n', 512);
	assert_int_equal(PARSE("--with", name, "n", "c"), 0);
	memset(name, 'n', 513);
	assert_int_equal(PARSE("--with", name, "n", "c"), 64);
	assert_non_null(strstr(printed(), "too long: 513 bytes, at most 512"));
	for (n = 0; n <= WITH_MAX; n++) {
		snprintf(numbers[n], sizeof(numbers[n]), "--with=%d", n);
		argv[n] = numbers[n];
	}
	argv[n] = "c";
	argv[n - 1] = "n";
	assert_int_equal(parse(argv), 0);
	assert_int_equal(job.lock.with_count, WITH_MAX);
	argv[n - 1] = numbers[n - 1];
	argv[n] = "n";
	argv[n + 1] = "c";
	assert_int_equal(parse(argv), 64);
	assert_string_equal(printed(), "netflock: --with was given 100 times: "
				       "at most 99 locks besides NAME\n");
}

TEST(all_names_together_have_4096_bytes_at_most)
{
	static char names[8][513];
	static words argv;

	for (int i = 0; i < 8; i++) {
		memset(names[i], 'a' + i, 512);
		argv[2 * i] = "--with";
		argv[2 * i + 1] = names[i];
	}
	argv[14] = names[7];
	argv[15] = "c";
	assert_int_equal(parse(argv), 0);
	argv[14] = "--with=x";
	argv[15] = names[7];
	argv[16] = "c";
	assert_int_equal(parse(argv), 64);
	assert_string_equal(printed(), "netflock: --with: the names of all "
				       "locks have 4097 bytes: at most 4096\n");
}

TEST(usage_errors_are_said_even_if_quiet)
{
	assert_int_equal(PARSE("-q", "-E", "300", "n", "c"), 64);
	assert_non_null(strstr(printed(), "invalid exit status '300'"));
}

TEST(a_lease_without_room_names_the_options_and_the_ttl_that_works)
{
	const char *number;
	char ttl[32];

	assert_int_equal(PARSE("-t", "2s", "-k", "5s", "n", "c"), 64);
	assert_non_null(strstr(printed(),
	    "too little time in --ttl 2s for --kill-after 5s: the smallest "
	    "--ttl that works is "));
	assert_int_equal(
	    PARSE("-k", "30s", "--io-timeout", "1s", "n", "c"), 64);
	assert_non_null(strstr(printed(),
	    "too little time in a lease of 30s for --kill-after 30s "
	    "--io-timeout 1s: the smallest --ttl that works is "));
	/* What it names works, and a millisecond less does not. */
	number = strstr(printed(), "works is ") + strlen("works is ");
	snprintf(ttl, sizeof(ttl), "%.*s", (int)strcspn(number, ";"), number);
	assert_int_equal(
	    PARSE("-t", ttl, "-k30s", "--io-timeout=1s", "n", "c"), 0);
	snprintf(ttl, sizeof(ttl), "%lldms", (long long)o->lease.ttl_ms - 1);
	assert_int_equal(
	    PARSE("-t", ttl, "-k30s", "--io-timeout=1s", "n", "c"), 64);
	/* The defaults shrink with the ttl: it may be small. */
	assert_int_equal(PARSE("-t", "1001ms", "n", "c"), 0);
	/* The largest values there are overflow nothing, and nothing that would be refused is advised. */
	assert_int_equal(
	    PARSE("-t365d", "-k365d", "--io-timeout=365d", "n", "c"), 64);
	assert_non_null(strstr(printed(),
	    "too little time in --ttl 365d for --kill-after 365d --io-timeout "
	    "365d: no --ttl is long enough for that; use --stop-timeout if "
	    "this is only for --max-runtime and resets\n"));
	assert_int_equal(
	    PARSE("-t365d", "-w9000000000", "-T9000000000",
		"--min-hold=365d", "--jitter=9000000000", "n", "c"),
	    0);
}

/* ------------------------------------------------------------------ */
/* Environment. */

TEST(a_bad_url_is_a_matter_of_configuration)
{
	assert_int_equal(PARSE("--url", "nonsense", "n", "c"), 78);
	assert_int_equal(strncmp(printed(), "netflock: --url: ", 17), 0);
	assert_null(strstr(printed(), "Try"));
	setenv("NETFLOCK_URL", "redis://u:sesame@h:port", 1);
	assert_int_equal(PARSE("n", "c"), 78);
	assert_int_equal(
	    strncmp(printed(), "netflock: $NETFLOCK_URL: ", 25), 0);
	assert_null(strstr(printed(), "sesame"));
	/* Not looked at when it is not needed. */
	assert_int_equal(PARSE("-u", "redis://h", "n", "c"), 0);
	/* These are meant as servers, and not as the -u of flock(1). */
	assert_int_equal(PARSE("-u", "localhost", "n", "c"), 78);
	assert_int_equal(PARSE("-u", "db1.example", "n", "c"), 78);
	assert_int_equal(PARSE("-u", "db1:6379", "n", "c"), 78);
	assert_int_equal(PARSE("-u", "/1", "-u", "http://x", "-u", "/3", "n", "c"), 78);
	assert_null(strstr(printed(), "more than"));
}

/* The hosts of all servers, and what each is told as a password. */
static const char *
servers(void)
{
	static char all[400];
	size_t len = 0;

	all[0] = '\0';
	for (const struct url *url = job.server.url; url != NULL; url = url->next)
		len += (size_t)snprintf(all + len, sizeof(all) - len, " %s:%s",
		    url->host,
		    url->login.password != NULL ? url->login.password : "-");
	return all + 1;
}

TEST(several_urls_are_the_servers_of_one_lock)
{
	assert_int_equal(
	    PARSE("-u", "redis://a", "--url=redis://b", "-u", "/c", "n", "c"), 0);
	assert_string_equal(servers(), "a:- b:- :-");
	assert_ptr_equal(job.server.backend, &lock_quorum);
	setenv("NETFLOCK_URL", " redis://:1@a redis://b  redis://me:3@c ", 1);
	setenv("REDISCLI_AUTH", "2", 1);
	assert_int_equal(PARSE("n", "c"), 0);
	assert_string_equal(servers(), "a:1 b:2 c:3");
	setenv("REDISCLI_AUTH", "", 1);
	assert_int_equal(PARSE("-q", "-u", "redis://:one@a", "-u", "redis://b",
			     "-u", "redis://me:three@c", "n", "c"), 0);
	assert_string_equal(servers(), "a:one b:- c:three");
	assert_string_equal(given[3], "redis://:***@a");
	assert_string_equal(given[7], "redis://me:*****@c");
}

TEST(values_behind_misplaced_options_are_not_repeated)
{
	assert_int_equal(
	    PARSE("n", "--url=redis://:sesame@h", "c"), 64);
	assert_non_null(strstr(printed(), "option '--url' comes after"));
	assert_null(strstr(printed(), "sesame"));
	assert_int_equal(PARSE("n", "-uredis://:sesame@h", "c"), 64);
	assert_null(strstr(printed(), "sesame"));
	assert_int_equal(PARSE("--password=sesame", "n", "c"), 64);
	assert_non_null(strstr(printed(), "'--password-file'"));
	assert_null(strstr(printed(), "sesame"));
	assert_int_equal(PARSE("-asesame", "n", "c"), 64);
	assert_null(strstr(printed(), "sesame"));
	assert_int_equal(PARSE("-u", "redis://:sesame", "n", "c"), 78);
	assert_null(strstr(printed(), "sesame"));
}

TEST(a_chain_is_a_list_of_tokens)
{
	static const char *const good[] = { "a", "a,b", "0af:9.x_-,Z" },
				 *const bad[] = { ",", "a,", ",a", "a,,b",
					 "a b", "a;b", "\x1b", "a\n" };
	char token[200];

	for (size_t i = 0; i < COUNT(good); i++) {
		setenv("NETFLOCK_CHAIN", good[i], 1);
		assert_int_equal(PARSE("n", "c"), 0);
		assert_string_equal(job.caller.chain, good[i]);
	}
	for (size_t i = 0; i < COUNT(bad); i++) {
		setenv("NETFLOCK_CHAIN", bad[i], 1);
		assert_int_equal(PARSE("n", "c"), 64);
		assert_non_null(strstr(printed(), "$NETFLOCK_CHAIN: "));
	}
	memset(token, 'x', sizeof(token));
	token[128] = '\0';
	setenv("NETFLOCK_CHAIN", token, 1);
	assert_int_equal(PARSE("n", "c"), 0);
	token[128] = 'x';
	token[129] = '\0';
	setenv("NETFLOCK_CHAIN", token, 1);
	assert_int_equal(PARSE("n", "c"), 64);
	setenv("NETFLOCK_CHAIN", "", 1);
	assert_int_equal(PARSE("n", "c"), 0);
	assert_string_equal(job.caller.chain, "");
}

TEST(the_login_is_logname_or_user)
{
	setenv("USER", "user", 1);
	assert_int_equal(PARSE("n", "c"), 0);
	assert_string_equal(job.caller.login, "user");
	setenv("LOGNAME", "logname", 1);
	assert_int_equal(PARSE("n", "c"), 0);
	assert_string_equal(job.caller.login, "logname");
	setenv("LOGNAME", "", 1);
	assert_int_equal(PARSE("n", "c"), 0);
	assert_string_equal(job.caller.login, "user");
	assert_string_equal(job.caller.search, getenv("PATH"));
}

/* ------------------------------------------------------------------ */
/* The table. */

/* A value that an option of the table accepts. */
static const char *
sample(enum options_id id)
{
	static const struct {
		const char *value, *sample;
	} samples[] = { { "DUR", "5" }, { "N", "5" }, { "TEXT", "t" },
		{ "URL", "redis://h" }, { "NAME", "u" }, { "WORD", "w" },
		{ "TOKEN", "t" }, { "GLOB", "*" }, { "CRON", "@daily" },
		{ "FILE", "/dev/null" }, { "PID", "2" } };

	if (options_table_choice(id, 0) != NULL)
		return options_table_choice(id, 0);
	for (size_t i = 0; i < COUNT(samples); i++) {
		if (strcmp(options_table[id].value, samples[i].value) == 0)
			return samples[i].sample;
	}
	fail_msg("no sample of %s", options_table[id].value);
	return NULL;
}

TEST(each_way_to_write_an_option_is_taken)
{
	char glued[80], words_copy[80], *word;

	/* Then --user has one, and no file is read. */
	setenv("NETFLOCK_URL",
	    "rediss+sentinel://:password@h/m?sentinel_password=x", 1);
	for (enum options_id id = 0; id < OPTIONS_ROWS; id++) {
		const struct options_row *row = &options_table[id];
		/* The subcommand that has it. */
		const char *sub =
		    options_table_has(forms[0].options, id) ? "run" : "operate";
		/* What an option needs; most need nothing. */
		const char *with = id == OPTION_CERT	   ? "--key=f"
				   : id == OPTION_KEY	   ? "--cert=f"
				   : id == OPTION_INTERVAL ? "--watch"
				   : id >= OPTION_ATTEMPTS && id <= OPTION_RERUN
				       ? "--schedule=@daily"
							   : "-v";
		const char *value;

		/* Those of the descriptor form take no command. */
		if (row->refusal != NULL || row->group == OPTIONS_FILES ||
		    row->group == OPTIONS_LINK)
			continue;
		value = row->value != NULL ? sample(id) : NULL;
		for (const char *l = row->letters; l && *l != '\0'; l++) {
			snprintf(glued, sizeof(glued), "-%c%s", *l,
			    value ? value : "");
			assert_int_equal(PARSE(sub, glued, "n", "c"), 0);
			if (value == NULL)
				continue;
			glued[2] = '\0';
			assert_int_equal(PARSE(sub, glued, value, "n", "c"), 0);
		}
		if (row->words == NULL)
			continue;
		snprintf(words_copy, sizeof(words_copy), "%s", row->words);
		word = strtok(words_copy, ",");
		for (; word != NULL; word = strtok(NULL, ",")) {
			snprintf(glued, sizeof(glued), "--%s%s%s", word,
			    value ? "=" : "", value ? value : "");
			assert_int_equal(PARSE(sub, with, glued, "n", "c"), 0);
			glued[2 + strlen(word)] = '\0';
			if (value != NULL)
				assert_int_equal(
				    PARSE(sub, with, glued, value, "n", "c"),
				    0);
		}
	}
}

#define DAY INT64_C(86400000)

TEST(a_value_is_taken_up_to_its_limits_and_no_further)
{
	static const struct {
		enum options_id id;
		const char *unit; /* NULL: ms */
		int64_t least, most;
	} rows[] = {
		{ .id = OPTION_CONFLICT, .unit = "", .most = 255 },
		{ .id = OPTION_SLOTS, .unit = "", .least = 1, .most = 10000 },
		{ .id = OPTION_WAIT_REPLICAS, .unit = ":1ms", .most = 100 },
		{ .id = OPTION_ATTEMPTS, .unit = "", .least = 1, .most = 1000000 },
		{ .id = OPTION_KEEP_HISTORY, .unit = "", .most = 1000 },
		{ .id = OPTION_KEEP_OUTPUT, .unit = "", .most = 65536 },
		{ .id = OPTION_PID, .unit = "", .least = 1, .most = INT32_MAX },
		{ .id = OPTION_MIN_HOLD, .most = 365 * DAY },
		{ .id = OPTION_TTL, .most = 365 * DAY },
		{ .id = OPTION_GRACE, .most = 365 * DAY },
		{ .id = OPTION_KILL_AFTER, .most = 365 * DAY },
		{ .id = OPTION_STOP_TIMEOUT, .most = 365 * DAY },
		{ .id = OPTION_KEEP_SUMMARY, .most = 3650 * DAY },
		{ .id = OPTION_POLL, .least = 1, .most = 365 * DAY },
		{ .id = OPTION_SIGNAL_EXPIRE, .least = 1, .most = 365 * DAY },
		{ .id = OPTION_ONCE_PER, .least = 1, .most = 365 * DAY },
		{ .id = OPTION_PAUSE, .least = 1, .most = 365 * DAY },
		{ .id = OPTION_ADD, .least = 1, .most = 365 * DAY },
		{ .id = OPTION_INTERVAL, .least = 1, .most = 365 * DAY },
		{ .id = OPTION_CONNECT_TIMEOUT, .least = 1, .most = 365 * DAY },
		{ .id = OPTION_IO_TIMEOUT, .least = 1, .most = 365 * DAY },
		{ .id = OPTION_MAX_AGE, .least = 1, .most = 9000000000000 },
		{ .id = OPTION_SINCE, .least = 1, .most = 9000000000000 },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		const int64_t tried[] = { rows[i].least - 1, rows[i].least,
			rows[i].most, rows[i].most + 1 };

		for (int n = 0; n < 4; n++) {
			bool valid = n == 1 || n == 2;
			int64_t number = -7;
			char text[40];

			snprintf(text, sizeof(text), "%lld%s", (long long)tried[n],
			    rows[i].unit != NULL ? rows[i].unit : "ms");
			assert_int_equal(options_value_read(rows[i].id, "", text,
			    &number, NULL), valid ? 0 : -1);
			assert_int_equal(number, valid ? tried[n] : -7);
		}
	}
}

TEST(a_text_is_taken_up_to_its_length_and_no_further)
{
	static const struct {
		enum options_id id;
		size_t most;
	} rows[] = {
		{ .id = OPTION_REASON, .most = 200 },
		{ .id = OPTION_NAME, .most = 512 },
		{ .id = OPTION_SCHEDULE, .most = 1000 },
		{ .id = OPTION_PREFIX, .most = 64 },
		{ .id = OPTION_USER, .most = 255 },
		{ .id = OPTION_SNI, .most = 253 },
	};
	char text[1002] = "";
	const char *end = text + sizeof(text) - 1;
	struct failure f;
	int64_t number;

	memset(text, 'x', sizeof(text) - 1);
	for (size_t i = 0; i < COUNT(rows); i++) {
		assert_int_equal(options_value_read(rows[i].id, "",
		    end - rows[i].most, &number, NULL), 0);
		assert_int_equal(number, rows[i].most);
		assert_int_equal(options_value_read(rows[i].id, "",
		    end - rows[i].most - 1, &number, NULL), -1);
	}
	options_value_read(OPTION_REASON, "reason", end - 201, &number, &f);
	assert_string_equal(
	    f.text, "reason: the text is too long: 201 bytes, at most 200");
	/* A message repeats 60 bytes of a wrong value. */
	options_value_read(OPTION_LOG, "log", end - 60, &number, &f);
	assert_string_equal(
	    f.text + strlen("log: invalid form '") + 60, "' (use text or json)");
	options_value_read(OPTION_LOG, "log", end - 61, &number, &f);
	assert_string_equal(f.text + strlen("log: invalid form '") + 60,
	    "...' (use text or json)");
}

TEST(each_kind_of_value_has_its_spellings)
{
	static const struct {
		enum options_id id;
		const char *texts[12];
		int64_t number; /* 0: they are refused */
	} rows[] = {
		{ .id = OPTION_KEEP_OUTPUT, .number = 4096, .texts = { "4096",
		    "4096b", "4096 B", "4k", "4K", "4kB", "4 k", "4 KiB", "4kib" } },
		{ .id = OPTION_KEEP_OUTPUT, .texts = { "", "k", "4 ", "4  k", "4m",
		    "4ki", "4kk", "4kibb", "4bb", "65k", "99999999999" } },
		{ .id = OPTION_WAIT_REPLICAS, .number = 2,
		    .texts = { "2", "2:1", "2:1ms" } },
		{ .id = OPTION_WAIT_REPLICAS, .texts = { "", ":1", "2:", "2:0",
		    "2:x", "2x1", "99999999999", "2:999999999999" } },
		{ .id = OPTION_TTL, .number = -1, .texts = { "none", "NONE" } },
		{ .id = OPTION_WAIT, .texts = { "none" } },
		{ .id = OPTION_SIGNAL, .number = 1, .texts = { "1", "HUP" } },
		{ .id = OPTION_IF_UNREACHABLE, .number = 2, .texts = { "run" } },
		{ .id = OPTION_IF_UNREACHABLE, .texts = { "ru", "runs", "RUN" } },
		{ .id = OPTION_PREFIX, .number = 1, .texts = { ":", "\xff" } },
		{ .id = OPTION_PREFIX, .texts = { "", "a b", "a{", "a}", "a*", "a?",
		    "a[", "a]", "a\\", "\ta", "a\x7f" } },
		{ .id = OPTION_USER, .number = 3, .texts = { "a b", "{*}" } },
		{ .id = OPTION_SNI, .number = 3,
		    .texts = { "a.b", "1-1", "1_1", "1.Z" } },
		{ .id = OPTION_SNI, .texts = { "", "1.0", "a b", "a/b" } },
		{ .id = OPTION_REPORT, .number = 2, .texts = { "--", "-x" } },
		{ .id = OPTION_FLOCK_PATHS, .number = 4, .texts = { "/a *" } },
		{ .id = OPTION_FLOCK_PATHS, .texts = { "a", "/a b" } },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		for (const char *const *text = rows[i].texts; *text; text++) {
			int64_t number = 0;
			int result = options_value_read(
			    rows[i].id, "", *text, &number, NULL);

			if (number != rows[i].number ||
			    result != (number != 0 ? 0 : -1))
				fail_msg("%s '%s'", options_table_name(rows[i].id),
				    *text);
		}
	}
}

TEST(a_wrong_value_is_told_what_is_right)
{
	static const struct {
		enum options_id id;
		const char *text, *message;
	} rows[] = {
		{ .id = OPTION_IF_UNREACHABLE, .text = "x",
		    .message = "o: invalid action 'x' (use fail, wait or run)" },
		{ .id = OPTION_KEEP_OUTPUT, .text = "65k", .message =
		    "o: out-of-range size '65k' (at most 65536 bytes)" },
		{ .id = OPTION_KEEP_OUTPUT, .text = "1m", .message =
		    "o: invalid size '1m' (use a number of bytes, or 1k to 64k)" },
		{ .id = OPTION_WAIT_REPLICAS, .text = "101", .message =
		    "o: out-of-range number of replicas '101' (at most 100)" },
		{ .id = OPTION_WAIT_REPLICAS, .text = "1:0",
		    .message = "o: invalid number of replicas '1:0' (use a "
			       "number, or with a time: 1:500ms)" },
		{ .id = OPTION_PID, .text = "0",
		    .message = "o: out-of-range process '0' (above 0)" },
		{ .id = OPTION_PID, .text = "me", .message =
		    "o: invalid process 'me' (use a process ID, e.g. $$ in a shell)" },
		{ .id = OPTION_LOG, .text = "redis://",
		    .message = "o: invalid form 'redis://' (use text or json)" },
	};
	struct failure f;
	int64_t number;

	for (size_t i = 0; i < COUNT(rows); i++) {
		assert_int_equal(options_value_read(rows[i].id, "o", rows[i].text,
		    &number, &f), -1);
		assert_string_equal(f.text, rows[i].message);
		assert_int_equal(f.status, STATUS_USAGE);
	}
}

TEST(an_option_is_found_by_each_spelling_that_the_help_shows)
{
	static const char *const unknown[] = { "t", "-ttl", "--t", "-z", "-",
		"--", "", "tt", "ttls", "-F", "no-fork", "--dump-options" };

	assert_int_equal(options_table_spelled("ttl"), OPTION_TTL);
	assert_int_equal(options_table_spelled("--timeout"), OPTION_WAIT);
	assert_int_equal(options_table_spelled("-n"), OPTION_NONBLOCK);
	assert_int_equal(options_table_spelled("-e"), OPTION_EXCLUSIVE);
	assert_int_equal(options_table_spelled("-V"), OPTION_VERSION);
	for (size_t i = 0; i < COUNT(unknown); i++)
		assert_int_equal(options_table_spelled(unknown[i]), OPTIONS_ROWS);
	assert_true(options_table_abbreviates("tt=5"));
	assert_false(options_table_abbreviates("wait=5"));
	assert_false(options_table_abbreviates("ttls"));
	assert_int_equal(PARSE("-t5", "--ttl=5", "--wait=1", "-w1", "n", "c"), 0);
	assert_string_equal(
	    options_spelling(o, OPTION_TTL, (char[3]){}), "--ttl");
	assert_string_equal(
	    options_spelling(o, OPTION_WAIT, (char[3]){}), "-w");
}

TEST(only_the_passwords_of_a_list_of_urls_are_masked)
{
	static const struct {
		const char *list;
		const char *masked; /* NULL: it has no password */
		const char *lone;   /* with lone users; NULL: the same */
	} rows[] = {
		{ .list = "redis://h:1/2?db=3" },
		{ .list = "/run/a//u:x@h?password=x" },
		{ .list = "redis://h/u:x@h" },
		{ .list = "redis://h?client_name=u:x@h" },
		{ .list = "redis://h?password=&password&db=1&passwords=x" },
		{ .list = "redis://u@h", .lone = "redis://***@h" },
		{ .list = "redis://u:x@h", .masked = "redis://u:***@h" },
		{ .list = "redis://u:a:b@c#d@h/0", .masked = "redis://u:***@h/0" },
		{ .list = " unix://:a b@/s\t", .masked = "unix://:***@/s" },
		{ .list = "redis://h?password=a;b=c&db=1",
		    .masked = "redis://h?password=***&db=1" },
		{ .list = "redis://h?db=1;password=x",
		    .masked = "redis://h?db=1;password=***" },
		{ .list = "redis://h?db=1?sentinel_password=x",
		    .masked = "redis://h?db=1?sentinel_password=***" },
		{ .list = "redis://a?password=x /b\tredis://:y@c",
		    .masked = "redis://a?password=*** /b\tredis://:***@c" },
		{ .list = "redis://a?password=x file:b",
		    .masked = "redis://a?password=*** file:b" },
		{ .list = "redis://a?password=x y:z y/z",
		    .masked = "redis://a?password=***" },
	};
	char text[100];

	for (size_t i = 0; i < COUNT(rows); i++) {
		const char *list = rows[i].list, *masked = rows[i].masked;

		assert_int_equal(options_urls_have_password(list), masked != NULL);
		masked = masked != NULL ? masked : list;
		assert_string_equal(
		    options_urls_mask(text, sizeof(text), list, false), masked);
		assert_string_equal(options_urls_mask(text, sizeof(text), list, true),
		    rows[i].lone != NULL ? rows[i].lone : masked);
	}
}

/* ------------------------------------------------------------------ */
/* Configuration files; what is in them: test_config.c. */

/* A file with these lines is the configuration. */
static void
configure(const char *lines)
{
	const char *tmp = getenv("TMPDIR");
	int fd;

	snprintf(config_path, sizeof(config_path), "%s/options.XXXXXX",
	    tmp != NULL ? tmp : "/tmp");
	fd = mkstemp(config_path);
	assert_int_equal(write(fd, lines, strlen(lines)), strlen(lines));
	close(fd);
	setenv("NETFLOCK_CONFIG", config_path, 1);
}

TEST(no_end_in_a_file_is_for_those_who_can_have_none)
{
	configure("protocol = able\nttl = none\n");
	assert_int_equal(PARSE("n", "c"), 0);
	assert_true(job.lock.endless);
	assert_int_equal(PARSE("--protocol=plain", "n", "c"), 0);
	assert_false(job.lock.endless);
	assert_int_equal(o->lease.ttl_ms, 30000);
	assert_int_equal(
	    PARSE("--protocol=plain", "-t", "none", "n", "c"), STATUS_USAGE);
	assert_int_equal(PARSE("renew", "n", "t"), 0);
	assert_int_equal(PARSE("renew", "--add=5", "n", "t"), 0);
	assert_int_equal(PARSE("renew", "-t", "none", "n", "t"), STATUS_USAGE);
	assert_string_equal(printed(),
	    "netflock: --ttl none is not possible with 'renew'\n");
	unlink(config_path);
	configure("protocol = plain\nttl = none\n");
	assert_int_equal(PARSE("n", "c"), STATUS_CONFIG);
}

/* The setting KEY as "VALUE FROM", the file being FILE. */
static const char *
setting(const char *key)
{
	static char text[1000];
	struct options_setting s;
	const char *from;

	for (size_t i = 0; options_setting(o, i, &s); i++) {
		if (strcmp(s.key, key) != 0)
			continue;
		from = strstr(s.from, config_path);
		snprintf(text, sizeof(text), "%s %s%s", s.value,
		    from ? "FILE" : "",
		    from ? from + strlen(config_path) : s.from);
		return text;
	}
	return "no such setting";
}

TEST(every_setting_says_where_it_comes_from)
{
	struct options_setting s;
	size_t i;

	configure("ttl = 1m\nnonblock = no\nuser = me\n");
	setenv("NETFLOCK_URL", "redis://me:secret@h:1/2", 1);
	assert_int_equal(PARSE("--prefix", "jobs", "-v", "n", "c"), 0);
	assert_string_equal(setting("ttl"), "1m FILE:1");
	assert_string_equal(setting("nonblock"), "no FILE:2");
	assert_string_equal(setting("user"), "me FILE:3");
	assert_string_equal(setting("prefix"), "jobs command line");
	assert_string_equal(setting("verbose"), "yes command line");
	assert_string_equal(
	    setting("url"), "redis://me:***@h:1/2 environment NETFLOCK_URL");
	assert_string_equal(
	    setting("password"), "*** environment NETFLOCK_URL");
	setenv("NETFLOCK_URL", "redis://:x@a redis://:z@b redis://me:y@c/2", 1);
	assert_int_equal(PARSE("n", "c"), 0);
	assert_string_equal(setting("url"),
	    "redis://:***@a redis://:***@b redis://me:***@c/2 environment "
	    "NETFLOCK_URL");
	setenv("NETFLOCK_URL", "redis://me:secret@h:1/2", 1);
	assert_int_equal(PARSE("--prefix", "jobs", "-v", "n", "c"), 0);
	assert_string_equal(setting("kill-after"), "ttl/6, 5s at most default");
	assert_string_equal(setting("reason"), "none default");
	assert_string_equal(setting("exclusive"), "yes default");
	assert_string_equal(setting("wait"), "for ever default");
	assert_string_equal(setting("wait-all"), "no default");
	assert_string_equal(setting("config"), "no such setting");
	for (i = 0; options_setting(o, i, &s); i++)
		assert_null(strstr(s.value, "secret"));
	assert_true(i > 25);
	setenv("NETFLOCK_URL", "redis://h", 1);
	setenv("REDISCLI_AUTH", "secret", 1);
	assert_int_equal(PARSE("n", "c"), 0);
	assert_string_equal(
	    setting("password"), "*** environment REDISCLI_AUTH");
}

TEST(no_option_is_written_like_another)
{
	char words_copy[80], *word;

	for (enum options_id id = 0; id < OPTIONS_ROWS; id++) {
		const struct options_row *row = &options_table[id];

		for (enum options_id other = 0; row->letters && other < id; other++)
			assert_true(options_table[other].letters == NULL ||
			    !strpbrk(options_table[other].letters, row->letters));
		snprintf(words_copy, sizeof(words_copy), "%s",
		    row->words ? row->words : "");
		word = strtok(words_copy, ",");
		for (; word != NULL; word = strtok(NULL, ","))
			assert_int_equal(
			    options_table_word(span_of(word)), id);
		/* --help has 80 columns. */
		if (row->help != NULL)
			assert_true(strlen(row->help) <= 50);
		assert_true(row->letters != NULL || row->words != NULL);
		assert_true(row->value == NULL || row->refusal != NULL ||
			    row->kind != OPTIONS_NO_VALUE);
	}
}

TEST(no_arguments_at_all_are_a_usage_error)
{
	char *argv[] = { NULL };

	assert_int_equal(options_parse(&o, &(struct options_call){
	    .forms = forms, .form = forms, .argv = argv }), 64);
}

RUN_TESTS(.before_each = set_up, .after_each = tear_down)
