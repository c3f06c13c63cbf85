/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=connection sanitized limit=60 */
#include "redis/session/reply.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmocka/test.h"

#include "base/error/status.h"

#define CAP ((size_t)1000)

static enum reply_extent
scan(const char *text, size_t len)
{
	struct reply_scan s = { 0 };

	return reply_scan(&s, text, len, CAP);
}

/* TEXT is one reply: whole at its last byte and not before, however cut. */
static void
one_reply(const char *text)
{
	size_t len = strlen(text);
	struct reply_scan slow = { 0 };
	char more[300];

	for (size_t n = 0; n < len; n++) {
		assert_int_equal(scan(text, n), REPLY_PARTIAL);
		assert_int_equal(
		    reply_scan(&slow, text, n, CAP), REPLY_PARTIAL);
	}
	assert_int_equal(reply_scan(&slow, text, len, CAP), REPLY_WHOLE);
	assert_int_equal(slow.at, len);
	/* What follows is not looked at. */
	memset(&slow, 0, sizeof(slow));
	snprintf(more, sizeof(more), "%s?!", text);
	assert_int_equal(
	    reply_scan(&slow, more, strlen(more), CAP), REPLY_WHOLE);
	assert_int_equal(slow.at, len);
}

TEST(a_reply_ends_where_it_ends)
{
	one_reply("+OK\r\n");
	one_reply("+\r\n");
	one_reply("+a\rb\r\n");
	one_reply("-ERR x\r\n");
	one_reply(":-12\r\n");
	one_reply("$5\r\nhe\r\no\r\n");
	one_reply("$0\r\n\r\n");
	one_reply("$-1\r\n");
	one_reply("*-1\r\n");
	one_reply("*0\r\n");
	one_reply("*2\r\n$1\r\na\r\n:1\r\n");
	one_reply("*3\r\n*2\r\n+a\r\n+b\r\n*0\r\n$-1\r\n");
}

TEST(what_is_not_resp2_is_garbage_at_once)
{
	const char *texts[] = { "HTTP/1.1 400", "\x15\x03\x01", "\r\n", " ",
		"%1\r\n", "_\r\n", "#t\r\n", "$x\r\n", "$\r\n", "$-2\r\n",
		"$+1\r\n", "$ 1\r\n", "*1x\r\n", "*-2\r\n", "*-0\r\n",
		"$1\r\nabc", "$1\r\na\n\r", "*1\r\nx", "*2\r\n+a\r\n(1\r\n",
		"$00000000000000000001\r\n" };

	for (size_t i = 0; i < COUNT(texts); i++) {
		if (scan(texts[i], strlen(texts[i])) != REPLY_GARBAGE)
			fail_msg("'%s' is taken", texts[i]);
	}
	assert_int_equal(scan("\0", 1), REPLY_GARBAGE);
}

TEST(what_is_announced_too_long_is_not_waited_for)
{
	const char *texts[] = { "$1001\r\n", "$2147483647\r\n",
		"$999999999999\r\n", "*1000000000\r\n", "*334\r\n",
		"*2\r\n*1000000000\r\n", "*300\r\n*300\r\n" };

	for (size_t i = 0; i < COUNT(texts); i++) {
		if (scan(texts[i], strlen(texts[i])) != REPLY_TOO_LONG)
			fail_msg("'%s' is taken", texts[i]);
	}
}

TEST(endless_lines_end_at_the_cap)
{
	char text[1001];
	struct reply_scan s = { 0 };

	memset(text, 'x', sizeof(text));
	text[0] = '+';
	for (size_t n = 0; n < CAP; n++)
		assert_int_equal(reply_scan(&s, text, n, CAP), REPLY_PARTIAL);
	assert_int_equal(reply_scan(&s, text, CAP, CAP), REPLY_TOO_LONG);
}

static void
means(const char *text, enum result result, int status, bool elsewhere)
{
	struct reply_verdict v = reply_judge(text);

	if (v.result != result || v.status != status ||
	    v.elsewhere != elsewhere)
		fail_msg(
		    "%s: %d %d %d", text, (int)v.result, v.status, v.elsewhere);
}

