/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=options sanitized limit=60 */
#include "options/inner.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cmocka/scratch_directory.h"
#include "cmocka/test.h"

#include "base/error/failure.h"
#include "base/error/status.h"
#include "lock/backend.h"

/* Those of the program need a library that not every libc here has. */
const struct lock_backend lock_file = { .name = "file" };
const struct lock_backend lock_quorum = { .name = "several" };
static const struct lock_backend any = { .name = "netflock" };
const struct lock_backend *const lock_backends[] = { &any, NULL };

static struct options_file config;
static struct failure why;
static char text[70 * 1024];

/* 0, or -1 and "why". */
static int
parse_bytes(const char *bytes, size_t len)
{
	config = (struct options_file){ .path = "FILE" };
	why = (struct failure){ 0 };
	memcpy(text, bytes, len);
	return options_file_parse(&config, text, len, &why);
}

static int
parse(const char *bytes)
{
	return parse_bytes(bytes, strlen(bytes));
}

static const struct options_value *
value(enum options_id id)
{
	return &config.values[id];
}

#define REFUSES(bytes, what)                                 \
	do {                                                 \
		assert_int_equal(parse(bytes), -1);          \
		assert_string_equal(why.text, what);         \
		assert_int_equal(why.status, STATUS_CONFIG); \
	} while (0)

TEST(values_are_read_with_their_lines)
{
	assert_int_equal(parse("# the site's\n\nurl = redis://db1\n"
			       "  ttl=1m  \n\tnonblock\t=\tyes\r\n"
			       "wait-all = no\nsignal = INT"),
	    0);
	assert_string_equal(value(OPTION_URL)->text, "redis://db1");
	assert_int_equal(value(OPTION_URL)->line, 3);
	assert_string_equal(value(OPTION_URL)->file, "FILE");
	assert_int_equal(value(OPTION_TTL)->number, 60000);
	assert_int_equal(value(OPTION_TTL)->line, 4);
	assert_int_equal(value(OPTION_NONBLOCK)->count, 1);
	assert_int_equal(value(OPTION_WAIT_ALL)->count, 0);
	assert_int_equal(value(OPTION_WAIT_ALL)->line, 6);
	assert_int_equal(value(OPTION_SIGNAL)->number, 2);
	assert_int_equal(value(OPTION_SIGNAL)->line, 7);
	assert_int_equal(value(OPTION_KILL_AFTER)->line, 0);
}

#define BOM "\xef\xbb\xbf"
#define NBSP "\xc2\xa0"
#define LEFT "\xe2\x80\x9c"
#define RIGHT "\xe2\x80\x9d"

struct reading {
	const char *bytes;
	enum options_id id;
	const char *text;
};

static void
assert_readings(const struct reading *rows, size_t count)
{
	for (const struct reading *row = rows; row < rows + count; row++) {
		if (parse(row->bytes) == -1)
			fail_msg("%s: %s", row->bytes, why.text);
		assert_non_null(value(row->id)->text);
		assert_string_equal(value(row->id)->text, row->text);
	}
}

TEST(a_value_keeps_the_signs_that_its_kind_allows)
{
#define KEEPS(key, id, text) { key " = " text "\n", OPTION_##id, text }
	static const struct reading rows[] = {
		KEEPS("reason", REASON, "a = b # c"),
		KEEPS("reason", REASON, "fix #12 ; later"),
		KEEPS("reason", REASON, "#12"),
		KEEPS("reason", REASON, "\"Hotfix\" #12"),
		KEEPS("reason", REASON, "\"Hotfix\" for Bob's db"),
		KEEPS("reason", REASON, "'tis late"),
		KEEPS("reason", REASON, "\""),
		KEEPS("reason", REASON, LEFT "Hotfix" RIGHT),
		KEEPS("reason", REASON, "Voil\xc3\xa0"),
		KEEPS("cacert", CACERT, "/etc/a #1 ;\"b\"" NBSP "c"),
		KEEPS("user", USER, "Me #1;'x'"),
		KEEPS("prefix", PREFIX, "#A;b#c"),
		KEEPS("prefix", PREFIX, "\"a\"#b"),
		KEEPS("prefix", PREFIX, "a" NBSP "#b"),
		KEEPS("url", URL, "redis://:a;'b\"" NBSP ";C@db1"),
		KEEPS("url", URL, "/run/a#b;c"),
		KEEPS("user", USER, "\"a\"#b"),
		KEEPS("user", USER, "'a"),
		KEEPS("reason", REASON, "\"a\";b"),
		KEEPS("reason", REASON, "\"a\" #b"),
		KEEPS("flock-paths", FLOCK_PATHS, "/a#b /c;d"),
		/* The neighbours of the typographic quotes. */
		KEEPS("prefix", PREFIX, "\xe2\x80\x97p\xe2\x80\x97"),
		KEEPS("prefix", PREFIX, "\xe2\x80\xa0p\xe2\x80\xa0"),
	};

	assert_readings(rows, COUNT(rows));
}

