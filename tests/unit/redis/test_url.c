/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=connection sanitized limit=60 */
#include "redis/url/url.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmocka/test.h"

#include "base/error/failure.h"
#include "base/secrets/password.h"

/* The result is valid for the next few calls. */
static struct url
good(const char *text)
{
	static struct url urls[8];
	static size_t count;
	struct url *url = &urls[count++ % 8];
	struct failure f = { 0 };

	url_free(url);
	if (url_parse(text, url, &f) != 0)
		fail_msg("%s: %s", text, f.text);
	return *url;
}

/* TEXT is refused with a sentence that contains WHY and no "hunter". */
static void
bad(const char *text, const char *why)
{
	struct url url;
	struct failure f = { 0 };

	if (url_parse(text, &url, &f) != -1)
		fail_msg("%s: accepted", text);
	assert_int_equal(f.status, STATUS_CONFIG);
	if (strstr(f.text, why) == NULL)
		fail_msg("%s: no '%s' in: %s", text, why, f.text);
	if (strstr(f.text, "hunter") != NULL)
		fail_msg("%s: the secret is in: %s", text, f.text);
}

static void
endpoint_is(const char *text, const char *want)
{
	struct url url = good(text);

	assert_string_equal(url.endpoint, want);
}

TEST(host_alone_is_enough)
{
	struct url u = good("redis://db1");

	assert_string_equal(u.host, "db1");
	assert_string_equal(u.port, "6379");
	assert_int_equal(u.db, 0);
	assert_null(u.login.user);
	assert_null(u.login.password);
	assert_false(u.tls);
	assert_false(u.unix_socket);
	assert_string_equal(u.path, "");
}

TEST(every_part_is_found)
{
	struct url u = good("rediss://ops:hunter2@db1.example:7000/15");

	assert_true(u.tls);
	assert_string_equal(u.login.user, "ops");
	assert_string_equal(u.login.password, "hunter2");
	assert_string_equal(u.host, "db1.example");
	assert_string_equal(u.port, "7000");
	assert_int_equal(u.db, 15);
}

TEST(user_and_password_may_stand_alone)
{
	struct url u = good("redis://:hunter2@h");

	assert_null(u.login.user);
	assert_string_equal(u.login.password, "hunter2");
	u = good("redis://ops@h");
	assert_string_equal(u.login.user, "ops");
	assert_null(u.login.password);
	u = good("redis://ops:@h");
	assert_string_equal(u.login.password, "");
}

TEST(decoding_comes_after_splitting)
{
	struct url u = good("redis://o%40p%3as:h%2Fu%3an%25t%20e%c3%a9r@h/1");

	assert_string_equal(u.login.user, "o@p:s");
	assert_string_equal(u.login.password, "h/u:n%t e\xc3\xa9r");
	assert_string_equal(u.host, "h");
	/* A colon after the first is the password's own. */
	assert_string_equal(good("redis://a:b:c@h").login.password, "b:c");
	/* Nothing is decoded twice. */
	assert_string_equal(good("redis://a:%2541@h").login.password, "%41");
}

TEST(ipv6_stands_in_brackets)
{
	struct url u = good("redis://[::1]:7000/2");

	assert_string_equal(u.host, "::1");
	assert_string_equal(u.port, "7000");
	assert_string_equal(good("redis://[::1]").port, "6379");
	assert_string_equal(
	    good("redis://[fe80::1%25eth0]").host, "fe80::1%eth0");
	bad("redis://::1", "must be enclosed in []");
	bad("redis://::1:6379", "must be enclosed in []");
	bad("redis://fe80::1", "must be enclosed in []");
	bad("redis://[::1", "']' is missing");
	bad("redis://[::1]x", "port");
	endpoint_is("redis://[::1]:", "[::1]:6379");
	bad("redis://[db1]", "not an IPv6 address");
	bad("redis://[]", "not an IPv6 address");
	bad("redis://[127.0.0.1]", "not an IPv6 address");
}

TEST(ports_are_1_to_65535)
{
	assert_string_equal(good("redis://h:1").port, "1");
	assert_string_equal(good("redis://h:65535").port, "65535");
	assert_string_equal(good("redis://h:00080").port, "80");
	bad("redis://h:0", "port");
	bad("redis://h:65536", "port");
	bad("redis://h:99999999999999999999", "port");
	endpoint_is("redis://h:", "h:6379");
	bad("redis://h:-1", "port");
	bad("redis://h:+1", "port");
	bad("redis://h:0x10", "port");
	bad("redis://h:redis", "port");
}

TEST(databases_are_decimal)
{
	assert_int_equal(good("redis://h/").db, 0);
	assert_int_equal(good("redis://h/0").db, 0);
	assert_int_equal(good("redis://h/2147483647").db, 2147483647);
	bad("redis://h/2147483648", "database");
	bad("redis://h/-1", "database");
	bad("redis://h/a", "database");
	assert_int_equal(good("redis://h/1/").db, 1);
	assert_int_equal(good("redis://h//1").db, 1);
	assert_int_equal(good("redis://h/%31").db, 1);
	assert_int_equal(good("redis://h/1?db=2").db, 2);
	assert_int_equal(good("redis://h/1#x").db, 1);
	/* redis-py takes these for 0 and 12. */
	bad("redis://h/1x", "database");
	bad("redis://h/1/2", "database");
	bad("redis://h?db=x", "database");
}