#define IN_SCRIPT "ERR Error running script (call to f_1): @user_script:1: "

TEST(each_error_has_its_cause)
{
	static const struct {
		const char *error;
		enum failure_cause cause;
	} cases[] = {
		{ "LOADING Redis is loading", FAILURE_LOADING },
		{ "OOM command not allowed", FAILURE_SERVER_FULL },
		{ IN_SCRIPT "-OOM command not allowed", FAILURE_SERVER_FULL },
		{ "NOSCRIPT No matching script", FAILURE_UNKNOWN_SCRIPT },
		{ "NOAUTH Authentication required.", FAILURE_LOGIN },
		{ "ERR Protocol error: unauthenticated bulk", FAILURE_LOGIN },
		{ "ERR AUTH <password> called without any", FAILURE_LOGIN },
		{ "WRONGPASS invalid", FAILURE_WRONG_PASSWORD },
		{ "NOPERM this user", FAILURE_NO_PERMISSION },
		{ "MOVED 1 h:1", FAILURE_MOVED },
		{ "ASK 1 h:1", FAILURE_ASK },
		{ "CLUSTERDOWN The cluster is down", FAILURE_CLUSTER_DOWN },
		{ "ERR SELECT is not allowed in cluster mode",
		    FAILURE_CLUSTER_MODE },
		{ "CROSSSLOT Keys in request", FAILURE_CROSS_SLOT },
		{ "TRYAGAIN Multiple keys", FAILURE_SLOT_MOVING },
		{ "ERR keys were accessed during rehashing",
		    FAILURE_SLOT_MOVING },
		{ "ERR Script attempted to access a non local key",
		    FAILURE_NON_LOCAL_KEY },
		{ IN_SCRIPT "Lua script attempted to access a non local key",
		    FAILURE_NON_LOCAL_KEY },
		{ "BUSY Redis is busy", FAILURE_OTHER },
		{ "", FAILURE_OTHER },
		/* The words stand there by chance. */
		{ "OOMPH", FAILURE_OTHER },
		{ IN_SCRIPT "NOSCRIPT x", FAILURE_OTHER },
		{ "NOPERM User CROSSSLOT has no", FAILURE_NO_PERMISSION },
		{ "ERR unknown command 'get', with args beginning with: "
		  "'non local key' 'a: OOM b'",
		    FAILURE_OTHER },
	};

	for (size_t i = 0; i < COUNT(cases); i++)
		if (reply_judge(cases[i].error).cause != cases[i].cause)
			fail_msg("%s", cases[i].error);
}

TEST(errors_mean_what_their_code_says)
{
	const char *again[] = { "LOADING Redis is loading", "BUSY Redis is",
		"TRYAGAIN x", "NOREPLICAS Not enough",
		"MISCONF Redis is configured", "OOM command not allowed",
		"ERR max number of clients reached" };
	const char *elsewhere[] = { "READONLY You can't write",
		"MASTERDOWN Link", "UNBLOCKED force", "MOVED 1 h:1",
		"ASK 1 h:1", "CLUSTERDOWN x" };
	const char *refused[] = { "NOAUTH Authentication required.",
		"WRONGPASS invalid", "NOPERM this user", "DENIED Redis" };

	for (size_t i = 0; i < COUNT(again); i++)
		means(again[i], RESULT_RETRY, STATUS_UNAVAILABLE, false);
	for (size_t i = 0; i < COUNT(elsewhere); i++)
		means(elsewhere[i], RESULT_RETRY, STATUS_UNAVAILABLE, true);
	for (size_t i = 0; i < COUNT(refused); i++)
		means(refused[i], RESULT_REFUSED, STATUS_REFUSED, false);
	means("WRONGTYPE Operation", RESULT_FAILED, STATUS_CONFIG, false);
	means("CROSSSLOT Keys", RESULT_FAILED, STATUS_CONFIG, false);
	means("NOPROTO x", RESULT_FAILED, STATUS_UNAVAILABLE, false);
	means("ERR syntax", RESULT_FAILED, STATUS_UNAVAILABLE, false);
	means("ERR", RESULT_FAILED, STATUS_UNAVAILABLE, false);
	means("", RESULT_FAILED, STATUS_UNAVAILABLE, false);
	/* Codes are whole words at the start. */
	means("OOMPH x", RESULT_FAILED, STATUS_UNAVAILABLE, false);
	means("OO", RESULT_FAILED, STATUS_UNAVAILABLE, false);
	means("LOADING", RESULT_RETRY, STATUS_UNAVAILABLE, false);
}