TEST(lines_are_read_as_people_type_them)
{
	static const struct reading rows[] = {
		{ BOM "ttl = 1m", OPTION_TTL, "1m" },
		{ BOM "# a\n" BOM "ttl = 1m", OPTION_TTL, "1m" },
		{ "; a\n[netflock]\nttl = 1m", OPTION_TTL, "1m" },
		{ " [ NetFlock ] ; a\nttl = 1m", OPTION_TTL, "1m" },
		{ "Kill_After = 2s", OPTION_KILL_AFTER, "2s" },
		{ NBSP "ttl" NBSP "=" NBSP "1m" NBSP, OPTION_TTL, "1m" },
		{ "prefix =\xe3\x80\x80jobs\xe2\x80\x8b", OPTION_PREFIX, "jobs" },
		{ "ttl = 30 seconds # a", OPTION_TTL, "30 seconds" },
		{ "ttl = 1m;a", OPTION_TTL, "1m" },
		{ "ttl = None", OPTION_TTL, "None" },
		{ "ttl = \"1m\"", OPTION_TTL, "1m" },
		{ "ttl = '1m'# it's short", OPTION_TTL, "1m" },
		{ "ttl = " LEFT "1m" RIGHT " ; a", OPTION_TTL, "1m" },
		{ "slots = 3 ; a", OPTION_SLOTS, "3" },
		{ "on-lost = WARN # a", OPTION_ON_LOST, "warn" },
		{ "sni = db1 # a", OPTION_SNI, "db1" },
		{ "prefix = a#b # c", OPTION_PREFIX, "a#b" },
		{ "prefix = \"jobs\" #1", OPTION_PREFIX, "jobs" },
		{ "reason = \" a # b \" # \"c\"", OPTION_REASON, " a # b " },
		{ "reason = '\"a\"'", OPTION_REASON, "\"a\"" },
		{ "cacert = \"/a b\\c\" ; d", OPTION_CACERT, "/a b\\c" },
		{ "url = \"redis://h\"", OPTION_URL, "redis://h" },
		{ "url = redis://h\t; ask ops@h", OPTION_URL, "redis://h" },
		{ "url = redis://h #ops", OPTION_URL, "redis://h" },
		{ "url = redis://me@h #ops@h", OPTION_URL, "redis://me@h" },
		{ "url = redis://me@h ; ops@h", OPTION_URL, "redis://me@h" },
		{ "url = redis://h" NBSP "# a", OPTION_URL, "redis://h" },
		{ "url = /a /b /c #/d", OPTION_URL, "/a /b /c" },
		{ "url = 'redis://:1 ;2@h'", OPTION_URL, "redis://:1 ;2@h" },
		{ "flock-paths = /a /b ;c", OPTION_FLOCK_PATHS, "/a /b" },
		{ "prefix = a" NBSP " #b", OPTION_PREFIX, "a" },
		{ "prefix = a\t#b", OPTION_PREFIX, "a" },
		{ "user = \"a\" #1", OPTION_USER, "a" },
		{ "reason = \"a\" #", OPTION_REASON, "a" },
		{ "cacert = \"/a\"#b", OPTION_CACERT, "/a" },
		{ "ttl = \xc2\xab" "1m\xc2\xbb", OPTION_TTL, "1m" },
		{ "ttl = \xe2\x80\x98" "1m\xe2\x80\x9f", OPTION_TTL, "1m" },
		{ "log = JSON", OPTION_LOG, "json" },
		{ "protocol = NetFlock", OPTION_PROTOCOL, "netflock" },
		{ "sni = Db1", OPTION_SNI, "Db1" },
		{ "timeout = 1m", OPTION_WAIT, "1m" },
	};

	assert_readings(rows, COUNT(rows));
}