TEST(sockets_by_url_and_by_path)
{
	struct url u = good("/run/redis.sock");

	assert_true(u.unix_socket);
	assert_string_equal(u.path, "/run/redis.sock");
	assert_string_equal(u.host, "");
	/* A bare path is a file name, as it is. */
	assert_string_equal(good("/run/a%20b?c@d").path, "/run/a%20b?c@d");
	u = good("unix://ops:hunter2@/run/a%20b@c.sock?db=3");
	assert_string_equal(u.login.user, "ops");
	assert_string_equal(u.login.password, "hunter2");
	assert_string_equal(u.path, "/run/a b@c.sock");
	assert_int_equal(u.db, 3);
	assert_int_equal(good("unix:///s").db, 0);
	bad("unix://run/redis.sock", "must be absolute");
	bad("unix://", "must be absolute");
	bad("unix:///", "empty");
	assert_int_equal(good("unix:///s?db=3&db=4").db, 3);
	assert_int_equal(good("unix:///s?db=").db, 0);
	assert_int_equal(good("redis+socket:///s?virtual_host=2").db, 2);
	endpoint_is("unix:///s?", "/s");
	endpoint_is("unix:///s#x", "/s");
	endpoint_is("unix:/s", "/s");
	endpoint_is("unix://?path=/a%2525", "/a%25");
	bad("redis://h?path=/s", "needs unix://");
	endpoint_is("unix://localhost/s", "/s");
}

TEST(a_socket_path_has_107_bytes_at_most)
{
	char path[110], text[130];

	memset(path, 'x', sizeof(path));
	path[0] = '/';
	path[107] = '\0';
	assert_string_equal(good(path).path, path);
	snprintf(text, sizeof(text), "unix://%s", path);
	assert_string_equal(good(text).path, path);
	path[107] = 'x';
	path[108] = '\0';
	bad(path, "longer than 107");
	snprintf(text, sizeof(text), "unix://%s", path);
	bad(text, "longer than 107");
}

TEST(too_long_parts_are_refused_not_cut)
{
	static char text[17000];

	snprintf(text, sizeof(text), "redis://%0255d", 1);
	assert_int_equal(strlen(good(text).host), 255);
	snprintf(text, sizeof(text), "redis://%0256d", 1);
	bad(text, "longer than 255");
	snprintf(text, sizeof(text), "redis://:%016384d@h", 1);
	assert_int_equal(strlen(good(text).login.password), 16384);
	snprintf(text, sizeof(text), "redis://:%016385d@h", 1);
	bad(text, "password is longer than 16384");
	snprintf(text, sizeof(text), "redis://h?password=%016385d", 1);
	bad(text, "password is longer than 16384");
}

TEST(odd_characters_are_refused)
{
	bad("", "empty");
	bad(" \n", "empty");
	endpoint_is(" \tredis://h/1 \r\n", "h:6379");
	bad("redis://h /1", "a space");
	bad("redis://h\n/1", "space or a control");
	bad("redis://h\x7f", "space or a control");
	bad("/run/a b", "a space");
	bad("redis://a:b%00@h", "control character in the password");
	bad("redis://a%0a@h", "control character in the user");
	bad("unix:///s%00", "control character in the socket's path");
	bad("redis://h%2F", "invalid character");
	bad("redis://h;i", "invalid character");
	bad("redis://h\xc3\xa9", "invalid character");
}

TEST(sentinels_are_asked_for_the_master)
{
	struct url one, u = good("rediss+sentinel://me:pw@s1,s2:7000,[::1]/db%2F1/3"
				 "?sentinel_username=u&sentinel_password=p%26"
				 "&sentinel_tls=no");

	assert_string_equal(u.several.service, "db/1");
	assert_int_equal(u.db, 3);
	assert_string_equal(u.endpoint, "s1,s2:7000,[::1]/db/1");
	assert_true(url_nth(&u, 0, &one));
	assert_string_equal(one.endpoint, "s1:26379");
	assert_string_equal(one.login.user, "u");
	assert_string_equal(one.login.password, "p&");
	assert_int_equal(one.db, 0);
	assert_false(one.tls);
	assert_true(url_nth(&u, 1, &one));
	assert_string_equal(one.endpoint, "s2:7000");
	assert_true(url_nth(&u, 2, &one));
	assert_string_equal(one.endpoint, "[::1]:26379");
	assert_false(url_nth(&u, 3, &one));
	bad("redis+sentinel://:hunter2@h", "name must follow");
	bad("redis+sentinel://h/", "name must follow");
	bad("redis+sentinel://h,/db", "the host is missing");
	bad("redis+sentinel://h/db/x", "the database is not a number");
	bad("redis+sentinel://h/db?sentinel_password=hunter2&x=hunter2",
	    "unknown parameter 'x'");
	u = good("redis+sentinel://h/db?sentinel_password=a+b&db=2&password=c");
	assert_string_equal(u.several.login.password, "a+b");
	assert_string_equal(u.login.password, "c");
	assert_int_equal(u.db, 2);
	bad("redis+sentinel://h/db?sentinel_tls=hunter2", "neither yes nor no");
	bad("SENTINEL://h/s", "Sentinels are written redis+sentinel://");
}