/* As Redis 6.2 (wrapped) and 7 (the place behind it) word them. */
TEST(errors_inside_scripts_are_found)
{
	means("ERR Error running script (call to f_6b1b): @user_script:1: "
	      "@user_script: 1: -OOM command not allowed when used memory > "
	      "'maxmemory'.",
	    RESULT_RETRY, STATUS_UNAVAILABLE, false);
	means("ERR Error running script (call to f_6b1b): @user_script:1: "
	      "WRONGTYPE Operation against a key holding the wrong kind",
	    RESULT_FAILED, STATUS_CONFIG, false);
	means("ERR Error running script (call to f_6b1b): @user_script:1: "
	      "@user_script: 1: -READONLY You can't write against a read",
	    RESULT_RETRY, STATUS_UNAVAILABLE, true);
	means("ERR Error running script (call to f_6b1b): @user_script:1: "
	      "@user_script: 1: -NOPERM No permissions to access a key",
	    RESULT_REFUSED, STATUS_REFUSED, false);
	means("ERR Error running script (call to f_6b1b): @user_script:1: "
	      "@user_script: 1: The user executing the script can't run this "
	      "command or subcommand",
	    RESULT_REFUSED, STATUS_REFUSED, false);
	means("OOM command not allowed when used memory > 'maxmemory'. "
	      "script: 6b1b, on @user_script:1.",
	    RESULT_RETRY, STATUS_UNAVAILABLE, false);
	means("ERR ACL failure in script: User lock has no permissions to "
	      "run the 'get' command script: 6b1b, on @user_script:1.",
	    RESULT_REFUSED, STATUS_REFUSED, false);
	means("ERR Script attempted to access a non local key in a cluster "
	      "node script: 6b1b, on @user_script:1.",
	    RESULT_RETRY, STATUS_UNAVAILABLE, false);
	means("ERR Unable to execute command 'del' in script because "
	      "undeclared keys were accessed during rehashing of the slot "
	      "script: 6b1b, on @user_script:1.",
	    RESULT_RETRY, STATUS_UNAVAILABLE, false);
	means("ERR Script attempted to access a slot being trimmed script: "
	      "6b1b, on @user_script:1.",
	    RESULT_RETRY, STATUS_UNAVAILABLE, false);
	means("ERR user_script:1: Script attempted to access nonexistent "
	      "global variable 'x' script: 6b1b, on @user_script:1.",
	    RESULT_FAILED, STATUS_UNAVAILABLE, false);
	means("ERR x: ", RESULT_FAILED, STATUS_UNAVAILABLE, false);
	means("ERR x: -", RESULT_FAILED, STATUS_UNAVAILABLE, false);
}

static void
denied(const char *text, enum reply_right right, const char *command,
    unsigned line)
{
	struct reply_denial d = reply_denied(text);

	assert_int_equal(d.right, right);
	assert_string_equal(d.command, command);
	assert_int_equal(d.line, line);
	if (right != REPLY_RIGHT_UNKNOWN)
		means(text, RESULT_REFUSED, STATUS_REFUSED, false);
}

