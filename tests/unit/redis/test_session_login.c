/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=connection sanitized limit=60 */
/* How a session logs in, and how it words a server's refusals. */
#include "redis/client.h"

#include <stdlib.h>

#include "base/secrets/password.h"
#include "cmocka/scratch_directory.h"

#define SERVER "'" FIRST "' "
#define AS_USER "redis://me:secret@" FIRST
#define REFUSED \
	.result = RESULT_REFUSED, .status = STATUS_REFUSED, .closed = true
#define PASSWORD_ADVICE \
	" (the password: --password-file, REDISCLI_AUTH or the URL)"
#define WRONG_LOGIN SERVER "refused user 'me': WRONGPASS x" PASSWORD_ADVICE
#define WRONG_PASSWORD SERVER "refused: WRONGPASS x" PASSWORD_ADVICE
#define CROWDED "ERR max number of clients reached"
#define SAYS_CROWDED \
	RETRIES, .failure = SERVER "says: " CROWDED " (raise its maxclients)"
#define ERROR(request, text) { .to = (request), .reply = "-" text }
#define WRONGPASS(request) ERROR(request, "WRONGPASS x")
#define NOAUTH ERROR("PING", "NOAUTH x")
#define NOAUTH_ONCE ONCE("PING", "-NOAUTH x")

/* ------------------------------------------------------------------ */
/* Greetings */

static const struct step greetings[] = {
	{ .url = AS_USER "/12",
	    .settings = { .client_name = "n", .detects_cluster = true },
	    .reply = "OK",
	    .requests = "<7001>, AUTH me secret, SELECT 12, CLIENT SETNAME n, "
			"HELLO 2, PING" },
	{ .url = "redis://:p@" FIRST "/1",
	    .reply = "OK",
	    .requests = "<7001>, AUTH p, SELECT 1, PING" },
	{ .url = "redis://me@" FIRST,
	    .reply = "OK",
	    .requests = "<7001>, AUTH me '', PING" },
	{ .url = "redis://:@" FIRST,
	    .reply = "OK",
	    .requests = "<7001>, PING" },
	{ .url = "/no/socket",
	    .settings = { .detects_cluster = true },
	    .reply = "OK",
	    .requests = "<0>, PING" },
	/* A name and a role are optional, and a single host may be a replica.
	 */
	{ .settings = { .client_name = "n", .detects_cluster = true },
	    .rules = { ERROR("CLIENT", "ERR no"), ERROR("HELLO", "NOPERM no") },
	    .reply = "OK" },
	{ .settings = { .detects_cluster = true },
	    .rules = { { .to = "HELLO", .reply = "[role replica]" } },
	    .reply = "OK" },
	{ .settings = { .detects_cluster = true },
	    .rules = { ERROR("HELLO", CROWDED), NOAUTH },
	    SAYS_CROWDED },
	{ .settings = { .client_name = "n" },
	    .rules = { ERROR("CLIENT", "NOPERM no") },
	    .reply = "OK" },
	{ .settings = { .client_name = "n" },
	    .rules = { { .to = "CLIENT",
		.reply = "-" CROWDED,
		.closes = true } },
	    SAYS_CROWDED },
	{ .settings = { .client_name = "n" },
	    .rules = { { .to = "CLIENT",
		.reply = "-DENIED x",
		.closes = true } },
	    REFUSED,
	    .failure = SERVER "refused: DENIED x" },
	{ .url = AS_USER,
	    .rules = { ERROR("AUTH", "WRONGPASS 'secret' 'secre") },
	    REFUSED,
	    .failure = SERVER
	    "refused user 'me': WRONGPASS '***' 'secre" PASSWORD_ADVICE,
	    .reply = "OK" },
	/* The first failure counts, and the caller gets the reply to undo it.
	 */
	{ .url = AS_USER "/1",
	    .rules = { WRONGPASS("AUTH"), ERROR("SELECT", "NOAUTH x") },
	    REFUSED,
	    .failure = WRONG_LOGIN,
	    .reply = "OK" },
	{ .url = AS_USER,
	    .request = { .kind = SESSION_ASK },
	    .rules = { WRONGPASS("AUTH"), NOAUTH },
	    REFUSED,
	    .failure = WRONG_LOGIN,
	    .requests = "<7001>, AUTH me secret, PING" },
	{ .url = AS_USER,
	    .rules = { WRONGPASS("AUTH"), ERROR("PING", "MOVED 1 " SECOND) },
	    REFUSED,
	    .failure = WRONG_LOGIN,
	    .server = FIRST },
	{ .url = AS_USER,
	    .rules = { WRONGPASS("AUTH"), { .to = "PING" } },
	    REFUSED,
	    .failure = WRONG_LOGIN,
	    .ms = 2000 },
	{ .url = AS_USER,
	    .rules = { WRONGPASS("AUTH"), CLOSES("PING") },
	    REFUSED,
	    .failure = WRONG_LOGIN },
	{ .url = AS_USER,
	    .rules = { ERROR("AUTH", CROWDED), NOAUTH },
	    SAYS_CROWDED },
	{ .url = AS_USER,
	    .rules = { ERROR("AUTH", "ERR AUTH odd"), NOAUTH },
	    REFUSED,
	    .failure = SERVER "refused user 'me': ERR AUTH odd" },
	{ .url = "redis://word@" FIRST,
	    .rules = { WRONGPASS("AUTH"), NOAUTH },
	    .result = RESULT_REFUSED,
	    .status = STATUS_CONFIG,
	    .closed = true,
	    .failure =
		SERVER "refused the URL's user, which has no password (a "
		       "password alone is written redis://:PASSWORD@HOST)" },
	{ .url = "redis://me@" FIRST,
	    .rules = { ERROR("AUTH", CROWDED), NOAUTH },
	    SAYS_CROWDED },
	{ .url = "redis://me@" FIRST,
	    .rules = { ERROR("PING", "DENIED x") },
	    REFUSED,
	    .failure = SERVER "refused user 'me': DENIED x" },
	{ .url = "redis://" FIRST "/99",
	    .rules = { ERROR("SELECT", "ERR out of range") },
	    .result = RESULT_FAILED,
	    .status = STATUS_CONFIG,
	    .closed = true,
	    .failure = SERVER "has no database 99: ERR out of range",
	    .reply = "OK" },
	{ .url = "redis://" FIRST "/1",
	    .rules = { ERROR("SELECT", CROWDED), NOAUTH },
	    SAYS_CROWDED },
};
TABLE_TEST(
    the_first_request_carries_the_login_the_database_and_the_name, greetings)

