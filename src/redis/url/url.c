/* SPDX-License-Identifier: MIT */
#include "redis/url/url.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/error/limits.h"
#include "base/error/memory.h"
#include "base/text/number.h"
#include "redis/url/url_inner.h"

#define NO_SCHEME "neither redis://, rediss://, unix:// nor file:"
#define BLANK "it contains a space or a control character"
#define EXAMPLES ": write it as " URL_EXAMPLE ", or as " URL_LOCAL_EXAMPLE
#define UNENCODED                                                     \
	"a '/', '?' or '#' before the '@' (in a user or password they " \
	"are written %%2F, %%3F, %%23)"
/* What is decoded into a member of struct url. */
#define PART(what, member) \
	(struct url_part){ .name = (what), .most = sizeof(member) - 1 }

enum scheme_kind { SCHEME_TCP, SCHEME_SENTINEL, SCHEME_UNIX };

static const struct {
	const char *name;
	enum scheme_kind kind;
	bool tls;
} schemes[] = {
	{ "redis", SCHEME_TCP, false },
	{ "rediss", SCHEME_TCP, true },
	{ "valkey", SCHEME_TCP, false },
	{ "valkeys", SCHEME_TCP, true },
	{ "tcp", SCHEME_TCP, false },
	{ "tls", SCHEME_TCP, true },
	{ "redis+sentinel", SCHEME_SENTINEL, false },
	{ "rediss+sentinel", SCHEME_SENTINEL, true },
	{ "valkey+sentinel", SCHEME_SENTINEL, false },
	{ "valkeys+sentinel", SCHEME_SENTINEL, true },
	{ "unix", SCHEME_UNIX, false },
	{ "redis+socket", SCHEME_UNIX, false },
	{ "redis+unix", SCHEME_UNIX, false },
	{ "valkey+socket", SCHEME_UNIX, false },
	{ "valkey+unix", SCHEME_UNIX, false },
};

/* "user", "user:password" or ":password".  It goes before the query. */
static int
read_login(struct url *url, struct span info, struct failure *f)
{
	const struct url_part user = { "user", URL_USER_MAX, false, false };
	const struct url_part secret = { "password", LIMIT_PASSWORD, true, false };
	struct span password, name = span_until(info, ":", &password);
	struct url_login *login = &url->login;

	if (name.len > 0 &&
	    (login->user = url_decode_string(url, name, user, f)) == NULL)
		return -1;
	if (password.len == 0 || (password.len == 1 && login->password != NULL))
		return 0;
	login->password =
	    url_decode_string(url, span_from(password, 1), secret, f);
	return login->password != NULL ? 0 : -1;
}

/* "::1" or "fe80::1%25eth0", the brackets being off. */
static int
url_ipv6(struct url *url, struct span host, struct failure *f)
{
	struct in6_addr ignored;
	char address[sizeof(url->host)];

	if (url_decode(url->host, host, PART("host", url->host), f) != 0)
		return -1;
	memcpy(address, url->host, sizeof(address));
	address[strcspn(address, "%")] = '\0';
	if (inet_pton(AF_INET6, address, &ignored) != 1)
		return url_bad(f, "the text in [] is not an IPv6 address");
	return 0;
}

static int
read_name(struct url *url, struct span host, struct failure *f)
{
	if (host.len == 0)
		return url_bad(f, "the host is missing" EXAMPLES);
	if (url_decode(url->host, host, PART("host", url->host), f) != 0)
		return -1;
	if (!span_only(span_of(url->host), ".-_"))
		return url_bad(f, "invalid character in the host name");
	return 0;
}

static int
read_port(struct url *url, struct span text, struct failure *f)
{
	int64_t port = url->several.service[0] != '\0' ? 26379 : 6379;

	if (text.len > 0)
		port = number_parse(text.at, text.len, 65535);
	if (port < 1)
		return url_bad(f, "the port is not a number from 1 to 65535");
	(void)snprintf(url->port, sizeof(url->port), "%d", (int)port);
	return 0;
}

/* "[v6]:port" or "name:port".  QUERY, or NULL, has what may be missing. */
static int
url_host(struct url *url, struct span authority, const struct url_query *query,
    struct failure *f)
{
	struct span host, port;

