/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=options,connection sanitized limit=60 */
/* The connection that follows from the call, the environment and a file. */
#include "options/call.h"

#include "base/error/failure.h"
#include "base/secrets/password.h"
#include "lock/backend.h"
#include "options/reload.h"
#include "options/show.h"
#include "redis/url/url.h"

#define EXPOSED                                                                \
	": anyone on the network path can read and change the traffic to the " \
	"server"
#define IN_PS                                                   \
	" can be read by every user of this machine (ps): use " \
	"--password-file or NETFLOCK_URL"
#define LOCAL "redis://127.0.0.1 if no other host shares the locks"
#define NO_SERVER(file)                                                     \
	"no server is named: add 'url = redis://HOST' to " file " (" LOCAL  \
	"), or set NETFLOCK_URL, which cron, sudo and systemd do not pass " \
	"on"
#define UNNAMED NO_SERVER("/etc/netflock.conf")
#define EXAMPLES ": write it as redis://HOST, or as " LOCAL
#define NO_HOST ": bad URL: the host is missing" EXAMPLES
#define EMPTY ": bad URL: it is empty" EXAMPLES
#define NEEDS_TLS " needs a server with TLS: --url rediss://..."
#define OVERRIDDEN " in 'conf' is ignored, because another source overrides it"
#define UNUSABLE " in 'conf' is ignored, because it is incomplete or unreadable"
#define DIFFERS                                                              \
	" in 'conf' is ignored, because --url differs from the url of that " \
	"file"
#define LOGIN "user = app\npassword-file = ~/pw"
#define CLIENT "cert = ~/pw\nkey = ~/pw2"
#define OWN_FILE "; remove it, or give this job a file of its own (--config)"
#define ONLY_REDIS_URL                                                    \
	"no server is named, and netflock does not read REDIS_URL: set "  \
	"NETFLOCK_URL=\"$REDIS_URL\" if all hosts share that server, or " \
	"add 'url = redis://HOST' to /etc/netflock.conf"

static void
add_string(struct text *out, const char *name, const char *value)
{
	if (value != NULL)
		ADD_WORD(out, "%s=%s", name, value);
}

#define STRING(of, member) add_string(out, #member, (of)->member)

static void
add_login(struct text *out, const struct url_login *login)
{
	STRING(login, user);
	STRING(login, password);
	if (login->file != NULL)
		ADD_WORD(
		    out, "file=%s:%s", login->file->path, login->file->current);
	if (login->optional != URL_OPTIONAL_NONE)
		ADD_WORD(out, "optional=%s",
		    login->optional == URL_OPTIONAL_ALL ? "all" : "user");
	STRING(login, hint);
}

static void
add_servers(struct text *out, const struct url *url)
{
	for (; url != NULL; url = url->next) {
		const struct url_tls *tls = &url->use;

		ADD_WORD(out, "[%s]",
		    url->several.service[0] != '\0' ? url->several.service
						    : url->endpoint);
		add_login(out, &url->login);
		if (url->several.service[0] != '\0') {
			ADD_WORD(out, "[sentinels]");
			add_login(out, &url->several.login);
		}
		STRING(tls, cacert);
		STRING(tls, capath);
		STRING(tls, cadata);
		STRING(tls, cert);
		STRING(tls, key);
		STRING(tls, passphrase);
		STRING(tls, sni);
		STRING(tls, bundle);
		if (tls->insecure)
			ADD_WORD(out, "insecure");
		STRING(tls, ca_hint);
		STRING(tls, cert_hint);
		STRING(tls, name_hint);
	}
}

static void
describe_access(struct text *out)
{
	add_servers(out, options_server(parsed)->url);
	add_servers(out, options_fallback(parsed)->url);
}

CALLS_TEST(a_call_is_refused_unless_it_names_the_host_of_its_server,
    describe_access,
    { .line = "NETFLOCK_URL= -q a c", .config_error = UNNAMED NOT_RUN },
    { .line = "NETFLOCK_URL= --cacert=ca a c",
	.config_error = UNNAMED NOT_RUN },
    { .line = "NETFLOCK_URL= --fallback=/b a c",
	.config_error = UNNAMED NOT_RUN },
    { .config = "ttl = 1m",
	.line = "NETFLOCK_URL= REDIS_URL= status",
	.config_error = NO_SERVER("conf") },
    { .line = "'NETFLOCK_URL= ' REDIS_URL=/a status",
	.config_error = "$NETFLOCK_URL" EMPTY },
    { .line = "-u /a --url ' ' --url ' ' status",
	.config_error = "--url" EMPTY },
    { .line = "NETFLOCK_URL=redis://:6379 status",
	.config_error = "$NETFLOCK_URL" NO_HOST },
    { .line = "-u redis://a -u redis:// -u redis://c status",
	.config_error = "--url" NO_HOST },
    { .config = "url = redis://",
	.line = "status",
	.config_error = "conf:1: url" NO_HOST },
    { .line = "--fallback=redis:// a c",
	.config_error = "--fallback" NO_HOST NOT_RUN },
    { .line = "NETFLOCK_URL=redis://127.0.0.1 a c",
	.result = "[127.0.0.1:6379]" },
    { .line = "NETFLOCK_URL= REDIS_URL=redis://:x@b -q a c",
	.config_error = ONLY_REDIS_URL NOT_RUN },
    { .config = "url = redis://a",
	.line = "NETFLOCK_URL= REDIS_URL=redis://:x@b a c",
	.result = "[a:6379]" })