TEST(a_missing_right_is_read_off_the_words_of_redis_6_2)
{
	denied("NOPERM this user has no permissions to run the 'evalsha' "
	       "command or its subcommand",
	    REPLY_RIGHT_COMMAND, "evalsha", 0);
	denied("NOPERM this user has no permissions to access one of the keys "
	       "used as arguments",
	    REPLY_RIGHT_KEY, "", 0);
	denied("NOPERM this user has no permissions to access one of the "
	       "channels used as arguments",
	    REPLY_RIGHT_CHANNEL, "", 0);
	denied("ERR Error running script (call to f_6b1b): @user_script:34: "
	       "@user_script: 34: The user executing the script can't run "
	       "this command or subcommand ",
	    REPLY_RIGHT_COMMAND, "", 34);
	denied("@user_script: 7: The user executing the script can't run this "
	       "command or subcommand [HGETALL]",
	    REPLY_RIGHT_COMMAND, "hgetall", 7);
	denied("@user_script: 7: The user executing the script can't access "
	       "at least one of the keys mentioned in the command arguments "
	       "[ZRANGE]",
	    REPLY_RIGHT_KEY, "", 7);
}

TEST(a_missing_right_is_read_off_the_words_of_redis_7_0)
{
	denied("NOPERM this user has no permissions to run the "
	       "'client|setname' command",
	    REPLY_RIGHT_COMMAND, "client|setname", 0);
	denied("ERR The user executing the script can't run this command or "
	       "subcommand script: 6b1b, on @user_script:34.",
	    REPLY_RIGHT_COMMAND, "", 34);
	denied("ERR The user executing the script can't run this command or "
	       "subcommand [HLEN]",
	    REPLY_RIGHT_COMMAND, "hlen", 0);
	denied("ERR The user executing the script can't access at least one "
	       "of the keys mentioned in the command arguments script: 6b1b, "
	       "on @user_script:3.",
	    REPLY_RIGHT_KEY, "", 3);
	denied("ERR The user executing the script can't publish to the "
	       "channel mentioned in the command script: 6b, on "
	       "@user_script:3.",
	    REPLY_RIGHT_CHANNEL, "", 3);
}

TEST(a_missing_right_is_read_off_the_words_of_redis_8)
{
	denied("NOPERM User backup has no permissions to run the 'evalsha' "
	       "command",
	    REPLY_RIGHT_COMMAND, "evalsha", 0);
	denied("NOPERM No permissions to access a key", REPLY_RIGHT_KEY, "", 0);
	denied("NOPERM No permissions to access a channel",
	    REPLY_RIGHT_CHANNEL, "", 0);
	denied("ERR ACL failure in script: User b has no permissions to run "
	       "the 'hget' command script: 6b1b, on @user_script:34.",
	    REPLY_RIGHT_COMMAND, "hget", 34);
	denied("ERR ACL failure in script: User b has no permissions to run "
	       "the 'hget' command script: on @user_script:34.",
	    REPLY_RIGHT_COMMAND, "hget", 34);
	denied("ERR ACL failure in script: User b has no permissions to run "
	       "the 'hgetall' command [HGETALL]",
	    REPLY_RIGHT_COMMAND, "hgetall", 0);
	denied("ERR ACL failure in script: No permissions to access a key "
	       "script: 6b1b, on @user_script:34.",
	    REPLY_RIGHT_KEY, "", 34);
}

static void
core_is(const char *text, const char *want)
{
	size_t len;
	const char *core = reply_core(text, &len);

	if (len != strlen(want) || memcmp(core, want, len) != 0)
		fail_msg("%s: %.*s", text, (int)len, core);
}

TEST(where_in_a_script_it_happened_is_not_for_people)
{
	static const char oom[] = "OOM command not allowed when used memory > "
				  "'maxmemory'.";

	core_is(oom, oom);
	core_is("OOM command not allowed when used memory > 'maxmemory'. "
		"script: ce68640b, on @user_script:71.",
	    oom);
	/* As Valkey 9 has it. */
	core_is("OOM command not allowed when used memory > 'maxmemory'. "
		"script: on @user_script:71.",
	    oom);
	core_is("ERR Error running script (call to f_6b1b): @user_script:71: "
		"@user_script: 71: -OOM command not allowed when used memory > "
		"'maxmemory'.",
	    oom);
	/* As Redis 6.0 gives it to a script that caught it. */
	core_is("@user_script: 62: -OOM command not allowed when used memory > "
		"'maxmemory'.  ",
	    oom);
	core_is("ERR no script: of ours", "ERR no script: of ours");
	core_is("", "");
}