TEST(a_request_that_passed_without_its_greeting_can_be_undone)
{
	struct session *s = client_open(AS_USER, NULL);

	STEP(s, .rules = { WRONGPASS("AUTH") }, REFUSED, .failure = WRONG_LOGIN,
	    .reply = "OK");
	STEP(s, .request = { .kind = SESSION_UNDO, SCRIPT }, .reply = "OK",
	    .closed = true, .requests = BY_SHA);
}

TEST(a_session_keeps_its_name_and_only_the_owner_detects_a_cluster)
{
	char name[] = "first";
	struct session *s =
	    client_open(NULL, &(struct session_settings){ .client_name = name,
				  .detects_cluster = true });
	struct session *other = session_another(s);

	name[0] = 'w';
	ON("HELLO", "[mode cluster]");
	STEP(other, .reply = "OK",
	    .requests = "<7001>, CLIENT SETNAME first, PING");
	assert_false(session_in_cluster(other));
	STEP(s, .reply = "OK",
	    .requests = "<7001>, CLIENT SETNAME first, HELLO 2, PING");
	assert_true(session_in_cluster(other));
	session_close(other);
	STEP(other, .reply = "OK");
	assert_true(session_in_cluster(s));
	session_free(other);
}

/* ------------------------------------------------------------------ */
/* A login that is inherited from a configuration file */

#define NO_KEY "NOPERM No permissions to access a key"
#define BOTH_LOGINS "<7001>, AUTH secret, AUTH me secret, PING"