TEST(booleans_have_several_spellings)
{
	static const char *const words[] = { "No", "YES", "false", "True", "OFF",
		"on # a", "0", "\"1\"" };
	char line[80];

	for (size_t i = 0; i < COUNT(words); i++) {
		snprintf(line, sizeof(line), "nonblock = %s", words[i]);
		assert_int_equal(parse(line), 0);
		assert_int_equal(value(OPTION_NONBLOCK)->count, i % 2);
		assert_int_equal(value(OPTION_NONBLOCK)->number, i % 2);
		assert_string_equal(
		    value(OPTION_NONBLOCK)->text, i % 2 ? "yes" : "no");
	}
}

TEST(every_kind_of_line_end_counts_once)
{
	static const char *const files[] = { "# a\n\nttl = 1m\n",
		"# a\r\n\r\nttl = 1m\r\n", "# a\r\rttl = 1m\r",
		"# a\r\r\n\r\r\nttl = 1m\r\r\n", "# a\n# b\rttl = 1m\r\n" };

	for (size_t i = 0; i < COUNT(files); i++) {
		assert_int_equal(parse(files[i]), 0);
		assert_int_equal(value(OPTION_TTL)->number, 60000);
		assert_int_equal(value(OPTION_TTL)->line, 3);
	}
}

TEST(what_is_ambiguous_is_refused)
{
#define QUOTES ": one pair of quotes must enclose the whole value"
#define SECTION "]: the only one is [netflock]"
	REFUSES("ttl = \"1m", "FILE:1: ttl" QUOTES);
	REFUSES("ttl = \"1m'", "FILE:1: ttl" QUOTES);
	REFUSES("url = \"redis://:a\"b@h\"", "FILE:1: url" QUOTES);
	REFUSES("reason = \"a\" or \"b\"", "FILE:1: reason" QUOTES);
	REFUSES("prefix = " LEFT "jobs" RIGHT,
	    "FILE:1: prefix: typographic quotes would be part of the name: use "
	    "straight quotes");
	REFUSES("url = redis://me:12 ;34@h",
	    "FILE:1: url: the comment may be part of a password: put the URL in "
	    "quotes");
	REFUSES("[netflock]\r[staging]", "FILE:2: unknown section [staging" SECTION);
	REFUSES("[netflock] ttl = 1m", "FILE:1: unknown section [..." SECTION);
	REFUSES("[redis://:secret@h]", "FILE:1: unknown section [..." SECTION);
	REFUSES("ttl = 1m\nTTL = 2m", "FILE:2: TTL is already set in line 1");
	REFUSES("ttl = \"1m\" s", "FILE:1: ttl" QUOTES);
	REFUSES("ttl = " LEFT "1m\"", "FILE:1: ttl" QUOTES);
	REFUSES("cacert = '/a", "FILE:1: cacert" QUOTES);
	REFUSES("user = " LEFT "me" RIGHT,
	    "FILE:1: user: typographic quotes would be part of the name: use "
	    "straight quotes");
	REFUSES("[netflock", "FILE:1: unknown section [..." SECTION);
	REFUSES("[]", "FILE:1: unknown section [..." SECTION);
	REFUSES("[net_flock-2];", "FILE:1: unknown section [net_flock-2" SECTION);
	REFUSES("quiet = no\nquiet = no", "FILE:2: quiet is already set in line 1");
	REFUSES("fallback = /a /b /c", "FILE:1: fallback: more than 1 server");
	REFUSES("ttl = # none", "FILE:1: ttl has no value");
	REFUSES("reason = \"\"", "FILE:1: reason has no value");
}

TEST(utf16_is_refused_by_name)
{
	static const char *const files[] = { "\xff\xfe#\0a\0", "\xfe\xff\0#\0a",
		"#\0a\0b\0", "\0#\0a\0b" };

	for (size_t i = 0; i < COUNT(files); i++) {
		assert_int_equal(parse_bytes(files[i], 6), -1);
		assert_string_equal(
		    why.text, "FILE:1: the file is in UTF-16: save it as UTF-8");
	}
}