CALLS_TEST(the_servers_are_checked_and_their_source_is_named, describe_access,
    { .line = "-u /a -u /b -u /c -u /d -u /e -u /f -u /g status",
	.result = "[/a] [/b] [/c] [/d] [/e] [/f] [/g]" },
    { .line = "-u /a -u /b status",
	.config_error = "--url: 2 servers cannot form a quorum: name an "
			"odd number, at least 3" },
    { .line = "-u /a -u /b -u /b status",
	.config_error = "--url: '/b' is named twice: it has only one vote" },
    { .line = "-u redis://a -u redis://b -u redis://me:pw@a/1 status",
	.config_error =
	    "--url: 'a:6379' is named twice: it has only one vote" },
    { .line = "'NETFLOCK_URL=/1 /2 /3 /4 /5 /6 /7 /8 /9' status",
	.config_error = "$NETFLOCK_URL: more than 7 servers" },
    { .line = "-u file:/a -u /b status",
	.config_error = "--url: the directory '/a' cannot be one of "
			"several servers" },
    { .line = "-u /a -u redis://b,c -u /d status",
	.config_error = "--url: 'b,c' cannot be one of several servers: name "
			"one host, without replicas, Sentinels or a cluster" },
    { .line = "NETFLOCK_URL=file:d status",
	.config_error = "$NETFLOCK_URL: 'd' is not an absolute path" },
    { .config = "url = file:d",
	.line = "status",
	.config_error = "conf:1: url: 'd' is not an absolute path" },
    { .config = "fallback = file:d",
	.line = "doctor",
	.config_error = "conf:1: fallback: 'd' is not an absolute path" },
    { .line = "doctor --fallback '/a /b /c'",
	.config_error = "--fallback: more than 1 server" },
    { .line = "--fallback=redis://:x@b a c",
	.result = "[/nonexistent] [b:6379] password=x",
	.said = "a: the password in --fallback" IN_PS },
    { .config = "url = redis://:x@h",
	.line = "a c",
	.result = "[h:6379] password=x" })

static void
add_connection(struct text *out, const struct connection *c)
{
	ADD_WORD(out, "%s '%s' connect=%lld%s io=%lld", c->backend->name,
	    c->prefix, (long long)c->connect_ms,
	    c == options_server(parsed) && c->sets_connect ? "!" : "",
	    (long long)c->io_ms);
	if (c->replicas_ms != INT64_MAX)
		ADD_WORD(out, "replicas=%d:%lld", c->replicas,
		    (long long)c->replicas_ms);
}

/* A "!" marks a connect timeout of the server that is not just the default. */
static void
describe_connections(struct text *out)
{
	add_connection(out, options_server(parsed));
	ADD_WORD(out, "request=%lld",
	    (long long)(options_lease(parsed)->terms.io / DEADLINE_MS));
	if (options_fallback(parsed)->url != NULL)
		add_connection(out, options_fallback(parsed));
}

#define OURS "netflock 'netflock' "
#define TIMEOUTS "redis://h?socket_timeout=4&socket_connect_timeout=7"

CALLS_TEST(the_timeouts_of_a_url_apply_unless_a_source_as_strong_has_the_option,
    describe_connections,
    { .line = "a c", .result = OURS "connect=5000 io=-1 request=2000" },
    { .line = "-u " TIMEOUTS " a c",
	.result = OURS "connect=7000! io=4000 request=4000" },
    { .line = "-u " TIMEOUTS " --io-timeout=1 a c",
	.result = OURS "connect=7000! io=1000 request=1000" },
    { .line = "-u " TIMEOUTS " --connect-timeout=1 a c",
	.result = OURS "connect=1000! io=4000 request=4000" },
    { .config = "io-timeout = 1\nconnect-timeout = 1",
	.line = "NETFLOCK_URL=" TIMEOUTS " a c",
	.result = OURS "connect=7000! io=4000 request=4000" },
    { .line = "NETFLOCK_URL=" TIMEOUTS " --io-timeout=1 a c",
	.result = OURS "connect=7000! io=1000 request=1000" },
    { .config = "url = " TIMEOUTS "\nconnect-timeout = 1",
	.line = "a c",
	.result = OURS "connect=1000! io=4000 request=4000" },
    { .line = "-u "
	      "redis://"
	      "h?socket_timeout=0.001&socket_connect_timeout=0.001 "
	      "status",
	.result = OURS "connect=1! io=1 request=0" },
    /* A sixth of the lease at most, and only if everything else
       still fits. */
    { .line = "-u redis://h?socket_timeout=60 a c",
	.result = OURS "connect=5000 io=5000 request=5000" },
    { .line = "-u redis://h?socket_timeout=60 status",
	.result = OURS "connect=5000 io=60000 request=0" },
    { .line = "-u redis://h?socket_timeout=60 -k23 a c",
	.result = OURS "connect=5000 io=-1 request=2000" },
    { .line = "-u redis://h?socket_timeout=1 "
	      "--wait-replicas=2:500ms a c",
	.result = OURS "connect=5000 io=1000 replicas=2:500 request=1000" },
    { .line = "-u redis://h?socket_timeout=1 "
	      "--wait-replicas=2:501ms a c",
	.result = OURS "connect=5000 io=-1 replicas=2:501 request=2000" },
    { .line = "-u "
	      "redis://a?socket_timeout=1&socket_connect_timeout=1 "
	      "-u " TIMEOUTS " -u "
	      "redis://c?socket_timeout=3&socket_connect_timeout=3 "
	      "a c",
	.result = "given several times '' connect=7000! io=4000 "
		  "request=4000" },
    { .line = "--fallback=" TIMEOUTS " a c",
	.result = OURS "connect=5000 io=-1 request=2000 " OURS
		       "connect=7000 io=-1" },
    { .line = "-u " TIMEOUTS " --fallback=file:d --prefix=p a c",
	.result = "netflock 'p' connect=7000! io=4000 request=4000 "
		  "file: 'p' connect=5000 io=4000" },
    { .config = "url = /a\nprefix = p",
	.line = "-u /b status",
	.result = "netflock 'p' connect=5000 io=-1 request=0" },
    { .line = "--protocol=redis-py --fallback=/b a c",
	.result = "redis-py '' connect=5000 io=-1 request=2000 "
		  "redis-py '' connect=5000 io=-1" },
    { .line = "'NETFLOCK_URL= file:/d' status",
	.result = "file: 'netflock' connect=5000 io=-1 request=0" })