TEST(one_of_several_hosts_is_the_master)
{
	struct url one, u = good("redis://me:pw@db1,db2:7000/3");

	assert_string_equal(u.several.hosts, "db1,db2:7000");
	assert_string_equal(u.endpoint, "db1,db2:7000");
	assert_string_equal(u.host, "db1");
	assert_true(url_nth(&u, 1, &one));
	assert_string_equal(one.endpoint, "db2:7000");
	assert_string_equal(one.login.user, "me");
	assert_string_equal(one.login.password, "pw");
	assert_int_equal(one.db, 3);
	assert_string_equal(one.several.hosts, "");
	assert_false(url_nth(&u, 2, &one));
	assert_string_equal(good("redis://db1").several.hosts, "");
	bad("redis://a,b,", "the host is missing");
	bad("redis://a,,b", "the host is missing");
	bad("redis://a,b:hunter", "the port is not a number");
	bad("redis://a,a,a,a,a,a,a,a,a,a,a,a,a,a,a,a,a", "more than 16 hosts");
}

TEST(another_server_is_the_same_but_for_its_address)
{
	struct url other, u = good("rediss://me:pw@db1,db2/3");

	assert_true(url_elsewhere(&u, "db9", "7000", &other));
	assert_string_equal(other.endpoint, "db9:7000");
	assert_string_equal(other.login.password, "pw");
	assert_true(other.tls);
	assert_int_equal(other.db, 3);
	assert_true(url_elsewhere(&u, "fe80::1", "7000", &other));
	assert_string_equal(other.endpoint, "[fe80::1]:7000");
	u = good("unix:///run/redis.sock");
	assert_true(url_elsewhere(&u, "db9", "7000", &other));
	assert_false(other.unix_socket);
	assert_false(url_elsewhere(&u, "db9", "0", &other));
	assert_false(url_elsewhere(&u, "db9", "65536", &other));
	assert_false(url_elsewhere(&u, "db9", "", &other));
	assert_false(url_elsewhere(&u, "", "7000", &other));
	assert_false(url_elsewhere(&u, "db 9", "7000", &other));
	assert_false(url_elsewhere(&u, "db9:1", "7000", &other));
	u = good("redis+sentinel://a,b/m");
	assert_true(url_elsewhere(&u, "h", "1", &other));
	assert_true(url_elsewhere(&u, "h", "65535", &other));
	assert_string_equal(other.endpoint, "h:65535");
	assert_string_equal(other.several.service, "");
}

TEST(a_directory_needs_no_server)
{
	assert_string_equal(good("file:/run/lock").directory, "/run/lock");
	assert_string_equal(good("FILE:///run/lock").directory, "/run/lock");
	assert_string_equal(good("file:locks").directory, "locks");
	assert_string_equal(good("file:.").directory, ".");
	assert_string_equal(good("file:/a%20b%3F").directory, "/a b?");
	assert_string_equal(good("redis://h").directory, "");
	endpoint_is("file:///run/lock", "/run/lock");
	bad("file:", "directory is missing");
	bad("file://", "an absolute path");
	bad("file://host/run/lock", "an absolute path");
	bad("file:/a?db=1", "no query");
	bad("file:/a#b", "no query");
}

TEST(other_schemes_are_named)
{
	assert_true(good("valkeys://h").tls);
	assert_true(good("REDISS://h").tls);
	assert_true(good("tls://h").tls);
	bad("http://h",
	    "bad URL: scheme 'http' is neither redis://, rediss://, unix:// "
	    "nor file:");
	bad("redis:h", "neither");
	bad("redis:/h", "neither");
	bad("db1:6379",
	    "bad URL: neither redis://, rediss://, unix:// nor file:, nor an "
	    "absolute path (a server is written redis://HOST:PORT)");
	bad("db1", "neither");
	bad("run/redis.sock", "neither");
}

TEST(a_url_without_a_host_is_refused)
{
	bad("redis://", "the host is missing");
	bad("rediss://", "the host is missing");
	bad("redis://:6379", "the host is missing");
	bad("redis:///2", "the host is missing");
	bad("redis://:pw@", "the host is missing");
	bad("redis://u:p@:7000/1", "the host is missing");
	bad("redis://?host=&port=7", "the host is missing");
	bad("redis://,b", "the host is missing");
	bad("redis+sentinel:///db", "the host is missing");
	bad(":6380,ssl=True", "neither");
	endpoint_is("redis://@h", "h:6379");
	endpoint_is("redis://?host=h&port=7", "h:7");
	endpoint_is("redis://a:1?host=b&port=2", "a:1");
	bad("redis://a,b?port=2", "several hosts");
}