static const struct step optional_logins[] = {
	{ .reply = "OK", .requests = "<7001>, AUTH me secret, PING" },
	{ .rules = { WRONGPASS("AUTH") }, .reply = "OK" },
	{ .rules = { WRONGPASS("AUTH"), NOAUTH },
	    REFUSED,
	    .failure = WRONG_LOGIN },
	{ .rules = { WRONGPASS("AUTH"), ERROR("PING", NO_KEY) },
	    REFUSED,
	    .failure = WRONG_LOGIN },
	{ .request = { .kind = SESSION_ASK },
	    .rules = { WRONGPASS("AUTH"), NOAUTH },
	    REFUSED,
	    .failure = WRONG_LOGIN },
	{ .request = { .kind = SESSION_ASK },
	    .rules = { WRONGPASS("AUTH"), ERROR("PING", NO_KEY) },
	    .reply = NO_KEY },
	{ .rules = { WRONGPASS("AUTH"), { .to = "PING", .reply = "+NOAUTH" } },
	    .reply = "NOAUTH" },
	{ .rules = { WRONGPASS("AUTH"), ERROR("PING", "ERR x") },
	    .result = RESULT_FAILED,
	    .failure = SERVER "says: ERR x" },
	{ .rules = { ERROR("PING", "DENIED x") },
	    REFUSED,
	    .failure = SERVER "refused user 'me': DENIED x" },
	{ .rules = { ERROR("AUTH", CROWDED) }, SAYS_CROWDED, .reply = "OK" },
	{ .settings = { .client_name = "n" },
	    .rules = { WRONGPASS("AUTH"), ERROR("CLIENT", "NOAUTH x") },
	    REFUSED,
	    .failure = WRONG_LOGIN,
	    .reply = "OK" },
	{ .rules = { { .to = "AUTH",
	      .reply = "-WRONGPASS x",
	      .closes = true } },
	    REFUSED,
	    .failure = WRONG_LOGIN },
	{ .settings = { .client_name = "n" },
	    .rules = { WRONGPASS("AUTH"), CLOSES("PING") },
	    BREAKS,
	    .failure = SERVER "closed the connection" },
};

static const struct step optional_users[] = {
	{ .reply = "OK", .requests = BOTH_LOGINS },
	{ .rules = { WRONGPASS("AUTH secret") }, .reply = "OK" },
	{ .rules = { ERROR("AUTH secret", "ERR AUTH without a password") },
	    .reply = "OK" },
	{ .rules = { WRONGPASS("AUTH me") }, .reply = "OK" },
	{ .rules = { WRONGPASS("AUTH") },
	    REFUSED,
	    .failure = WRONG_LOGIN,
	    .reply = "OK" },
	{ .rules = { ERROR("AUTH secret", CROWDED), NOAUTH }, SAYS_CROWDED },
};

TEST(an_inherited_login_fails_only_if_the_default_user_does_too)
{
	for (size_t i = 0; i < COUNT(optional_logins); i++) {
		(void)client_open(AS_USER, &optional_logins[i].settings);
		client.url.login.optional = URL_OPTIONAL_ALL;
		client_check(client.session, &optional_logins[i], (int)i);
	}
}

TEST(an_inherited_user_may_fail_if_the_password_works_alone)
{
	for (size_t i = 0; i < COUNT(optional_users); i++) {
		(void)client_open(AS_USER, NULL);
		client.url.login.optional = URL_OPTIONAL_USER;
		client_check(client.session, &optional_users[i], (int)i);
	}
	(void)client_open("redis://:secret@" FIRST, NULL);
	client.url.login.optional = URL_OPTIONAL_USER;
	STEP(client.session, .reply = "OK",
	    .requests = "<7001>, AUTH secret, PING");
}

TEST(the_effective_login_lacks_what_was_refused_on_this_connection)
{
	struct session *s = client_open(AS_USER, NULL);

	client.url.login.optional = URL_OPTIONAL_USER;
	STEP(s, .rules = { WRONGPASS("AUTH me") }, .reply = "OK");
	assert_null(session_effective_login(s).user);
	assert_string_equal(session_effective_login(s).password, "secret");
	session_close(s);
	client.url.login.optional = URL_OPTIONAL_ALL;
	STEP(s, .reply = "OK");
	assert_null(session_effective_login(s).user);
	assert_null(session_effective_login(s).password);
	session_close(s);
	STEP(s,
	    .rules = { { .to = "AUTH", .reply = "-DENIED x", .closes = true } },
	    REFUSED, .failure = SERVER "refused user 'me': DENIED x");
	STEP(s, .rules = { ERROR("AUTH", CROWDED), NOAUTH_ONCE }, SAYS_CROWDED);
	STEP(s, .rules = { { .to = "AUTH", .reply = "+OK" } }, .reply = "OK");
	assert_string_equal(session_effective_login(s).user, "me");
	assert_string_equal(session_effective_login(s).password, "secret");
}