#define NO_PASSWORD " has no password: use --password-file or REDISCLI_AUTH"
#define NO_FILE \
	"cannot open the password file '/none': No such file or directory"

CALLS_TEST(a_password_comes_from_the_url_or_a_file_or_the_environment,
    describe_access,
    { .line = "REDISCLI_AUTH=env -u redis://u@h --password-file=pw "
	      "status",
	.result = "[h:6379] user=u file=pw:one" },
    { .line = "REDISCLI_AUTH=env -u redis://u@h --user=v status",
	.result = "[h:6379] user=v password=env" },
    { .line = "NETFLOCK_URL=redis://u:x@h REDISCLI_AUTH=env "
	      "--password-file=none status",
	.result = "[h:6379] user=u password=x" },
    { .line = "NETFLOCK_URL=redis://u:@h --user=v status",
	.result = "[h:6379] user=v password=" },
    { .line = "--user=u a c", .usage_error = "--user u" NO_PASSWORD },
    { .config = "user = u",
	.line = "status",
	.config_error = "conf:1: --user u" NO_PASSWORD },
    { .line = "--password-file=/none a c", .config_error = NO_FILE NOT_RUN },
    { .config = "url = /a\npassword-file = /none",
	.line = "status",
	.config_error = "conf:2: " NO_FILE },
    { .line = "-u /a -u /b -u /c --password-file=pw status",
	.result = "[/a] file=pw:one [/b] file=pw:one [/c] file=pw:one" },
    { .line = "-u /a --fallback=/b --user=u --password-file=pw a c",
	.result = "[/a] user=u file=pw:one [/b]" },
    { .line = "REDISCLI_AUTH=env -u /a --fallback=/b a c",
	.result = "[/a] password=env [/b]" },
    { .line = "-u redis+sentinel://h/m --password-file=pw "
	      "--sentinel-password-file=pw2 status",
	.result = "[m] file=pw:one [sentinels] file=pw2:two" },
    { .line = "NETFLOCK_URL=redis+sentinel://h/m?sentinel_password=x "
	      "--sentinel-password-file=none status",
	.result = "[m] [sentinels] password=x" },
    { .config = "sentinel-password-file = /none",
	.line = "-u /a status",
	.result = "[/a]" },
    { .line = "--sentinel-password-file=pw status",
	.usage_error = "--sentinel-password-file needs Sentinels: --url "
		       "redis+sentinel://..." },
    { .config = "sentinel-password-file = /none",
	.line = "-u redis+sentinel://h/m status",
	.config_error = "conf:1: " NO_FILE })

TEST(the_servers_of_a_quorum_share_a_password_that_a_pipe_gives_once)
{
	char line[100];
	int ends[2];

	assert_int_equal(pipe(ends), 0);
	assert_int_equal(write(ends[1], "x\n", 2), 2);
	close(ends[1]);
	snprintf(line, sizeof(line),
	    "-u /a -u /b -u /c --password-file=/proc/self/fd/%d status",
	    ends[0]);
	PARSE(.line = line);
	assert_string_equal(
	    options_server(parsed)->url->next->login.file->current, "x");
	close(ends[0]);
}

#define PATHS "-u rediss://h?ssl_ca_path=d --cert=c --key=/k --password-file=pw"
#define ANCHORED "[h:6379] file=~/pw:one capath=~/d cert=~/c key=/k"