TEST(nothing_is_a_file_too)
{
	assert_int_equal(parse(""), 0);
	assert_int_equal(parse("\n\n   \n# only this"), 0);
	for (enum options_id id = 0; id < OPTIONS_ROWS; id++)
		assert_int_equal(value(id)->line, 0);
}

TEST(every_option_that_may_stand_there_is_a_key)
{
	static const char *const samples[] = { "30s", "/x", "3", "TERM", "kill",
		"x", "redis://db1", "json", "wait", "netflock" };
	const char *name;
	char line[80];

	for (enum options_id id = 0; id < OPTIONS_ROWS; id++) {
		bool good = false;

		if (!options_table_in_file(id))
			continue;
		name = options_table_name(id);
		for (size_t i = 0; i < COUNT(samples);
		     i++) {
			snprintf(line, sizeof(line), "%s = %s", name + 2,
			    options_table[id].value ? samples[i] : "yes");
			good = good || parse(line) == 0;
		}
		if (!good)
			fail_msg("%s: %s", name, why.text);
		assert_int_equal(value(id)->count, 1);
	}
}

TEST(no_other_option_is_a_key)
{
	const char *name;
	char line[80];
	int count = 0;

	for (enum options_id id = 0; id < OPTIONS_ROWS; id++) {
		if (options_table[id].words == NULL ||
		    options_table_in_file(id))
			continue;
		name = options_table_name(id);
		snprintf(line, sizeof(line), "%s = yes", name + 2);
		assert_int_equal(parse(line), -1);
		assert_int_equal(strncmp(why.text, "FILE:1: ", 8), 0);
		count++;
	}
	assert_true(count >= 12);
}

TEST(what_is_wrong_is_said_with_its_line)
{
	REFUSES("ttl = 5x", "FILE:1: ttl: invalid duration '5x' (use w, d, "
			    "h, m, s or ms, as in 1h30m)");
	REFUSES("\n\nttl = 400d\n",
	    "FILE:3: ttl: out-of-range duration '400d' (at most 365d)");
	REFUSES("nonblock = maybe", "FILE:1: nonblock: write yes or no");
	REFUSES("ttl =", "FILE:1: ttl has no value");
	REFUSES(
	    "cacert = ca.pem", "FILE:1: cacert: the value is not an absolute "
	    "path");
	REFUSES("ttl = 1m\nurl = /s\nttl = 2m\n",
	    "FILE:3: ttl is already set in line 1");
}

TEST(a_key_that_there_is_not_is_named_and_the_one_that_was_meant)
{
	REFUSES("tll = 5s", "FILE:1: unknown key 'tll' (did you mean 'ttl'?)");
	REFUSES("Kill_aftr = 5s",
	    "FILE:1: unknown key 'Kill_aftr' (did you mean 'kill-after'?)");
	REFUSES(
	    "--ttl = 5s", "FILE:1: unknown key '--ttl' (did you mean 'ttl'?)");
	REFUSES("retries = 3",
	    "FILE:1: unknown key 'retries' (did you mean 'attempts'?)");
	REFUSES("colour = yes", "FILE:1: unknown key 'colour'");
	REFUSES("versoin = yes", "FILE:1: unknown key 'versoin'");
	REFUSES("dump-options = yes",
	    "FILE:1: dump-options is for the command line only");
}

TEST(what_one_call_is_to_do_does_not_stand_in_a_file)
{
	REFUSES("force = yes", "FILE:1: force is for the command line only");
	REFUSES("no-fork = yes",
	    "FILE:1: no-fork is not possible: netflock must keep running to "
	    "renew the lock");
}

TEST(what_may_be_a_password_is_not_shown)
{
	REFUSES("redis://:secret@db1",
	    "FILE:1: expected KEY = VALUE, or # comment");
	REFUSES("redis://:secret=@db1",
	    "FILE:1: unknown key (not shown: it may be a password)");
	REFUSES(
	    "= x", "FILE:1: unknown key (not shown: it may be a password)");
	REFUSES("c2VjcmV0cw==",
	    "FILE:1: unknown key (not shown: it may be a password)");
#define SIXTY "k23456789012345678901234567890123456789012345678901234567890"
	REFUSES(SIXTY " = x", "FILE:1: unknown key '" SIXTY "'");
	REFUSES(SIXTY "1 = x",
	    "FILE:1: unknown key (not shown: it may be a password)");
	REFUSES("c2VjcmV0cw=",
	    "FILE:1: unknown key (not shown: it may be a password)");
	REFUSES("password-file = secret",
	    "FILE:1: password-file: the value is not an absolute path");
	REFUSES("log = redis://:secret@db1",
	    "FILE:1: log: invalid form 'redis://...' (use text or json)");
}