/* ------------------------------------------------------------------ */
/* A password file that is rotated */

#define FOR_NOW                                                           \
	.result = RESULT_RETRY, .status = STATUS_REFUSED, .closed = true, \
	.failure = WRONG_PASSWORD

static const char path[] = "password";
static struct password file;

/* A change is certain to be noticed only if the length changes, too. */
#define write_password(password) scratch_write(path, 0600, password)

static struct session *
open_with_file(const char *password)
{
	struct session *s = client_open(NULL, NULL);

	password_close(&file);
	write_password(password);
	assert_int_equal(password_open(&file, path, NULL), 0);
	client.url.login.file = &file;
	return s;
}

TEST(an_open_connection_offers_a_new_password_until_it_is_accepted)
{
	struct session *s = open_with_file("old");

	STEP(s, .reply = "OK", .requests = "<7001>, AUTH old, PING");
	STEP(s, .reply = "OK", .requests = "PING");
	write_password("newer");
	STEP(s, .request = { .kind = SESSION_UNDO }, .reply = "OK",
	    .requests = "PING");
	STEP(s, .rules = { ONCE("AUTH", "-WRONGPASS x") }, .reply = "OK",
	    .requests = "AUTH newer, PING");
	assert_false(file.accepted);
	STEP(s, .reply = "OK", .requests = "AUTH newer, PING");
	assert_true(file.accepted);
	STEP(s, .reply = "OK", .requests = "PING");
	STEP(s, .rules = { ERROR("PING", "ERR not old, nor newer") },
	    .result = RESULT_FAILED,
	    .failure = SERVER "says: ERR not ***, nor ***");
	session_close(s);
	write_password("the-newest");
	STEP(s, .request = { WORDS("TIME") }, .reply = "OK",
	    .requests = "<7001>, AUTH the-newest, TIME");
}

TEST(a_new_connection_falls_back_on_the_previous_password)
{
	struct session *s = open_with_file("old");

	STEP(s, .reply = "OK");
	write_password("newer");
	for (int i = 0; i < 2; i++) {
		session_close(s);
		STEP(s, .rules = { WRONGPASS("AUTH newer"), NOAUTH_ONCE },
		    .reply = "OK",
		    .requests =
			"<7001>, AUTH newer, PING, <7001>, AUTH old, PING");
		assert_false(file.accepted);
		session_close(s);
		STEP(s, .reply = "OK", .requests = "<7001>, AUTH old, PING");
		STEP(s, .reply = "OK", .requests = "AUTH newer, PING");
		session_close(s);
		STEP(s,
		    .rules = { WRONGPASS("AUTH"), NOAUTH_ONCE, NOAUTH_ONCE },
		    FOR_NOW,
		    .requests =
			"<7001>, AUTH old, PING, <7001>, AUTH newer, PING");
		STEP(s,
		    .rules = { { .to = "AUTH newer", .reply = "+OK" },
			NOAUTH_ONCE },
		    .reply = "OK",
		    .requests =
			"<7001>, AUTH old, PING, <7001>, AUTH newer, PING");
		file.accepted = false;
		ON("AUTH old", "+OK");
	}
	/* Once the new one has worked on an open connection, it goes first. */
	session_close(s);
	STEP(s, .rules = { ONCE("AUTH newer", "-WRONGPASS x"), NOAUTH_ONCE },
	    .reply = "OK");
	STEP(s, .reply = "OK", .requests = "AUTH newer, PING");
	session_close(s);
	STEP(s, .rules = { ERROR("AUTH", CROWDED), NOAUTH }, SAYS_CROWDED,
	    .requests = "<7001>, AUTH newer, PING");
}