static void
lacks(const char *text, const char *command, unsigned line)
{
	struct reply_denial d = reply_denied(text);

	assert_int_equal(d.right, REPLY_RIGHT_ABSENT);
	assert_string_equal(d.command, command);
	assert_int_equal(d.line, line);
}

TEST(a_command_that_the_server_has_not_is_named)
{
	lacks("ERR unknown command `EVALSHA`, with args beginning with: `ce68`, ",
	    "evalsha", 0);
	lacks("ERR unknown command 'EVAL', with args beginning with: 'local x = "
	      "[1]' '1' ",
	    "eval", 0);
	lacks("ERR Unknown Redis command called from script script: 6b1b, on "
	      "@user_script:71.",
	    "", 71);
}

TEST(what_tells_of_no_right_gives_none)
{
	denied("NOAUTH Authentication required.", REPLY_RIGHT_UNKNOWN, "", 0);
	denied("NOPERM in other words", REPLY_RIGHT_UNKNOWN, "", 0);
	denied("", REPLY_RIGHT_UNKNOWN, "", 0);
	/* Nothing odd gets into a hint. */
	denied("NOPERM x permissions to run the 'a b' command",
	    REPLY_RIGHT_COMMAND, "", 0);
	denied("NOPERM x permissions to run the '", REPLY_RIGHT_COMMAND, "", 0);
	denied("NOPERM x permissions to run the ''", REPLY_RIGHT_COMMAND, "",
	    0);
	denied("NOPERM x permissions to run the "
	       "'abcdefghijklmnopqrstuvwxyzabcdef'",
	    REPLY_RIGHT_COMMAND, "", 0);
	denied("NOPERM x permissions to run the 'a' [\x1b]",
	    REPLY_RIGHT_COMMAND, "a", 0);
}

static struct reply *
parsed(struct redisReader **reader, const char *text)
{
	struct reply *r = reply_parse(reader, text, strlen(text));

	assert_non_null(r);
	return r;
}

TEST(pairs_are_found_by_name)
{
	struct redisReader *reader = NULL;
	struct reply *r = parsed(&reader,
	    "*10\r\n$4\r\nheld\r\n$1\r\na\r\n$3\r\nxyz\r\n"
	    "$1\r\nb\r\n$-1\r\n$1\r\nc\r\n:7\r\n$1\r\nd\r\n*0\r\n"
	    "$3\r\nodd\r\n");

	assert_string_equal(reply_word(r), "held");
	assert_null(reply_at(r, 10));
	assert_int_equal(reply_integer(reply_at(r, 6), -3), 7);
	assert_int_equal(reply_integer(reply_at(r, 5), -3), -3);
	assert_int_equal(reply_kind(reply_at(r, 4)), REPLY_NIL);
	reply_free(r);
	reply_forget(&reader);
}

TEST(accessors_give_nothing_for_what_is_not_there)
{
	struct redisReader *reader = NULL;
	struct reply *r = parsed(&reader, "$3\r\nabc\r\n");

	assert_string_equal(reply_text(NULL), "");
	assert_int_equal(reply_length(NULL), 0);
	assert_int_equal(reply_count(NULL), 0);
	assert_string_equal(reply_word(NULL), "");
	assert_int_equal(reply_integer(NULL, 5), 5);
	reply_free(NULL);
	assert_string_equal(reply_word(r), "");
	assert_null(reply_at(r, 0));
	assert_int_equal(reply_integer(r, 5), 5);
	assert_int_equal(reply_count(r), 0);
	reply_free(r);
	reply_forget(&reader);
}

TEST(arrays_nest_seven_deep)
{
	struct redisReader *reader = NULL;
	char text[100] = "";

	for (int i = 0; i < 7; i++)
		strncat(text, "*1\r\n", sizeof(text) - strlen(text) - 1);
	strncat(text, ":1\r\n", sizeof(text) - strlen(text) - 1);
	assert_int_equal(scan(text, strlen(text)), REPLY_WHOLE);
	reply_free(parsed(&reader, text));
	memmove(text + 4, text, strlen(text) + 1);
	memcpy(text, "*1\r\n", 4);
	assert_int_equal(scan(text, strlen(text)), REPLY_GARBAGE);
	/* Side by side they are no deeper. */
	one_reply("*3\r\n*1\r\n*1\r\n:1\r\n*1\r\n*1\r\n:1\r\n*2\r\n*0\r\n"
		  "*1\r\n*1\r\n*1\r\n*1\r\n*1\r\n:1\r\n");
	reply_forget(&reader);
}