TEST(a_password_need_not_be_encoded)
{
	static const char *const cases[][2] = {
		{ "redis://:p@ss@h", "p@ss" },
		{ "redis://:100%@h", "100%" },
		{ "redis://:%zz%4@h", "%zz%4" },
		{ "redis://:a b+c@h", "a b+c" },
		{ "redis://h?password=p@s/s?", "p@s/s?" },
		{ "redis://h?password=a+b%2Bc%2541", "a b+c%41" },
		{ "redis://:first@h?password=second", "first" },
		{ "redis://u:@h?password=second", "second" },
	};

	for (size_t i = 0; i < COUNT(cases); i++)
		assert_string_equal(
		    good(cases[i][0]).login.password, cases[i][1]);
}

TEST(parameters_become_settings)
{
	struct url u = good("rediss://h?socket_timeout=0.25"
	    "&socket_connect_timeout=1e1&ssl_cert_reqs=CERT_NONE"
	    "&ssl_ca_certs=%2Fca&ssl_certfile=/c&ssl_keyfile=/k&ssl_ca_path=/d"
	    "&ssl_check_hostname=False&ssl_min_version=772&family=0&&protocol=3");

	assert_int_equal(u.wishes.io_ms, 250);
	assert_int_equal(u.wishes.connect_ms, 10000);
	assert_true(u.use.insecure && u.use.any_name);
	assert_string_equal(u.use.cacert, "/ca");
	assert_string_equal(u.use.cert, "/c");
	assert_string_equal(u.use.key, "/k");
	assert_string_equal(u.use.capath, "/d");
	assert_int_equal(u.use.min_version, 772);
	u = good("rediss://h?ssl_cert_reqs=optional&ssl_check_hostname=true");
	assert_false(u.use.insecure || u.use.any_name);
	bad("redis://h?socket_timeout=None", "socket_timeout is not a number");
	bad("redis://h?socket_timeout=-1", "socket_timeout is not a number");
	bad("redis://h?socket_timeout=nan", "socket_timeout is not a number");
	bad("rediss://h?ssl_cert_reqs=hunter2", "ssl_cert_reqs is not");
	bad("rediss://h?ssl_validate_ocsp=True", "not supported");
	bad("rediss://h?ssl_include_verify_flags=VERIFY_CRL_CHECK_LEAF",
	    "revocation lists");
	bad("rediss://h?ssl_include_verify_flags=VERIFY_X509_STRICT,strict",
	    "unknown flag");
	bad("redis://h?ssl_include_verify_flags=VERIFY_DEFAULT", "needs TLS");
	bad("redis://h?ssl_ca_certs=/ca", "ssl_ca_certs needs TLS");
	bad("redis://h?sentinel_password=hunter2", "needs redis+sentinel://");
	bad("redis://h?ssl=true", "'ssl' (TLS is written rediss://)");
	bad("redis://h?password=hunter2&dbb=1", "unknown parameter 'dbb'");
	bad("redis://h?password=a&hunter2", "is written %26");
	bad("redis://h?password=a&hunter2==", "is written %26");
}

TEST(strings_of_other_clients_are_translated)
{
#define FILE_HINT " and give the password with --password-file"
	static const char *const cases[][2] = {
		{ "c.redis.cache.windows.net:6380,password=hunter2/+=,ssl=True,"
		  "abortConnect=False",
		    "rediss://c.redis.cache.windows.net:6380" FILE_HINT },
		{ "c, ssl=true, user=u, password=a,hunter2, defaultDatabase=2",
		    "rediss://u@c:6380/2" FILE_HINT },
		{ "redis:6379,ssl=false", "redis://redis:6379" },
		{ "a,b:26380,serviceName=m", "redis+sentinel://a,b:26380/m" },
		{ "redis:?host[a:26379]&host[b:26379]&redis_sentinel=m&dbindex=3",
		    "redis+sentinel://a:26379,b:26379/m/3" },
		{ "rediss:u:hunter2@?host[a]&host[b]&redis_cluster=1",
		    "rediss://u@a,b" FILE_HINT },
		{ "redis://h:7/1?auth=hunter2", "redis://h:7/1" FILE_HINT },
		{ "redis://h?auth[]=u&auth[]=hunter2", "redis://u@h" FILE_HINT },
		{ "redis://h?auth[pass]=hunter2&auth[user]=u",
		    "redis://u@h" FILE_HINT },
		{ "redis://h?auth[]=hunter2", "redis://h" FILE_HINT },
		{ "redis://hunter2@h?dbindex=4", "redis://h/4" FILE_HINT },
		{ "redis://hunter2@/run/redis.sock/5",
		    "unix:///run/redis.sock?db=5" FILE_HINT },
	};
	struct failure f;
	struct url url;

	for (size_t i = 0; i < COUNT(cases); i++) {
		bad(cases[i][0], "connection string: write ");
		(void)url_parse(cases[i][0], &url, &f);
		assert_string_equal(strstr(f.text, "write ") + 6, cases[i][1]);
	}
}