TEST(a_password_that_worked_is_refused_for_good_after_five_seconds)
{
	struct session *s = open_with_file("old");

	for (int i = 0; i < 2; i++) {
		STEP(s, .rules = { { .to = "", .reply = "+OK" } },
		    .reply = "OK");
		session_close(s);
		STEP(s, .rules = { WRONGPASS("AUTH old"), NOAUTH }, FOR_NOW,
		    .requests = "<7001>, AUTH old, PING");
		server_pass(4999);
		STEP(s, FOR_NOW);
		server_pass(1);
		STEP(s, REFUSED, .failure = WRONG_PASSWORD);
	}
}

TEST(a_password_that_never_worked_or_cannot_change_is_refused_at_once)
{
	struct session *s = open_with_file("old");

	STEP(s, .rules = { WRONGPASS("AUTH"), NOAUTH }, REFUSED,
	    .failure = WRONG_PASSWORD, .requests = "<7001>, AUTH old, PING");
	s = open_with_file("old");
	file.rereadable = false;
	STEP(s, .reply = "OK");
	session_close(s);
	STEP(s, .rules = { WRONGPASS("AUTH"), NOAUTH }, REFUSED,
	    .failure = WRONG_PASSWORD);
}

TEST(an_inherited_login_counts_again_when_its_new_password_works)
{
	struct session *s = open_with_file("old");

	client.url.login.optional = URL_OPTIONAL_ALL;
	STEP(s, .rules = { WRONGPASS("AUTH old") }, .reply = "OK");
	assert_null(session_effective_login(s).file);
	write_password("newer");
	STEP(s, .reply = "OK", .requests = "AUTH newer, PING");
	assert_ptr_equal(session_effective_login(s).file, &file);
	/* No copy of it stays in the buffer. */
	assert_null(memmem(s->out.data, s->out.size, "newer", 5));
}

TEST(a_file_that_changes_during_the_login_is_tried_again)
{
	struct session *s = open_with_file("old");
	struct session_request q = client_request(&(struct step){ 0 });
	struct reply *reply;

	RULES(WRONGPASS("AUTH old"), NOAUTH_ONCE);
	session_begin(s, &q);
	assert_int_equal(session_step(s, &reply, NULL), RESULT_PENDING);
	write_password("newer");
	assert_string_equal(server_requests(7001), "<7001>, AUTH old, PING");
	assert_int_equal(session_step(s, &reply, NULL), RESULT_PENDING);
	assert_string_equal(server_requests(7001), "<7001>, AUTH newer, PING");
}

/* ------------------------------------------------------------------ */
/* Messages */

/* The text for the server's ERROR, as the answer to TOPIC. */
static const char *
message(const char *error, enum session_topic topic)
{
	static struct failure f;

	(void)session_judge(client.session, error, topic, &f);
	return f.text;
}

#define GRANT(rules) \
	" (redis-cli ACL SETUSER default " rules " && redis-cli ACL SAVE)"
#define NO_PERMISSION SERVER "refused: no permission for "
#define NO_CHANNEL "NOPERM No permissions to access a channel"
#define NO_COMMAND(name) \
	"NOPERM User u has no permissions to run the '" name "' command"

static const char *const others[] = { "b", "c*" };

static const struct {
	struct session_settings settings;
	const char *error, *message;
} denials[] = {
	{ .error = NO_KEY,
	    .message = "the keys of this lock" GRANT("'~netflock:*'") },
	{ .settings = { .name = "a", .prefix = "p" },
	    .error = NO_CHANNEL,
	    .message = "the channels of this lock" GRANT("'&p:{a}*'") },
	{ .settings = { .name = "a", .prefix = "" },
	    .error = NO_KEY,
	    .message = "the keys of this lock" GRANT("'~*a*'") },
	{ .settings = { .prefix = "" },
	    .error = NO_KEY,
	    .message = "the keys of this lock" GRANT("'~*'") },
	{ .settings = { .name = "a",
	      .prefix = "p",
	      .with = others,
	      .with_count = 1 },
	    .error = NO_CHANNEL,
	    .message =
		"the channels of these locks" GRANT("'&p:{a}*' '&p:{b}*'") },
	{ .settings = { .name = "a",
	      .prefix = "p",
	      .with = others,
	      .with_count = 2 },
	    .error = NO_KEY,
	    .message = "the keys of these locks" GRANT(
		"'~p:{a}*' '~p:{b}*' '~p:{c[*]}*'") },
	{ .settings = { .name = "a?b*",
	      .prefix = "p",
	      .with = others,
	      .with_count = 2,
	      .globs = true },
	    .error = NO_KEY,
	    .message = "the keys of these locks" GRANT(
		"'~p:{a*' '~p:{b}*' '~p:{c*'") },
	{ .error = NO_COMMAND("eval"), .message = "EVAL" GRANT("+eval") },
	{ .error = NO_COMMAND("evalsha"),
	    .message = "EVALSHA" GRANT("+eval +evalsha") },
	{ .error = NO_COMMAND("pubsub|numsub"),
	    .message = "PUBSUB NUMSUB" GRANT("'+pubsub|numsub'") },
	{ .error = "NOPERM No permissions to access database",
	    .message =
		"database 4 (add it to the user's db= list, or allow all: "
		"redis-cli ACL SETUSER default alldbs && redis-cli ACL SAVE)" },
};