TEST(a_reply_may_fill_the_cap_exactly)
{
	static const struct {
		const char *text;
		size_t cap;
		enum reply_extent extent;
	} cases[] = {
		{ "$3\r\nabc\r\n", 9, REPLY_WHOLE },
		{ "$3\r\nabc\r\n", 8, REPLY_TOO_LONG },
		{ "*2\r\n+\r\n+\r\n", 10, REPLY_WHOLE },
		{ "*2\r\n", 10, REPLY_PARTIAL },
		{ "*2\r\n", 9, REPLY_TOO_LONG },
		{ "$900\r\n", 1000, REPLY_PARTIAL },
		{ "$000000000001\r\na\r\n", 99, REPLY_WHOLE },
		{ "$0000000000001\r\na\r\n", 99, REPLY_GARBAGE },
		{ "*0000000000000\r\n", 99, REPLY_GARBAGE },
		{ ":1234567890123456\r\n", 99, REPLY_WHOLE },
		{ "$-10\r\n", 99, REPLY_GARBAGE },
		{ "$1\r\na\rx", 99, REPLY_GARBAGE },
		{ "*1\r\n*1\r\n*1\r\n*1\r\n*1\r\n*1\r\n*1\r\n*0\r\n", 99,
		    REPLY_WHOLE },
	};

	for (size_t i = 0; i < COUNT(cases); i++) {
		struct reply_scan s = { 0 };

		if (reply_scan(&s, cases[i].text, strlen(cases[i].text),
			cases[i].cap) != cases[i].extent)
			fail_msg("%s within %zu", cases[i].text, cases[i].cap);
	}
}

TEST(each_reply_has_its_kind_and_its_number)
{
	static const struct {
		const char *text;
		enum reply_kind kind;
		int64_t number;
	} cases[] = {
		{ "+OOM\r\n", REPLY_STATUS, -1 },
		{ "-OOM x\r\n", REPLY_ERROR, -1 },
		{ "$2\r\n12\r\n", REPLY_TEXT, 12 },
		{ "$2\r\n1x\r\n", REPLY_TEXT, -1 },
		{ ":-7\r\n", REPLY_INTEGER, -7 },
		{ "*0\r\n", REPLY_ARRAY, -1 },
		{ "$-1\r\n", REPLY_NIL, -1 },
	};
	struct redisReader *reader = NULL;

	assert_null(reply_parse(&reader, ":x\r\n", 4));
	assert_null(reply_parse(&reader, "*2\r\n:1\r\n", 8));
	assert_null(reader);
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct reply *r = parsed(&reader, cases[i].text);

		assert_int_equal(reply_kind(r), cases[i].kind);
		assert_int_equal(reply_number(r), cases[i].number);
		assert_int_equal(reply_cause(r) == FAILURE_SERVER_FULL,
		    cases[i].kind == REPLY_ERROR);
		reply_free(r);
	}
	reply_forget(&reader);
}