TEST(a_password_that_breaks_the_url_is_not_shown)
{
	bad("redis://ops:hunter2", "port");
	bad("redis://:hunter2", "the host is missing");
	bad("redis://ops:a@b?hunter2=c@h", "%2F");
	bad("redis://ops:hunter/2@h", "%2F");
	bad("redis://ops:hunter?2@h", "%2F");
	bad("redis://ops:hunter#2@h", "%2F");
	bad("redis://ops:hunter%2@h:x", "port");
	bad("redis://ops:hunter%00@h", "control character");
	bad("redis://ops:hunter 2@h x", "a space");
	bad("redis://ops:hunter2@h:x", "port");
	bad("redis://ops:hunter2@h/x", "database");
	bad("redis://ops:hunter2@[x", "']'");
	bad("unix://ops:hunter2@s", "absolute");
	bad("unix://ops:hunter/2@/s?db=1", "%2F");
	bad("hunter2", "neither");
	bad("ops:hunter2@h", "neither");
	bad("hunter2hunter2hunter2hunter2://h", "neither");
	bad("ops:hunter2://h", "neither");
}

TEST(the_endpoint_has_no_secrets)
{
	endpoint_is("redis://ops:hunter2@db1/3", "db1:6379");
	endpoint_is("redis://[::1]:7000", "[::1]:7000");
	endpoint_is("unix://ops:hunter2@/run/s?db=1", "/run/s");
	endpoint_is("redis://127.0.0.1", "127.0.0.1:6379");
}

static void
refused_as(const char *text, const char *why)
{
	struct failure f = { 0 };
	struct url url;

	assert_int_equal(url_parse(text, &url, &f), -1);
	assert_int_equal(f.status, STATUS_CONFIG);
	assert_memory_equal(f.text, "bad URL: ", 9);
	assert_string_equal(f.text + 9, why);
	assert_null(url.strings);
}

#define NEITHER "neither redis://, rediss://, unix:// nor file:"
#define NO_URL                             \
	NEITHER ", nor an absolute path (a " \
		"server is written redis://HOST:PORT)"
#define BLANK "it contains a space or a control character"
#define UNENCODED                                                       \
	"a '/', '?' or '#' before the '@' (in a user or password they " \
	"are written %2F, %3F, %23)"
#define ODD_PARAMETER "unknown parameter (a '&' in a value is written %26)"
#define BAD_PORT "the port is not a number from 1 to 65535"
#define RELATIVE "a socket's path must be absolute: unix:///run/redis.sock"

static const char *const refusals[][2] = {
	{ "", "it is empty: write it as redis://HOST, or as redis://127.0.0.1 "
	      "if no other host shares the locks" },
	{ "file:/a b", BLANK },
	{ "\x01redis://h", BLANK },
	{ "redis://h#a@b", UNENCODED },
	{ "unix:///s#a@b", UNENCODED },
	{ "redis+sentinel://h/m@x", UNENCODED },
	{ "redis://u@h:x", BAD_PORT },
	{ "redis://?host=h&port=x&password=a@b", BAD_PORT },
	{ "redis://a:x,b", BAD_PORT },
	{ "redis://[::1]1", "no ':' before the port" },
	{ "redis://[::1%00]", "control character in the host" },
	{ "redis://h/%00", "control character in the database" },
	{ "redis://h/x", "the database is not a number from 0 to 2147483647" },
	{ "unix:///s?db=x",
	    "the database is not a number from 0 to 2147483647" },
	{ "redis+sentinel://h/%0a", "control character in the master's name" },
	{ "redis://h?username=%0a", "control character in the username" },
	{ "file:/%0a", "control character in the directory" },
	{ "file:/a?", "a directory has no query and no fragment ('?' is %3F, "
		      "'#' is %23)" },
	{ "redis://a,b?host=c",
	    "host and port cannot be parameters if there are several hosts" },
	{ "unix://?path=s", RELATIVE },
	{ "unix://h/s", RELATIVE },
	{ "/", "the socket's path is empty" },
	{ "unix:s", NO_URL },
	{ "a_b://h", NEITHER },
	{ "a+b.c-01234567890123://h",
	    "scheme 'a+b.c-01234567890123' is " NEITHER },
	{ "a+b.c-012345678901234://h", NEITHER },
	{ "redis://h?tls=1",
	    "unknown parameter 'tls' (TLS is written rediss://)" },
	{ "redis://h?x", "unknown parameter 'x'" },
	{ "redis://h?lib=1", "unknown parameter 'lib'" },
	{ "redis://h?timeouts=1", "unknown parameter 'timeouts'" },
	{ "redis://h?a_.-[]=1", "unknown parameter 'a_.-[]'" },
	{ "redis://h?a!=1", ODD_PARAMETER },
	{ "rediss://h?ssl_password=a&b", ODD_PARAMETER },
	{ "redis://h?password=a&db=1&b", "unknown parameter 'b'" },
	{ "redis://h?db=1&sentinel_tls=no",
	    "sentinel_tls needs redis+sentinel://" },
	{ "redis://h?socket_connect_timeout=1s",
	    "socket_connect_timeout is not a number of seconds" },
	{ "rediss://h?ssl_validate_ocsp=1",
	    "ssl_validate_ocsp is not supported" },
	{ "rediss://h?ssl_validate_ocsp_stapled=1",
	    "ssl_validate_ocsp_stapled is not supported" },
	{ "rediss://h?ssl_min_version=1.2",
	    "ssl_min_version is not a number (771 is TLS 1.2, 772 is TLS 1.3)" },
};