TEST(a_missing_permission_comes_with_the_command_that_grants_it)
{
	for (size_t i = 0; i < COUNT(denials); i++) {
		char expected[400];

		(void)client_open("redis://" FIRST "/4", &denials[i].settings);
		snprintf(expected, sizeof(expected), NO_PERMISSION "%s",
		    denials[i].message);
		assert_string_equal(
		    message(denials[i].error, TOPIC_REQUEST), expected);
	}
}

TEST(too_many_locks_for_one_line_are_granted_together)
{
	static char name[138], other[138];
	const char *const with[] = { other };
	const struct session_settings settings = {
		.prefix = "p", .name = name, .with = with, .with_count = 1
	};

	/* The command then has 320 bytes, and 321 with one more in the name. */
	memset(name, 'n', 136);
	memset(other, 'n', 137);
	(void)client_open(NULL, &settings);
	assert_non_null(
	    strstr(message(NO_KEY, TOPIC_REQUEST), "nnn}*' '~p:{nnn"));
	name[136] = 'n';
	assert_string_equal(message(NO_KEY, TOPIC_REQUEST),
	    NO_PERMISSION "the keys of these locks" GRANT("'~p:*'"));
	/* A single lock is always named. */
	(void)client_open(NULL, &(struct session_settings){ .prefix = other,
				    .name = "a-single-lock-with-a-long-name" });
	client.url.login.user = name;
	assert_non_null(strstr(message(NO_KEY, TOPIC_REQUEST), "long-name}*"));
}

#define IN_SCRIPT "ERR The user executing the script can't run this command"
#define AT_LINE(number) IN_SCRIPT " script: 6b, on @user_script:" number "."

TEST(a_refused_command_is_looked_up_in_its_line_of_the_script)
{
	static const struct script script = {
		.source = "redis.call('HGETALL', k)\nlocal x\nx = "
			  "redis.pcall('DEL', k)\nreturn x"
	};
	static const char *const cases[][2] = {
		{ AT_LINE("1"), NO_PERMISSION "HGETALL" GRANT("+hgetall") },
		{ AT_LINE("2"), SERVER "refused: " IN_SCRIPT },
		{ AT_LINE("3"), NO_PERMISSION "DEL" GRANT("+del") },
		{ AT_LINE("4"), SERVER "refused: " IN_SCRIPT },
		{ AT_LINE("99"), SERVER "refused: " IN_SCRIPT },
		{ IN_SCRIPT, SERVER "refused: " IN_SCRIPT },
		{ NO_COMMAND("get") " script: 6b, on @user_script:1.",
		    NO_PERMISSION "GET" GRANT("+get") },
		{ "ERR Unknown Redis command called from script script: on "
		  "@user_script:2.",
		    SERVER
		    "says: ERR Unknown Redis command called from script" },
	};
	struct session *s = client_open(NULL, NULL);

	assert_string_equal(
	    message(AT_LINE("1"), TOPIC_REQUEST), SERVER "refused: " IN_SCRIPT);
	session_begin(s, &(struct session_request){ .script = &script });
	for (size_t i = 0; i < COUNT(cases); i++)
		assert_string_equal(
		    message(cases[i][0], TOPIC_REQUEST), cases[i][1]);
}