	if (span_strip_prefix(&authority, "[")) {
		host = span_until(authority, "]", &port);
		if (!span_strip_prefix(&port, "]"))
			return url_bad(f, "']' is missing");
		if (url_ipv6(url, host, f) != 0)
			return -1;
	} else {
		host = span_until(authority, ":", &port);
		if (span_has(span_from(port, 1), ':'))
			return url_bad(f, "an IPv6 address must be enclosed in "
			    "[]");
		if (host.len == 0 && query != NULL && query->host != NULL)
			host = span_of(query->host);
		if (read_name(url, host, f) != 0)
			return -1;
	}
	if (port.len > 0 && !span_strip_prefix(&port, ":"))
		return url_bad(f, "no ':' before the port");
	if (port.len == 0 && query != NULL && query->port != NULL)
		port = span_of(query->port);
	return read_port(url, port, f);
}

/* The query goes before PATH, which may have slashes around it. */
static int
url_db(struct url *url, struct span path, const struct url_query *query,
    struct failure *f)
{
	char decoded[256];
	struct span text;
	int64_t db = 0;

	if (url_decode(decoded, path, PART("database", decoded), f) != 0)
		return -1;
	text = query->db != NULL ? span_trim(span_of(query->db), " ")
				 : span_trim(span_of(decoded), "/");
	if (text.len > 0)
		db = number_parse(text.at, text.len, INT_MAX);
	if (db < 0)
		return url_bad(f, "the database is not a number from 0 to "
				  "2147483647");
	url->db = (int)db;
	return 0;
}

/* "db1:6379,db2": the first one, or several. */
static int
url_hosts(struct url *url, struct span authority, const struct url_query *query,
    struct failure *f)
{
	struct span first, rest, next;
	int count = 1;

	first = span_until(authority, ",", &rest);
	if (rest.len == 0 && url->several.service[0] == '\0')
		return url_host(url, authority, query, f);
	if (query->host != NULL || query->port != NULL)
		return url_bad(f, "host and port cannot be parameters if there "
				  "are several hosts");
	if (authority.len >= sizeof(url->several.hosts))
		return url_bad(f, "the host list is longer than 1023 bytes");
	memcpy(url->several.hosts, authority.at, authority.len);
	for (; rest.len > 0; count++) {
		next = span_until(span_from(rest, 1), ",", &rest);
		if (url_host(url, next, NULL, f) != 0)
			return -1;
	}
	if (count > URL_HOSTS_MAX)
		return url_bad(f, "more than 16 hosts");
	return url_host(url, first, NULL, f);
}

/* Take "/NAME" off PATH. */
static int
read_service(struct url *url, struct span *path, struct failure *f)
{
	struct url_several *by = &url->several;
	struct span service = span_until(span_from(*path, 1), "/", path);

	if (service.len == 0)
		return url_bad(f, "the master's name must follow the "
				  "Sentinels: redis+sentinel://HOST,HOST/NAME");
	by->tls = url->tls;
	return url_decode(
	    by->service, service, PART("master's name", by->service), f);
}

static int
url_path(struct url *url, struct span path, bool literal, struct failure *f)
{
	url->unix_socket = true;
	if (path.len < 2)
		return url_bad(f, "the socket's path is empty");
	if (!literal)
		return url_decode(
		    url->path, path, PART("socket's path", url->path), f);
	if (path.len >= sizeof(url->path))
		return url_bad(f, "the socket's path is longer than %zu bytes",
		    sizeof(url->path) - 1);
	memcpy(url->path, path.at, path.len);
	url->path[path.len] = '\0';
	return 0;
}

/* In unix://run/redis.sock, "run" is a host. */
static int
url_unix(struct url *url, struct span host, struct span path,
    const struct url_query *query, struct failure *f)
{
	bool decoded = path.len == 0 && query->path != NULL;

	if (decoded)
		path = span_of(query->path);
	if ((host.len > 0 && !span_is(host, "localhost")) || path.len == 0 ||
	    path.at[0] != '/')
		return url_bad(f, "a socket's path must be absolute: "
				  "unix:///run/redis.sock");
	return url_path(url, path, decoded, f);
}

/* From behind the slashes.  A fragment is ignored. */
static int
read_parts(
    struct url *url, enum scheme_kind kind, struct span s, struct failure *f)
{
	struct span fragment, text, path, hosts, info;
	struct url_query query = { 0 };