TEST(each_refusal_has_its_own_message)
{
	for (size_t i = 0; i < COUNT(refusals); i++)
		refused_as(refusals[i][0], refusals[i][1]);
}

TEST(each_scheme_has_its_transport)
{
	static const struct {
		const char *text;
		bool tls, socket, sentinels;
	} cases[] = {
		{ .text = "redis+sentinel://h/m", .sentinels = true },
		{ .text = "valkey+sentinel://h/m", .sentinels = true },
		{ .text = "rediss+sentinel://h/m", .tls = true,
		    .sentinels = true },
		{ .text = "valkeys+sentinel://h/m", .tls = true,
		    .sentinels = true },
		{ .text = "redis+socket:///s", .socket = true },
		{ .text = "redis+unix:///s", .socket = true },
		{ .text = "valkey+socket:///s", .socket = true },
		{ .text = "valkey+unix:///s", .socket = true },
		{ .text = "unix:///s", .socket = true },
		{ .text = "tcp://a.b-c_d" },
		{ .text = "valkey://h" },
		{ .text = "Redis://h" },
		{ .text = "UNIX:///s", .socket = true },
	};

	for (size_t i = 0; i < COUNT(cases); i++) {
		struct url one, u = good(cases[i].text);

		assert_int_equal(u.tls, cases[i].tls);
		assert_int_equal(u.several.tls, cases[i].tls);
		assert_int_equal(u.unix_socket, cases[i].socket);
		assert_true(url_nth(&u, 0, &one));
		assert_int_equal(one.sentinel, cases[i].sentinels);
		assert_int_equal(one.tls, cases[i].tls);
		assert_false(url_nth(&u, 1, &one));
	}
}

TEST(each_part_may_be_exactly_as_long_as_its_limit)
{
	static const struct {
		const char *before, *after; /* the zeros ... */
		int most;		    /* ... of which this many fit */
		const char *why;
	} cases[] = {
		{ "redis://", "@h", 255, "the user is longer than 255 bytes" },
		{ "redis://h?username=", "", 255,
		    "the username is longer than 255 bytes" },
		{ "redis+sentinel://h/m?sentinel_username=", "", 255,
		    "the sentinel_username is longer than 255 bytes" },
		{ "redis+sentinel://h/m?sentinel_password=", "", 16384,
		    "the sentinel_password is longer than 16384 bytes" },
		{ "redis+sentinel://h/", "", 127,
		    "the master's name is longer than 127 bytes" },
		{ "redis://a,b:", "1", 1018,
		    "the host list is longer than 1023 bytes" },
		{ "file:", "", 1023, "the directory is longer than 1023 bytes" },
	};
	static char text[17000];
	char why[100];

	for (size_t i = 0; i < COUNT(cases); i++) {
		snprintf(text, sizeof(text), "%s%0*d%s", cases[i].before,
		    cases[i].most, 0, cases[i].after);
		(void)good(text);
		snprintf(text, sizeof(text), "%s%0*d%s", cases[i].before,
		    cases[i].most + 1, 0, cases[i].after);
		refused_as(text, cases[i].why);
	}
	(void)good("redis://a,a,a,a,a,a,a,a,a,a,a,a,a,a,a,a");
	snprintf(text, sizeof(text), "redis://h?%040d", 0);
	snprintf(why, sizeof(why), "unknown parameter '%040d'", 0);
	refused_as(text, why);
	snprintf(text, sizeof(text), "redis://h?%041d", 0);
	refused_as(text, ODD_PARAMETER);
}

TEST(the_url_goes_before_its_query_except_for_the_database)
{
	struct url u = good("redis://a@h/1?username=b&virtual_host=2&db=+3+");

	assert_string_equal(u.login.user, "a");
	assert_int_equal(u.db, 3);
	u = good("redis://h?username=&username=b&username=c&password=%0a%09");
	assert_string_equal(u.login.user, "b");
	assert_string_equal(u.login.password, "\n\t");
	assert_string_equal(good("redis://:%0a@h").login.password, "\n");
	assert_string_equal(good("redis://:p@h?password=q").login.password, "p");
	assert_string_equal(good("redis://a+b:%4g%g4@h").login.user, "a+b");
	assert_string_equal(good("redis://:%4g%g4@h").login.password, "%4g%g4");
	endpoint_is("unix:///a?path=/b", "/a");
	endpoint_is("redis://[::1]?port=7", "[::1]:7");
}