#define WITHOUT_TIME " (use --protocol redis-py on all hosts)"
#define WITHOUT_SUBSCRIBE                                                 \
	" (run works with -n, or with --protocol redis-py on all hosts; " \
	"portalocker does not)"
#define SUBSCRIBE_FAILS(text)                     \
	.request = { .kind = SESSION_SUBSCRIBE }, \
	.rules = { ERROR("SUBSCRIBE", text) }

static const struct step refusals[] = {
	{ .rules = { ERROR("PING", "ERR not here [TIME]") },
	    .result = RESULT_FAILED,
	    .failure = SERVER
	    "refuses TIME in scripts: ERR not here [TIME]" WITHOUT_TIME },
	{ .rules = { ERROR("PING", "NOPERM no [TIME]") },
	    REFUSED,
	    .failure = SERVER
	    "refuses TIME in scripts: NOPERM no [TIME]" WITHOUT_TIME },
	{ .rules = { ERROR("PING", "TRYAGAIN x [TIME]") },
	    .result = RESULT_RETRY,
	    .failure = SERVER "says: TRYAGAIN x [TIME]" },
	{ .rules = { ERROR("PING", IN_SCRIPT " [TIME]") },
	    REFUSED,
	    .failure = NO_PERMISSION "TIME" GRANT("+time") },
	{ SUBSCRIBE_FAILS("ERR unknown command 'SUBSCRIBE'"),
	    .result = RESULT_FAILED, .closed = true,
	    .failure = SERVER "refuses SUBSCRIBE: ERR unknown command "
			      "'SUBSCRIBE'" WITHOUT_SUBSCRIBE },
	{ SUBSCRIBE_FAILS(NO_COMMAND("subscribe")), REFUSED,
	    .failure = NO_PERMISSION "SUBSCRIBE" GRANT("+subscribe") },
	{ .url = AS_USER,
	    .request = { .kind = SESSION_SUBSCRIBE },
	    .rules = { ERROR("AUTH", "ERR no") },
	    REFUSED,
	    .failure = SERVER "refused user 'me': ERR no" },
	{ .rules = { ERROR("PING", "ERR unknown command 'SENTINEL'") },
	    .result = RESULT_FAILED,
	    .status = STATUS_CONFIG,
	    .failure =
		SERVER "is not a Sentinel (check the port, or use redis://)" },
	{ .rules = { ERROR("PING", NO_COMMAND("sentinel")) },
	    REFUSED,
	    .failure = NO_PERMISSION "SENTINEL" GRANT("+sentinel") },
};
TABLE_TEST(a_command_that_nobody_may_use_comes_with_a_way_around, refusals)

#define LIKELY(cause) \
	SERVER "refused: WRONGPASS x (likely cause: the password " cause ")"

TEST(white_space_in_a_wrong_password_is_pointed_out)
{
	static const char *const cases[][2] = {
		{ "pw\n", LIKELY("ends with an extra line break") },
		{ " pw\r", LIKELY("ends with an extra line break") },
		{ " pw ", LIKELY("ends with a space or tab") },
		{ "pw\t", LIKELY("ends with a space or tab") },
		{ " p\nw", LIKELY("begins with a space or tab") },
		{ "\tpw", LIKELY("begins with a space or tab") },
		{ "p\nw", LIKELY("has several lines") },
		{ "p w", WRONG_PASSWORD },
		{ "", WRONG_PASSWORD },
	};
	char expected[200];

	(void)client_open(NULL, NULL);
	for (size_t i = 0; i < COUNT(cases); i++) {
		client.url.login.password = cases[i][0];
		assert_string_equal(
		    message("WRONGPASS x", TOPIC_AUTH), cases[i][1]);
		assert_string_equal(message("DENIED x", TOPIC_AUTH),
		    SERVER "refused: DENIED x");
	}
	(void)open_with_file("pw \n");
	snprintf(expected, sizeof(expected),
	    LIKELY("in '%s' ends with a space or tab"), path);
	assert_string_equal(message("WRONGPASS x", TOPIC_AUTH), expected);
}

#define SENTINEL_ADVICE                                            \
	" (the Sentinels' password: --sentinel-password-file, or " \
	"sentinel_password in the URL)"