TEST(paths_become_absolute_for_a_keeper_in_the_background)
{
	static const struct call calls[] = {
		{ .line = PATHS " acquire -t30 a",
		    .result = "[h:6379] file=pw:one capath=d cert=c key=/k" },
		{ .line = PATHS " acquire --pid=2147483647 a",
		    .result = ANCHORED },
		{ .line = PATHS " 0", .result = ANCHORED },
		{ .line = "-u rediss://h --cacert=a --cert=/c --key=k 0",
		    .result = "[h:6379] cacert=~/a cert=/c key=~/k" },
	};

	assert_non_null(freopen("pw", "r", stdin));
	CHECK_CALLS(calls, describe_access);
}

#define TLS_QUERY \
	"rediss://h?ssl_ca_certs=a&ssl_ca_path=d&ssl_ca_data=p&ssl_certfile=c"

CALLS_TEST(
    the_tls_parameters_of_a_url_apply_unless_a_source_as_strong_has_the_option,
    describe_access,
    { .line = "-u " TLS_QUERY " status",
	.result = "[h:6379] cacert=a capath=d cadata=p cert=c key=c" },
    { .line = "-u " TLS_QUERY "&ssl_keyfile=k --cacert=A status",
	.result = "[h:6379] cacert=A cert=c key=k" },
    { .line = "-u " TLS_QUERY " --cert=C --key=K status",
	.result = "[h:6379] cacert=a capath=d cadata=p cert=C key=K" },
    { .line = "-u " TLS_QUERY " --cert=C status",
	.usage_error = "--cert and --key need each other (it may be the "
		       "same file)" },
    { .config = "cacert = /A\ncert = /C\nkey = /K",
	.line = "-u " TLS_QUERY " status",
	.result = "[h:6379] cacert=a capath=d cadata=p cert=c key=c" },
    { .config = "cert = /C",
	.line = "-u rediss://h status",
	.config_error = "conf:1: --cert and --key need each other (it may "
			"be the same file)" },
    { .line = "-u rediss://h?ssl_keyfile=k status",
	.config_error = "ssl_keyfile in the URL needs ssl_certfile" },
    { .line = "-u rediss://h --key=k status",
	.usage_error = "--cert and --key need each other (it may be the "
		       "same file)" },
    { .line = "-u redis+sentinel://h/m?sentinel_tls=yes --cacert=A "
	      "status",
	.result = "[m] [sentinels] cacert=A" },
    { .line = "SSL_CERT_FILE= -u rediss://h status",
	.result = "[h:6379] bundle=" },
    { .line = "SSL_CERT_FILE=b -u rediss://h --sni=n status",
	.result = "[h:6379] sni=n bundle=b" },
    { .line = "-u redis://h --sni=n status", .usage_error = "--sni" NEEDS_TLS },
    { .config = "cert = /C",
	.line = "status",
	.config_error = "conf:1: --cert" NEEDS_TLS },
    { .line = "-u redis://h --key=k status", .usage_error = "--key" NEEDS_TLS },
    { .line = "-u rediss://a -u rediss://b -u /c --cacert=A status",
	.usage_error = "--cacert" NEEDS_TLS },
    { .line = "-u rediss://h --fallback=rediss://b --cacert=A a c",
	.result = "[h:6379] cacert=A [b:6379] cacert=A" },
    { .line = "-u rediss://h --fallback=/b --cacert=A a c",
	.result = "[h:6379] cacert=A [/b] cacert=A" },
    { .line = "-u /a --fallback=rediss://b?ssl_keyfile=k doctor",
	.config_error = "ssl_keyfile in the URL needs ssl_certfile" })

CALLS_TEST(a_connection_without_verification_is_warned_of_once, describe_access,
    { .line = "-u rediss://h?ssl_cert_reqs=none a c",
	.result = "[h:6379] insecure",
	.said = "a: ssl_cert_reqs=none" EXPOSED },
    { .line = "-u rediss://a?ssl_cert_reqs=none -u rediss://b -u "
	      "rediss://c status",
	.result = "[a:6379] insecure [b:6379] [c:6379]",
	.said = "ssl_cert_reqs=none" EXPOSED },
    { .line = "-u rediss://h?ssl_cert_reqs=required --insecure "
	      "status",
	.result = "[h:6379] insecure",
	.said = "--insecure" EXPOSED },
    { .config = "insecure = yes",
	.line = "-u rediss://h?ssl_cert_reqs=required status",
	.result = "[h:6379]" },
    { .line = "-u rediss://h --fallback=rediss://b --insecure a c",
	.result = "[h:6379] insecure [b:6379] insecure",
	.said = "a: --insecure" EXPOSED },
    { .line = "-u /a --fallback=rediss://b?ssl_cert_reqs=none a c",
	.result = "[/a] [b:6379] insecure",
	.said = "a: ssl_cert_reqs=none" EXPOSED })