TEST(a_nul_byte_is_refused)
{
	assert_int_equal(parse_bytes("\nttl = 1m\0\n", 11), -1);
	assert_string_equal(why.text, "FILE:2: the file contains a NUL byte");
}

/* ------------------------------------------------------------------ */

static const char path[] = "conf";

/* Read the file with this in it. */
static int
read_file(const char *bytes, size_t len, mode_t mode)
{
	int result;

	scratch_write_bytes(path, mode, bytes, len);
	config = (struct options_file){ 0 };
	result = options_file_read(&config, path, true, &why);
	options_file_free(&config);
	return result;
}

static int
read_text(const char *bytes, mode_t mode)
{
	return read_file(bytes, strlen(bytes), mode);
}

TEST(a_password_makes_the_file_a_secret)
{
	static const char secret[] = "ttl = 1m\nurl = redis://u:word@db1\n";
	static const char open[] = "url = redis://u@db1\n";

	assert_int_equal(read_text(secret, 0600), 0);
	assert_int_equal(read_text(secret, 0400), 0);
	assert_int_equal(read_text(secret, 0644), -1);
	assert_non_null(strstr(why.text, ":2: this line contains a password, "
					 "but the file is open to others: "
					 "chmod 600"));
	assert_null(strstr(why.text, "word@"));
	assert_int_equal(why.status, STATUS_CONFIG);
	assert_int_equal(read_text(secret, 0604), -1);
	assert_int_equal(read_text("fallback = redis://:word@db1", 0600), 0);
	assert_int_equal(read_text("\n\nfallback = redis://:word@db1", 0644), -1);
	assert_non_null(strstr(why.text, ":3: this line contains a password"));
	assert_int_equal(read_text(open, 0644), 0);
	assert_int_equal(read_text("# redis://u:word@db1\n", 0644), 0);
}

TEST(a_file_that_others_write_is_refused)
{
	assert_int_equal(read_text("ttl = 1m\n", 0666), -1);
	assert_non_null(strstr(why.text, "can be written by others: chmod "
					 "go-w"));
	assert_int_equal(read_text("ttl = 1m\n", 0646), -1);
}

TEST(a_long_file_is_refused)
{
	static char bytes[OPTIONS_FILE_MAX + 1];

	memset(bytes, '\n', sizeof(bytes));
	assert_int_equal(read_file(bytes, OPTIONS_FILE_MAX, 0600), 0);
	assert_int_equal(read_file(bytes, sizeof(bytes), 0600), -1);
	assert_non_null(strstr(why.text, "is longer than 64 KiB"));
}

TEST(a_file_that_cannot_be_opened_is_no_missing_one)
{
	assert_int_equal(symlink("loop", "loop"), 0);
	assert_int_equal(options_file_read(&config, "loop", false, &why), -1);
	assert_int_equal(why.status, STATUS_CONFIG);
}

TEST(a_missing_file_is_empty_if_it_need_not_be_there)
{
	config = (struct options_file){ 0 };
	assert_int_equal(
	    options_file_read(&config, "/nowhere/x", false, &why), 0);
	assert_int_equal(
	    options_file_read(&config, "/dev/null/x", false, &why), 0);
	assert_null(config.path);
	assert_int_equal(
	    options_file_read(&config, "/nowhere/x", true, &why), -1);
	assert_string_equal(why.text, "cannot open the configuration "
				      "'/nowhere/x': No such file or "
				      "directory");
	assert_int_equal(
	    options_file_read(&config, "/dev/null", true, &why), 0);
	assert_int_equal(options_file_read(&config, "/dev", true, &why), -1);
	assert_string_equal(why.text, "configuration '/dev' is a directory");
	options_file_free(&config);
}

RUN_TESTS(.before_all = scratch_enter, .after_all = scratch_leave)