TEST(a_refusal_names_the_password_that_is_meant_and_the_hint)
{
	(void)client_open(NULL, NULL);
	client.url.sentinel = true;
	assert_string_equal(message("WRONGPASS x", TOPIC_AUTH),
	    SERVER "refused: WRONGPASS x" SENTINEL_ADVICE);
	assert_string_equal(message("ERR AUTH x", TOPIC_AUTH),
	    SERVER "refused: ERR AUTH x" SENTINEL_ADVICE);
	client.url.login.hint = "a hint";
	assert_string_equal(message("DENIED x", TOPIC_REQUEST),
	    SERVER "refused: DENIED x; a hint");
	assert_string_equal(
	    message("ERR x.", TOPIC_REQUEST), SERVER "says: ERR x");
}

TEST(a_quoted_error_has_no_secret_and_ends_with_a_whole_word)
{
	char error[300], expected[300];

	(void)client_open("redis://:0123456789abcdef@" FIRST, NULL);
	assert_string_equal(
	    message("ERR 0123456789abcdef! 0123456789ab 0123456789a",
		TOPIC_REQUEST),
	    SERVER "says: ERR ***! *** 0123456789a");
	snprintf(error, sizeof(error), "ERR a %0194d", 0);
	snprintf(expected, sizeof(expected), SERVER "says: ERR a %0194d", 0);
	assert_string_equal(message(error, TOPIC_REQUEST), expected);
	snprintf(error, sizeof(error), "ERR a %0195d", 0);
	assert_string_equal(
	    message(error, TOPIC_REQUEST), SERVER "says: ERR a ...");
	snprintf(error, sizeof(error), "ERR One. Two. Three %0200d", 0);
	assert_string_equal(
	    message(error, TOPIC_REQUEST), SERVER "says: ERR One. Two");
	snprintf(error, sizeof(error), "%0250d", 0);
	snprintf(expected, sizeof(expected), SERVER "says: %0200d", 0);
	assert_string_equal(message(error, TOPIC_REQUEST), expected);
}

#define TEN "0123456789"
#define GARBAGE(bytes) .rules = { { .to = "PING", .reply = "!" bytes } }, BREAKS
#define THRICE(text) text text text
#define TOO_LONG "'" FIRST "': reply exceeds 64 KiB"
#define NOT_REDIS SERVER "is not a Redis server: it replied "

static const struct step garbage[] = {
	{ GARBAGE("SSH-2.0\r\nmore"), .failure = NOT_REDIS "'SSH-2.0'" },
	{ GARBAGE("hello\nmore"), .failure = NOT_REDIS "'hello'" },
	{ GARBAGE("\r\nhello"), .failure = NOT_REDIS "'\r\nhello'" },
	{ GARBAGE("\nhello"), .failure = NOT_REDIS "'\nhello'" },
	{ GARBAGE("\x15\x03"),
	    .failure = NOT_REDIS "'\x15\x03' (is it a TLS port?)" },
	{ GARBAGE(TEN TEN TEN TEN TEN TEN "x"),
	    .failure = NOT_REDIS "'" TEN TEN TEN TEN TEN TEN "'" },
	{ GARBAGE("_\r\n"), .failure = NOT_REDIS "'_'" },
	{ GARBAGE(THRICE(THRICE("*1\r\n")) ":1\r\n"),
	    .failure = NOT_REDIS "'*1'" },
	/* What announces too much is not waited for. */
	{ GARBAGE("$2147483647\r\n"), .failure = TOO_LONG },
	{ GARBAGE("*1000000000\r\n"), .failure = TOO_LONG },
	{ GARBAGE("*2\r\n*1000000000\r\n"), .failure = TOO_LONG },
	{ .url = AS_USER,
	    GARBAGE("AUTH secret"),
	    .failure = SERVER "sent an invalid reply: 'AUTH ***'" },
};
TABLE_TEST(what_is_no_reply_is_quoted_up_to_the_end_of_its_line, garbage)

static int
remove_file(void **state)
{
	password_close(&file);
	return scratch_leave(state);
}

RUN_TESTS(.before_all = scratch_enter, .after_all = remove_file,
    .before_each = client_set_up, .after_each = client_tear_down)