CALLS_TEST(a_url_inherits_the_login_of_the_same_server, describe_access,
    { .config = "url = /a\n" LOGIN,
	.line = "status",
	.result = "[/a] user=app file=~/pw:one" },
    { .config = "url = /a\n" LOGIN,
	.line = "-u /a status",
	.result = "[/a] user=app file=~/pw:one optional=all" },
    { .config = "url = /a\n" LOGIN,
	.line = "-u /a --user=me status",
	.result = "[/a] user=me file=~/pw:one" },
    { .config = "url = /a\n" LOGIN,
	.line = "-u unix://app@/a status",
	.result = "[/a] user=app file=~/pw:one" },
    { .config = "url = /a\npassword-file = ~/pw",
	.line = "-u unix://default@/a status",
	.result = "[/a] user=default file=~/pw:one" },
    { .config = "url = unix://u:x@/a",
	.line = "-u /a status",
	.result = "[/a] user=u password=x optional=all" },
    { .config = "url = unix://u:x@/a",
	.line = "NETFLOCK_URL=unix://:x@/a status",
	.result = "[/a] user=u password=x optional=user" },
    { .config = "url = unix://u:x@/a",
	.line = "-u unix://u@/a status",
	.result = "[/a] user=u password=x" },
    { .config = "url = unix://:x@/a\npassword-file = ~/empty",
	.line = "-u /a status",
	.result = "[/a] password=x optional=all" },
    { .config = "url = unix://:x@/a\nuser = app",
	.line = "-u /a status",
	.result = "[/a] user=app password=x optional=all" },
    { .config = "url = /a unix://:y@/b unix://:z@/c",
	.line = "-u /c -u /a -u /b status",
	.result = "[/c] password=z optional=all [/a] optional=all "
		  "[/b] password=y optional=all" },
    { .config = "url = "
		"redis+sentinel://h/"
		"m?sentinel_username=s&sentinel_password=x",
	.line = "-u redis+sentinel://h/m status",
	.result = "[m] [sentinels] user=s password=x optional=all" },
    { .config = "url = redis+sentinel://h/m\nsentinel-password-file = "
		"~/pw2",
	.line = "-u redis+sentinel://h/m status",
	.result = "[m] [sentinels] file=~/pw2:two optional=all" },
    { .config = "url = rediss://h?ssl_check_hostname=false\n" LOGIN,
	.line = "-u rediss://h?ssl_check_hostname=false status",
	.result = "[h:6379] user=app file=~/pw:one optional=all" },
    { .config = "url = rediss://h\n" LOGIN "\ninsecure = yes",
	.line = "-q -u rediss://h?ssl_cert_reqs=none status a",
	.result = "[h:6379] user=app file=~/pw:one optional=all "
		  "insecure ca_hint=insecure" OVERRIDDEN })

CALLS_TEST(a_login_that_is_not_inherited_leaves_a_hint, describe_access,
    { .config = "url = /a", .line = "-u /b status", .result = "[/b]" },
    { .config = "url = rediss://h\n" LOGIN,
	.line = "-q -u rediss://h?ssl_cert_reqs=none status a",
	.result = "[h:6379] hint=the login" DIFFERS " insecure" },
    { .config = "url = rediss://h\n" LOGIN,
	.line = "-u rediss://h?ssl_check_hostname=false status",
	.result = "[h:6379] hint=the login" DIFFERS },
    { .config = "url = /a\n" LOGIN,
	.line = "-u /b status",
	.result = "[/b] hint=the login" DIFFERS },
    { .config = "url = /a /b unix://:x@/c",
	.line = "-u /d -u /b -u /c status",
	.result = "[/d] hint=the login" DIFFERS " [/b] hint=the login" DIFFERS
		  " [/c] hint=the login" DIFFERS },
    { .config = "url = redis+sentinel://h/m\n"
		"sentinel-password-file = ~/pw",
	.line = "-u redis+sentinel://b/m status",
	.result = "[m] [sentinels] hint=the Sentinel login" DIFFERS },
    { .config = "url = /a\n" LOGIN,
	.line = "-u /b --password-file=pw2 status",
	.result = "[/b] file=pw2:two" },
    { .config = "url = /a\n" LOGIN,
	.line = "-u /a --password-file=pw2 status",
	.result = "[/a] file=pw2:two hint=the login" OVERRIDDEN },
    { .config = "url = /a\n" LOGIN,
	.line = "-u unix://me@/a status",
	.result = "[/a] user=me hint=the login" OVERRIDDEN },
    { .config = "url = unix://u:x@/a",
	.line = "NETFLOCK_URL=unix://:y@/a status",
	.result = "[/a] password=y hint=the login" OVERRIDDEN },
    { .config = "url = /a\n" LOGIN,
	.line = "NETFLOCK_URL=unix://:y@/a status",
	.result = "[/a] password=y hint=the login" OVERRIDDEN },
    { .config = "url = /a\n" LOGIN,
	.line = "REDISCLI_AUTH=env -u /a status",
	.result = "[/a] password=env hint=the login" OVERRIDDEN },
    { .config = "url = /a\nuser = app",
	.line = "-u /a status",
	.result = "[/a] hint=the login" UNUSABLE },
    { .config = "url = /a\npassword-file = ~/empty",
	.line = "-u /a status",
	.result = "[/a] hint=the login in 'conf' is ignored, "
		  "because password file '~/empty' is empty" },
    { .config = "url = redis+sentinel://h/m\nsentinel-password-file = "
		"/none",
	.line = "REDISCLI_AUTH=x -u redis+sentinel://h/m status",
	.result = "[m] password=x [sentinels] hint=the Sentinel "
		  "login" UNUSABLE })