TEST(timeouts_are_rounded_up_and_limited_to_a_year)
{
	static const struct {
		const char *text;
		int64_t ms;
	} cases[] = {
		{ "redis://h?socket_timeout=0", 0 },
		{ "redis://h?socket_timeout=0.00001", 1 },
		{ "redis://h?socket_timeout=1.0011", 1002 },
		{ "redis://h?socket_timeout=31535999", INT64_C(31535999000) },
		{ "redis://h?socket_timeout=inf", INT64_C(31536000000) },
	};

	for (size_t i = 0; i < COUNT(cases); i++) {
		assert_int_equal(good(cases[i].text).wishes.io_ms, cases[i].ms);
		assert_int_equal(good(cases[i].text).wishes.connect_ms, 0);
	}
}

static struct url
with_query(const char *start, const char *rest)
{
	char text[200];

	snprintf(text, sizeof(text), "%s%s", start, rest);
	return good(text);
}

TEST(switches_are_spelled_as_in_redis_py)
{
	static const char *const no[] = { "0", "F", "false", "n", "No" };
	static const char *const yes[] = { "1", "True", "yes" };
	static const char sentinels[] = "redis+sentinel://h/m?sentinel_tls=";
	static const char hostname[] = "rediss://h?ssl_check_hostname=";

	for (size_t i = 0; i < COUNT(no); i++) {
		assert_false(with_query(sentinels, no[i]).several.tls);
		assert_true(with_query(hostname, no[i]).use.any_name);
		(void)with_query("rediss://h?ssl_validate_ocsp=", no[i]);
		(void)with_query("rediss://h?ssl_validate_ocsp_stapled=", no[i]);
	}
	for (size_t i = 0; i < COUNT(yes); i++) {
		struct url one, u = with_query(sentinels, yes[i]);

		assert_true(url_nth(&u, 0, &one));
		assert_true(one.tls);
		assert_false(u.tls);
		assert_false(with_query(hostname, yes[i]).use.any_name);
	}
	assert_false(with_query(hostname, "fals").use.any_name);
	(void)with_query(sentinels, "yes&ssl_ca_certs=/ca");
}

TEST(verification_is_relaxed_only_on_request)
{
	static const char reqs[] = "rediss://h?ssl_cert_reqs=";
	static const char flags[] = "rediss://h?ssl_include_verify_flags=";
	struct url u = good("rediss://h?ssl_ca_data=a&ssl_password=b"
			    "&ssl_ciphers=c");

	assert_string_equal(u.use.cadata, "a");
	assert_string_equal(u.use.passphrase, "b");
	assert_string_equal(u.use.ciphers, "c");
	assert_false(u.use.insecure || u.use.any_name || u.wishes.verification);
	assert_true(with_query(reqs, "ssl.CERT_NONE").use.insecure);
	assert_false(with_query(reqs, "CERT_REQUIRED").use.insecure);
	assert_true(with_query(reqs, "required").wishes.verification);
	assert_int_equal(with_query(flags, "VERIFY_DEFAULT").use.verify_flags, 0);
	u = with_query(flags, "[VERIFY_X509_STRICT,+VERIFY_X509_PARTIAL_CHAIN]");
	assert_int_equal(u.use.verify_flags, 0x80020);
	u = with_query(flags, "VERIFY_ALLOW_PROXY_CERTS");
	assert_int_equal(u.use.verify_flags, 0x40);
	u = with_query(flags, "VERIFY_X509_TRUSTED_FIRST");
	assert_int_equal(u.use.verify_flags, 0x8000);
}

TEST(parameters_that_tune_other_clients_are_ignored)
{
	static const char *const names[] = { "client_name", "connectionName",
		"decode_responses", "dial_timeout", "encoding",
		"encoding_errors", "family", "health_check_interval", "lazy",
		"legacy_responses", "lib_name", "lib_version",
		"max_connections", "max_retries", "min_idle_conns",
		"persistent", "pool_size", "pool_timeout", "protocol",
		"read_timeout", "retry_interval", "retry_on_error",
		"retry_on_timeout", "socket_keepalive",
		"socket_keepalive_options", "socket_read_size", "socket_type",
		"ssl_exclude_verify_flags", "tcp_keepalive", "timeout",
		"write_timeout" };

	for (size_t i = 0; i < COUNT(names); i++) {
		char query[64];

		snprintf(query, sizeof(query), "%s=1&db=2", names[i]);
		assert_int_equal(with_query("redis://h?", query).db, 2);
	}
}

#define AZURE "this is an Azure or .NET connection string: write "
#define SYMFONY "this is a Symfony connection string: write "