	url->unix_socket = kind == SCHEME_UNIX;
	s = span_until(span_until(s, "#", &fragment), "?", &text);
	info = span_before_last(span_until(s, "/", &path), '@', &hosts);
	if (span_has(fragment, '@') ||
	    (kind != SCHEME_UNIX && span_has(path, '@')))
		return url_bad(f, UNENCODED);
	if ((kind == SCHEME_SENTINEL && read_service(url, &path, f) != 0) ||
	    url_query_read(url, span_from(text, 1), &query, f) != 0 ||
	    read_login(url, info, f) != 0)
		return -1;
	if (kind != SCHEME_UNIX)
		return url_hosts(url, hosts, &query, f) == 0
			   ? url_db(url, path, &query, f) : -1;
	return url_unix(url, hosts, path, &query, f) == 0
		   ? url_db(url, span_of(""), &query, f) : -1;
}

/* Whoever wrote a password as it is may have meant all up to the '@'. */
static int
read_server(
    struct url *url, enum scheme_kind kind, struct span s, struct failure *f)
{
	struct span rest, authority = span_until(s, "/?#", &rest);

	if (read_parts(url, kind, s, f) == 0)
		return 0;
	if (authority.len > 0 && span_has(rest, '@'))
		return url_bad(f, UNENCODED);
	return -1;
}

/* file:, from behind the colon. */
static int
url_file(struct url *url, struct span s, struct failure *f)
{
	if (span_strip_prefix(&s, "//") && (s.len == 0 || s.at[0] != '/'))
		return url_bad(f, "file:// needs an absolute path: "
				  "file:///run/lock");
	if (s.len == 0)
		return url_bad(f,
		    "the directory is missing, as in file:/run/lock");
	if (span_has(s, '?') || span_has(s, '#'))
		return url_bad(f,
		    "a directory has no query and no fragment ('?' is %%3F, "
		    "'#' is %%23)");
	return url_decode(
	    url->directory, s, PART("directory", url->directory), f);
}

static int
url_scheme(struct url *url, struct span s, struct failure *f)
{
	struct span rest, scheme = span_until(s, ":", &rest);
	bool slashes = span_strip_prefix(&rest, "://");

	if (!slashes && span_strip_prefix(&s, "unix:/"))
		return read_server(url, SCHEME_UNIX, span_from(rest, 1), f);
	if (!slashes)
		return url_bad(f,
		    NO_SCHEME ", nor an absolute path "
			      "(a server is written redis://HOST:PORT)");
	for (size_t i = 0; i < sizeof(schemes) / sizeof(*schemes); i++) {
		if (!span_is_like(scheme, schemes[i].name))
			continue;
		url->tls = schemes[i].tls;
		return read_server(url, schemes[i].kind, rest, f);
	}
	if (scheme.len > 20 || !span_only(scheme, "+.-"))
		return url_bad(f, NO_SCHEME);
	if (span_strip_suffix(&scheme, "sentinel"))
		return url_bad(f, "Sentinels are written "
				  "redis+sentinel://HOST,HOST/NAME");
	return url_bad(f, "scheme '%.*s' is " NO_SCHEME, SPAN_ARGS(scheme));
}

/* A blank may be part of a password or a parameter, but not of a list. */
static int
read_text(struct url *url, struct span s, struct failure *f)
{
	bool blank = span_has(s, ' ');

	if (s.len == 0)
		return url_bad(f, "it is empty" EXAMPLES);
	for (size_t i = 0; i < s.len; i++)
		if (iscntrl((unsigned char)s.at[i]))
			return url_bad(f, BLANK);
	if (s.at[0] == '/')
		return blank ? url_bad(f, BLANK) : url_path(url, s, true, f);
	if (span_strip_prefix(&s, "file:"))
		return blank ? url_bad(f, BLANK) : url_file(url, s, f);
	if (url_scheme(url, s, f) == 0)
		return 0;
	if (blank)
		url_bad(f, BLANK);
	url_foreign_explain(s, f);
	return -1;
}