CALLS_TEST(a_url_inherits_the_tls_settings_of_the_same_server, describe_access,
    { .config = "url = rediss://h\n" CLIENT "\ncacert = ~/pw\nsni = n",
	.line = "-u rediss://h status",
	.result = "[h:6379] cacert=~/pw cert=~/pw key=~/pw2 sni=n" },
    { .config = "url = " TLS_QUERY "&ssl_keyfile=k&ssl_password=x",
	.line = "-u rediss://h status",
	.result = "[h:6379] cacert=a capath=d cadata=p cert=c "
		  "key=k passphrase=x" },
    { .config = "url = rediss://h\n" CLIENT,
	.line = "-u rediss://h --cert=C status",
	.result = "[h:6379] cert=C key=~/pw2" },
    { .config = "url = rediss://h\ninsecure = yes\ncacert = ~/pw",
	.line = "-q -u rediss://h status a",
	.result = "[h:6379] cacert=~/pw insecure" },
    { .config = "url = rediss://h\n" CLIENT "\n" LOGIN,
	.line = "REDISCLI_AUTH=env -u rediss://h status",
	.result = "[h:6379] password=env hint=the login" OVERRIDDEN
		  " cert=~/pw key=~/pw2" },
    { .config = "url = rediss://h\ninsecure = yes",
	.line = "-u rediss://h?ssl_cert_reqs=required status",
	.result = "[h:6379] ca_hint=insecure" OVERRIDDEN },
    { .config = "url = rediss://h\ninsecure = no",
	.line = "-u rediss://h status",
	.result = "[h:6379]" },
    { .config = "url = rediss://h\n" CLIENT "\ncacert = ~/pw\nsni = n",
	.line = "-u redis://h status",
	.result = "[h:6379]" },
    { .config = "url = rediss://h\n" CLIENT "\ncacert = ~/pw\nsni = n",
	.line = "-u rediss://b status",
	.result = "[b:6379] ca_hint=the CA" DIFFERS
		  " cert_hint=the client certificate" DIFFERS
		  " name_hint=sni" DIFFERS },
    { .config = "url = rediss://h\ninsecure = yes",
	.line = "-u rediss://b status",
	.result = "[b:6379] ca_hint=insecure" DIFFERS },
    { .config = "url = rediss://h\ninsecure = yes",
	.line = "-u rediss://h?ssl_ca_certs=a status",
	.result = "[h:6379] cacert=a ca_hint=insecure" OVERRIDDEN },
    { .config = "url = rediss://h\ninsecure = yes",
	.line = "-u rediss://h?ssl_ca_path=d status",
	.result = "[h:6379] capath=d ca_hint=insecure" OVERRIDDEN },
    { .config = "url = rediss://h\ninsecure = yes",
	.line = "-u rediss://h?ssl_ca_data=p status",
	.result = "[h:6379] cadata=p ca_hint=insecure" OVERRIDDEN },
    { .config = "url = rediss://h\ninsecure = yes",
	.line = "-u rediss://h --cacert=A status",
	.result = "[h:6379] cacert=A ca_hint=insecure" OVERRIDDEN },
    { .config = "url = rediss://:x@h?ssl_cert_reqs=none",
	.line = "-q -u rediss://h?ssl_cert_reqs=none status a",
	.result = "[h:6379] password=x optional=all insecure" },
    { .config = "url = rediss://h\nsni = n",
	.line = "-u rediss://h --sni=m status",
	.result = "[h:6379] sni=m name_hint=sni" OVERRIDDEN },
    { .config = "url = rediss://h\ncert = ~/pw",
	.line = "-u rediss://h status",
	.result = "[h:6379] cert_hint=the client certificate" UNUSABLE },
    { .config = "url = rediss://:x@h\ncert = ~/pw",
	.line = "-u rediss://h status",
	.result = "[h:6379] password=x optional=all cert_hint=the "
		  "client certificate" UNUSABLE },
    { .config = "url = rediss://h\ncacert = /none",
	.line = "-u rediss://h status",
	.result = "[h:6379] ca_hint=the CA" UNUSABLE })

CALLS_TEST(a_run_warns_of_a_setting_whose_loss_can_let_it_run_twice, NULL,
    { .config = "min-hold = 1m\nonce-per = 1h",
	.line = "-q --protocol=redis-py a c",
	.said = "a: conf:1: min-hold is ignored with --protocol "
		"redis-py" OWN_FILE
		"\na: conf:2: once-per is ignored with --protocol "
		"redis-py" OWN_FILE },
    { .config = "wait-replicas = 1",
	.line = "-u file:/d a c",
	.said = "a: conf:1: wait-replicas is ignored with --url "
		"file:" OWN_FILE },
    { .config = "once-per = 1h",
	.line = "--fallback=file:/d a c",
	.said = "a: conf:1: once-per is ignored with --fallback "
		"file:" OWN_FILE },
    { .config = "min-hold = 0\nslots = 2", .line = "--protocol=redis-py a c" },
    { .config = "min-hold = 1m", .line = "--fallback=/b a c" })

static void
add_warning(void *out, const char *text, const char *advice)
{
	text_format(out, "%s; %s\n", text, advice);
}

/* The settings that are not just defaults, and then the warnings of doctor. */
static void
describe_settings(struct text *out)
{
	struct options_setting s;

	for (size_t i = 0; options_setting(parsed, i, &s); i++) {
		if (strcmp(s.from, "default") != 0 || s.note[0] != '\0')
			text_format(out, "%s=%s <%s>%s\n", s.key, s.value,
			    s.from, s.note);
	}
	options_warnings(parsed, add_warning, out);
}