TEST(a_time_has_bounds_and_a_field_is_no_value)
{
	static const struct {
		const char *reply;
		int64_t us;
	} times[] = {
		{ "*2\r\n$1\r\n7\r\n$6\r\n000089\r\n", 7000089 },
		{ "*2\r\n:7\r\n:999999\r\n", 7999999 },
		{ "*2\r\n:7\r\n:1000000\r\n", -1 },
		{ "*2\r\n:9223372036854775807\r\n:0\r\n", -1 },
		{ "*2\r\n$1\r\nx\r\n:0\r\n", -1 },
		{ "*3\r\n:7\r\n:0\r\n:0\r\n", -1 },
		{ "*2\r\n:0\r\n:1\r\n", -1 },
		{ "*2\r\n:1\r\n:0\r\n", 1000000 },
		{ "*2\r\n:1\r\n:-1\r\n", -1 },
		{ "*2\r\n:1099511627776\r\n:0\r\n",
		    INT64_C(1099511627776000000) },
		{ "*2\r\n:1099511627777\r\n:0\r\n", -1 },
	};
	struct redisReader *reader = NULL;
	struct reply *r = parsed(&reader, "*4\r\n+a\r\n+b\r\n+b\r\n+c\r\n");

	assert_string_equal(reply_hello(r, "a"), "b");
	assert_string_equal(reply_hello(r, "b"), "c");
	assert_string_equal(reply_hello(r, "c"), "");
	reply_free(r);
	for (size_t i = 0; i < COUNT(times); i++) {
		r = parsed(&reader, times[i].reply);
		assert_int_equal(reply_time_us(r), times[i].us);
		reply_free(r);
	}
	reply_forget(&reader);
}

#define PASSWORD "the password: --password-file, REDISCLI_AUTH or the URL"
#define DISK "free space on its disk, or see its log for another cause"

TEST(each_error_has_its_own_advice)
{
	static const char *const cases[][2] = {
		{ "LOADING x",
		    "it has just started: wait until it has loaded its data" },
		{ "BUSY x", "a Lua script blocks the server: SCRIPT KILL ends "
			    "it; SHUTDOWN NOSAVE loses unsaved data" },
		{ "CLUSTERDOWN x",
		    "nodes of its cluster are missing: see CLUSTER INFO" },
		{ "NOREPLICAS x", "it has fewer replicas than "
				  "min-replicas-to-write requires" },
		{ "MISCONF Errors writing to the AOF file", DISK },
		{ "MISCONF Redis is configured to save RDB snapshots",
		    DISK "; CONFIG SET stop-writes-on-bgsave-error no allows "
			 "writes meanwhile" },
		{ "OOM RDB snapshots",
		    "raise maxmemory, or delete what is not needed" },
		{ "MASTERDOWN x", "it is a replica: name its master" },
		{ "NOAUTH x", PASSWORD },
		{ "ERR Protocol error: unauthenticated bulk length", PASSWORD },
		{ "TRYAGAIN x", "" },
		{ "READONLY x", "it is a replica: name its master" },
		{ "ERR max number of clients reached", "raise its maxclients" },
		{ "ERR something else", "" },
		{ "", "" },
	};

	for (size_t i = 0; i < COUNT(cases); i++)
		assert_string_equal(reply_advice(cases[i][0]), cases[i][1]);
	means("ERR Protocol error: unauthenticated bulk length", RESULT_REFUSED,
	    STATUS_REFUSED, false);
	/* Only ERR is searched for phrases and for wrapped codes. */
	means("ERROR max number of clients", RESULT_FAILED, STATUS_UNAVAILABLE,
	    false);
	means("OTHER x: OOM y", RESULT_FAILED, STATUS_UNAVAILABLE, false);
	means("ERR x: OOM y: NOAUTH z", RESULT_RETRY, STATUS_UNAVAILABLE, false);
}

TEST(a_denial_names_any_command_that_fits)
{
	denied("NOPERM x permissions to run the "
	       "'A_b-cdefghijklmnopqrstuvwxyzabc'",
	    REPLY_RIGHT_COMMAND, "a_b-cdefghijklmnopqrstuvwxyzabc", 0);
	denied("NOPERM x permissions to run the 'get' command [SET]",
	    REPLY_RIGHT_COMMAND, "get", 0);
	denied("NOPERM No permissions to access database",
	    REPLY_RIGHT_DATABASE, "", 0);
	denied("NOPERM No permissions to access a key @user_script:x",
	    REPLY_RIGHT_KEY, "", 0);
	lacks("ERR unsupported command 'HELLO'", "hello", 0);
	lacks("ERR Unknown Redis command called from script [a] [TIME]", "time",
	    0);
	core_is("ERR x script: on @user_script:1. @user_script:2: y", "ERR x");
	core_is("  ", "");
}

RUN_TESTS()