static const char *const translations[][2] = {
	{ "h,ssl=true,serviceName=m", AZURE "rediss+sentinel://h/m" },
	{ "a,b,SSL = True", AZURE "rediss://a,b" },
	{ "h:1,ssl=true", AZURE "rediss://h:1" },
	{ "h,ssl=no", AZURE "redis://h" },
	{ "[::1],[::2]:7,a.b-c_d,x=1", AZURE "redis://[::1],[::2]:7,a.b-c_d" },
	{ "a,,b:0,c:65536,d:x,e!,f:65535,x=1,g", AZURE "redis://a,f:65535" },
	{ "h,user=a.b-c_d,serviceName=e.f-g_h",
	    AZURE "redis+sentinel://a.b-c_d@h/e.f-g_h" },
	{ "valkey://h?cluster=1", SYMFONY "redis://h" },
	{ "valkeys://h/?sentinel_master=m", SYMFONY "rediss+sentinel://h/m" },
	{ "redis://h/0?auth=p", SYMFONY "redis://h/0" FILE_HINT },
	{ "redis://7?dbindex=1&x=2", SYMFONY "redis://7/1" },
	{ "redis://h?auth[user]=u", SYMFONY "redis://u@h" },
	{ "redis://h?auth=p&auth[]=q", SYMFONY "redis://h" FILE_HINT },
	{ "redis://h?auth[]=p&auth[pass]=q", SYMFONY "redis://h" FILE_HINT },
	{ "redis://h?auth=p@q", SYMFONY "redis://h" FILE_HINT },
	{ "redis://u:p@h:1?auth=p@q", SYMFONY "redis://u@h:1" FILE_HINT },
	{ "redis:?host[/run/a-b_c.sock:]&redis_sentinel=m",
	    SYMFONY "unix:///run/a-b_c.sock" },
	{ "redis://u:p@/run/r.sock", SYMFONY "unix://u@/run/r.sock" FILE_HINT },
	{ "redis:/r.sock", SYMFONY "unix:///r.sock" },
	/* What may be a part of a password is not repeated. */
	{ "a,b", NO_URL },
	{ "password=p", NO_URL },
	{ "h,user=a!", NO_URL },
	{ "h,serviceName=a!", NO_URL },
	{ "h,defaultDatabase=a-b", NO_URL },
	{ "redis:/r!.sock", NO_URL },
	{ "redis:/socket", NO_URL },
	{ "redis://u:1?auth=p@h", UNENCODED },
	{ "http://h,a,ssl=true", "scheme 'http' is " NEITHER },
};

TEST(a_translation_has_only_what_cannot_be_a_password)
{
	for (size_t i = 0; i < COUNT(translations);
	     i++)
		refused_as(translations[i][0], translations[i][1]);
}

TEST(secrets_go_only_to_servers_that_their_url_names)
{
	static const struct {
		const char *known, *other;
		bool covered, same;
	} cases[] = {
		{ "redis://a/1", "redis://A:6379/2", .covered = true },
		{ "redis://a,b,c", "redis://c,a", .covered = true, .same = true },
		{ "redis://a,b", "redis://a,c", .same = true },
		{ "redis://a,b", "redis://c,a", .same = true },
		{ "redis://a", "redis://a:1", .covered = false },
		{ "redis://DB1", "valkey://u:p@db1:6379/0?family=0",
		    .covered = true, .same = true },
		{ "redis://a", "redis://b", .covered = false },
		{ "redis://a", "redis+sentinel://a:6379/m", .covered = false },
		{ "redis+sentinel://a/m", "redis://a:26379", .covered = false },
		{ "redis+sentinel://a,b/m", "redis+sentinel://a,c/m",
		    .same = true },
		{ "file:/a", "file:/b", .covered = false },
		{ "rediss://a", "redis://a", .same = true },
		{ "redis://localhost", "redis://[::1]", .same = true },
		{ "redis://127.0.0.1", "redis://localhost", .same = true },
		{ "redis://127.0.0.2", "redis://localhost", .covered = false },
		{ "/s", "unix:///s", .covered = true, .same = true },
		{ "/s", "/t", .covered = false },
		{ "file:/a", "file:/a", .same = true },
		{ "redis+sentinel://a,b/m", "redis+sentinel://b/m",
		    .covered = true, .same = true },
		{ "redis+sentinel://a/m", "redis+sentinel://a/n",
		    .covered = false },
		{ "rediss+sentinel://a/m",
		    "rediss+sentinel://a/m?sentinel_tls=no", .same = true },
		{ "rediss+sentinel://a/m",
		    "redis+sentinel://a/m?sentinel_tls=yes", .same = true },
	};

	for (size_t i = 0; i < COUNT(cases); i++) {
		struct url a = good(cases[i].known), b = good(cases[i].other);

		if (url_covers(&a, &b) != cases[i].covered ||
		    url_is_same(&a, &b) != cases[i].same)
			fail_msg("%s and %s", cases[i].known, cases[i].other);
	}
}

TEST(an_empty_password_is_no_secret_and_a_hint_is_optional)
{
	struct failure f = { .status = STATUS_REFUSED, .text = "refused" };
	struct password file = { 0 };

	assert_false(url_has_secret(&(struct url_login){ .user = "u" }));
	assert_false(url_has_secret(&(struct url_login){ .password = "" }));
	assert_true(url_has_secret(&(struct url_login){ .password = "p" }));
	assert_true(url_has_secret(&(struct url_login){ .file = &file }));
	url_add_hint(NULL, "hint");
	url_add_hint(&f, NULL);
	url_add_hint(&f, "hint");
	assert_string_equal(f.text, "refused; hint");
	assert_int_equal(f.status, STATUS_REFUSED);
}

RUN_TESTS()