#define HERE " <command line>\n"
#define UNFIT \
	"ignored: conf:1: --once-per is not possible with --fallback file:"

CALLS_TEST(doctor_is_told_the_source_of_each_setting_and_why_it_is_ignored,
    describe_settings,
    { .line = "-u " TIMEOUTS " doctor",
	.result = "url=" TIMEOUTS HERE "connect-timeout=7s" HERE
		  "io-timeout=4s" HERE },
    { .config = "kill-after = 23",
	.line = "-u redis://h?socket_timeout=60 doctor",
	.result = "kill-after=23 "
		  "<conf:1>\nurl=redis://h?socket_timeout=60" HERE },
    { .config = "url = rediss://h?ssl_ca_certs=a",
	.line = "doctor",
	.result = "url=rediss://h?ssl_ca_certs=a "
		  "<conf:1>\ncacert=a <conf:1>\n" },
    { .line = "-u rediss://h "
	      "--fallback=rediss://x@b?ssl_ca_certs=a doctor",
	.result = "fallback=rediss://***@b?ssl_ca_certs=a" HERE
		  "url=rediss://h" HERE },
    { .config = "url = rediss://h?ssl_ca_certs=a",
	.line = "-u rediss://h doctor",
	.result = "url=rediss://h" HERE "cacert=a <conf:1>\n" },
    { .line = "-u rediss://h?ssl_cert_reqs=none doctor",
	.result = "url=rediss://h?ssl_cert_reqs=none" HERE "insecure=yes" HERE,
	.said = "ssl_cert_reqs=none" EXPOSED },
    { .config = "insecure = yes",
	.line = "-u rediss://h?ssl_cert_reqs=required&ssl_certfile=c doctor",
	.result = "url=rediss://h?ssl_cert_reqs=required&ssl_certfile=c" HERE
		  "cert=c" HERE "key=c" HERE "insecure=no" HERE },
    { .line = "-u redis://x@h doctor", .result = "url=redis://***@h" HERE },
    { .line = "-u redis://u@h --password-file=pw doctor",
	.result = "url=redis://u@h" HERE "password-file=pw" HERE
		  "password=*** <pw>\n" },
    { .config = "url = unix://:x@/a",
	.line = "-u /a doctor",
	.result = "url=/a" HERE "password=*** <conf:1>\n" },
    { .config = "url = /a\nuser = app\ninsecure = no",
	.line = "-u /b doctor",
	.result = "url=/b" HERE "user=none <default>conf:2 is ignored "
		  "with the url of that file\n" },
    { .config = "url = /a",
	.line = "REDIS_URL=/b doctor --show-config",
	.result = "url=/a <conf:1>\n" },
    { .config = "password-file = ~/pw",
	.line = "NETFLOCK_URL= doctor --show-config",
	.result = "password-file=~/pw <conf:1>\npassword=*** <~/pw>\n" },
    { .config = "ttl = none\nslots = 2\nshared = no\nprotocol = "
		"redis-py",
	.line = "-u file:/d doctor",
	.result = "shared=no <conf:3>\nslots=2 <conf:2>ignored "
		  "with --url file:\nttl=none <conf:1>ignored with "
		  "--url file:\nurl=file:/d" HERE
		  "protocol=redis-py <conf:4>ignored with --url "
		  "file:\n" },
    { .config = "ttl = none\nprefix = p\nprotocol = redis-py",
	.line = "-u /a doctor",
	.result = "ttl=none <conf:1>\nurl=/a" HERE
		  "protocol=redis-py <conf:3>\nprefix=p "
		  "<conf:2>ignored with --protocol redis-py\n" },
    { .config = "slots = 2\nprefix = p",
	.line = "-u /a --fallback=file:/d doctor",
	.result = "slots=2 <conf:1>\nfallback=file:/d" HERE "url=/a" HERE
		  "prefix=p <conf:2>\n" },
    { .config = "once-per = 1h\nfallback = file:/d",
	.line = "-u /a doctor",
	.result = "once-per=1h <conf:1>\nfallback=file:/d <conf:2>" UNFIT
		  "\nurl=/a" HERE "conf:2: fallback is " UNFIT OWN_FILE "\n" })

TEST(a_default_is_not_shown_as_in_effect_beside_an_option_that_displaces_it)
{
	struct options_setting s;
	struct text shown = { 0 };

	PARSE(.config = "shared = yes\nnonblock = yes", .line = "doctor");
	for (size_t i = 0; options_setting(parsed, i, &s); i++)
		ADD_WORD(&shown, "%s=%s", s.key, s.value);
	assert_non_null(strstr(text_string(&shown), "nonblock=yes "));
	assert_non_null(strstr(
	    text_string(&shown), " exclusive=no shared=yes slots=none "));
	assert_non_null(strstr(text_string(&shown), " wait=none "));
	assert_non_null(strstr(text_string(&shown),
	    " password-file=none password=none sentinel-password-file=none "));
	text_free(&shown);
}