/* Without user and password. */
static void
set_endpoint(struct url *url)
{
	const struct url_several *by = &url->several;
	bool v6 = strchr(url->host, ':') != NULL;

	if (by->hosts[0] != '\0')
		(void)snprintf(url->endpoint, sizeof(url->endpoint),
		    "%.170s%s%.128s", by->hosts,
		    by->service[0] != '\0' ? "/" : "", by->service);
	else if (url->unix_socket)
		memcpy(url->endpoint, url->path, sizeof(url->path));
	else if (url->directory[0] != '\0')
		(void)snprintf(url->endpoint, sizeof(url->endpoint), "%.299s",
		    url->directory);
	else
		(void)snprintf(url->endpoint, sizeof(url->endpoint),
		    "%s%s%s:%s", v6 ? "[" : "", url->host, v6 ? "]" : "",
		    url->port);
}

int
url_parse(const char *text, struct url *url, struct failure *f)
{
	memset(url, 0, sizeof(*url));
	if (strpbrk(text, "@?") != NULL)
		url->strings = memory_zeroed(1, strlen(text) + 1);
	if (read_text(url, span_trim(span_of(text), SPAN_SPACE), f) == 0) {
		set_endpoint(url);
		return 0;
	}
	url_free(url);
	return -1;
}

void
url_free(struct url *url)
{
	if (url->strings == NULL)
		return;
	explicit_bzero(url->strings, url->strings_len);
	free(url->strings);
	url->strings = NULL;
}

bool
url_has_secret(const struct url_login *login)
{
	return login->file != NULL ||
	       (login->password != NULL && login->password[0] != '\0');
}

bool
url_nth(const struct url *url, int n, struct url *one)
{
	const struct url_several *by = &url->several;
	struct span rest, host = span_until(span_of(by->hosts), ",", &rest);

	for (; n > 0 && rest.len > 0; n--)
		host = span_until(span_from(rest, 1), ",", &rest);
	if (n > 0)
		return false;
	*one = *url;
	if (by->hosts[0] == '\0')
		return true;
	if (by->service[0] != '\0') {
		one->sentinel = true;
		one->db = 0;
		one->tls = by->tls;
		one->login = by->login;
	}
	if (url_host(one, host, NULL, NULL) != 0)
		return false;
	one->several = (struct url_several){ 0 };
	set_endpoint(one);
	return true;
}

bool
url_elsewhere(const struct url *url, const char *host, const char *port,
    struct url *other)
{
	int64_t number = number_parse(port, strlen(port), 65535);

	*other = *url;
	other->several = (struct url_several){ 0 };
	other->unix_socket = false;
	if (strchr(host, ':') != NULL
		? url_ipv6(other, span_of(host), NULL) != 0
		: url_host(other, span_of(host), NULL, NULL) != 0)
		return false;
	(void)snprintf(other->port, sizeof(other->port), "%d", (int)number);
	set_endpoint(other);
	return number > 0;
}

static const char *
usual_host(const struct url *url)
{
	bool loopback = strcmp(url->host, "127.0.0.1") == 0 ||
			strcmp(url->host, "::1") == 0;

	return loopback ? "localhost" : url->host;
}

bool
url_is_same(const struct url *a, const struct url *b)
{
	struct url x, y;

	if (a->db != b->db || strcmp(a->path, b->path) != 0 ||
	    strcmp(a->directory, b->directory) != 0 ||
	    strcmp(a->several.service, b->several.service) != 0)
		return false;
	/* Any one of several hosts leads to all of them. */
	for (int i = 0; url_nth(a, i, &x); i++)
		for (int j = 0; url_nth(b, j, &y); j++)
			if (strcasecmp(usual_host(&x), usual_host(&y)) == 0 &&
			    strcmp(x.port, y.port) == 0)
				return true;
	return false;
}

static bool
lists_host(const struct url *list, const struct url *host)
{
	struct url one;

	for (int i = 0; url_nth(list, i, &one); i++)
		if (strcasecmp(one.host, host->host) == 0 &&
		    strcmp(one.port, host->port) == 0 && one.tls == host->tls)
			return true;
	return false;
}

bool
url_covers(const struct url *known, const struct url *url)
{
	struct url one;

	if (url->directory[0] != '\0' || known->tls != url->tls ||
	    strcmp(known->path, url->path) != 0 ||
	    strcmp(known->several.service, url->several.service) != 0)
		return false;
	for (int i = 0; url_nth(url, i, &one); i++)
		if (!lists_host(known, &one))
			return false;
	return true;
}

void
url_add_hint(struct failure *f, const char *hint)
{
	if (hint != NULL)
		failure_append(f, "; %s", hint);
}