/* Reload CURRENT after the file has got CONFIG, and expect it to stay. */
static void
assert_stays(const struct options *current, const char *config, const char *why)
{
	struct failure f = { .status = 1 };

	write_file("conf", config);
	assert_null(options_reload(current, false, &f));
	assert_int_equal(f.status, why != NULL ? 78 : 0);
	assert_false(why != NULL && differs(config, f.text, why));
}

static struct options *
reload(const struct options *current, const char *config)
{
	struct options *next;
	struct failure f;

	write_file("conf", config);
	next = options_reload(current, false, &f);
	assert_non_null(next);
	return next;
}

TEST(a_loop_takes_a_changed_file_only_if_it_is_valid_and_names_a_server)
{
	struct options *next;
	struct failure f;

	PARSE(.config = "url = /a", .line = "--crontab=f --loop shop");
	assert_true(message_is_shown(MESSAGE_STARTED));
	assert_false(message_verbose());
	assert_stays(parsed, "url = /a", NULL);
	next = options_reload(parsed, true, &f);
	assert_non_null(next);
	options_free(next);
	assert_stays(parsed, "frob = 1", "conf:1: unknown key 'frob'");
	assert_stays(parsed, "ttl = 1m", NO_SERVER("conf"));
	assert_stays(parsed, "url = /a\nquiet = yes\nttl = 1",
	    "conf:3: --ttl 1 is too short: a lease must be longer than 1s");
	assert_true(message_is_shown(MESSAGE_STARTED));
	assert_stays(parsed, "url = /a\npassword-file = /dev/stdin",
	    "conf:2: '/dev/stdin' is a pipe or a descriptor, which a loop "
	    "reads only at its start");
	next = reload(parsed, "url = /b\nverbose = yes");
	assert_string_equal(options_server(next)->url->path, "/b");
	assert_string_equal(options_operands(next)->name, "shop");
	assert_true(message_verbose());
	assert_stays(next, "url = /b\nverbose = yes", NULL);
	options_free(next);
}

TEST(a_reload_keeps_the_password_of_the_command_line_without_a_new_warning)
{
	struct options *next, *last;

	PARSE(.config = "",
	    .line = "-u redis://:secret@h --crontab=f --loop shop");
	assert_string_equal(options_call(parsed)->argv[2], "redis://:******@h");
	text_empty(&call_messages);
	next = reload(parsed, "ttl = 1m");
	last = reload(next, "ttl = 2m");
	assert_string_equal(
	    options_server(last)->url->login.password, "secret");
	assert_string_equal(text_string(&call_messages), "");
	options_free(next);
	options_free(last);
}

TEST(a_reload_reads_a_password_file_only_if_its_path_has_changed)
{
#define SENTINELS "url = redis+sentinel://h/m\nsentinel-password-file = ~/old\n"
	struct options *next;

	write_file("old", "old");
	PARSE(.config = SENTINELS "password-file = ~/pw",
	    .line = "--crontab=f --loop shop");
	assert_int_equal(unlink("old"), 0);
	next = reload(parsed, SENTINELS "password-file = ~/pw2");
	assert_string_equal(
	    options_server(next)->url->login.file->current, "two");
	assert_string_equal(
	    options_server(next)->url->several.login.file->current, "old");
	options_free(next);
}

TEST(a_configuration_from_a_descriptor_is_read_only_once)
{
	struct failure f = { .status = 1 };

	write_file("conf", "ttl = 1m");
	assert_non_null(freopen("conf", "r", stdin));
	PARSE(.line = "--config=/proc/self/fd/0 --crontab=f --loop shop");
	assert_int_equal(options_lease(parsed)->ttl_ms, 60000);
	assert_null(options_reload(parsed, true, &f));
	assert_int_equal(f.status, 0);
}

static void
describe_caller(struct text *out)
{
	const struct caller *caller = options_caller(parsed);

	STRING(caller, notify);
	STRING(caller, zone_directory);
	ADD_WORD(out, "%d%s%s", caller->columns, caller->dumb ? " dumb" : "",
	    caller->colour ? " colour" : "");
	if (message_is_json())
		ADD_WORD(out, "json");
}

CALLS_TEST(the_environment_describes_the_terminal_and_the_service_manager,
    describe_caller, { .line = "status", .result = "0 dumb" },
    { .line = "TERM=dumb COLUMNS=1 status", .result = "1 dumb" },
    { .line = "TERM=xterm COLUMNS=10000 status", .result = "10000 colour" },
    { .line = "TERM=xterm NO_COLOR=1 COLUMNS=10001 status", .result = "0" },
    { .line = "TERM=xterm NO_COLOR= COLUMNS=-1 status", .result = "0 colour" },
    { .line = "NOTIFY_SOCKET=n TZDIR=z COLUMNS=010 status",
	.result = "notify=n zone_directory=z 10 dumb" },
    { .line = "--log=json status", .result = "0 dumb json" },
    { .config = "log = json", .line = "--log=text status", .result = "0 dumb" })

static int
set_up(void **state)
{
	if (calls_set_up(state) != 0)
		return -1;
	write_file("pw", "one\n");
	write_file("pw2", "two\n");
	write_file("empty", "");
	return 0;
}

RUN_TESTS(.before_all = set_up, .after_all = calls_tear_down)
