/* SPDX-License-Identifier: MIT */
/*
 * Connection strings of other clients.  They are refused, but with the URL that
 * means the same, less the password:
 *
 *     StackExchange.Redis (Azure)  host:6380,password=P,ssl=True
 *     Symfony                      redis:?host[a]&host[b]&redis_sentinel=name
 *                                  redis://host?auth=P&dbindex=1
 *                                  redis://P@/run/redis.sock/1
 */
#include <string.h>

#include "base/text/number.h"
#include "base/text/text.h"
#include "redis/url/url_inner.h"

struct foreign {
	struct text hosts; /* separated by commas */
	struct span socket, user, service, db;
	struct span auth; /* the value of the last auth[] */
	bool tls, password;
	bool recognized; /* it has something that no URL of ours has */
};

static void
add_host(struct foreign *c, struct span host)
{
	struct span port, name = span_before_last(host, ':', &port);

	/* Anything else may be a part of a password. */
	if (host.len == 0 || host.at[0] == ':' || !span_only(host, ".-_:[]") ||
	    (name.len > 0 && !span_has(port, ']') &&
		number_parse(port.at, port.len, UINT16_MAX) < 1))
		return;
	text_format(
	    &c->hosts, "%s%.*s", c->hosts.len > 0 ? "," : "", SPAN_ARGS(host));
}

static void
read_azure(struct foreign *c, struct span rest)
{
	bool options = false;

	for (; rest.len > 0; rest = span_from(rest, 1)) {
		struct span value, item = span_until(rest, ",", &rest);
		struct span name =
		    span_trim(span_until(item, "=", &value), " ");

		options |= value.len > 0;
		value = span_trim(span_from(value, 1), " ");
		if (!options)
			add_host(c, name);
		else if (span_is_like(name, "ssl"))
			c->tls = span_is_like(value, "true");
		else if (span_is_like(name, "password"))
			c->password = true;
		else if (span_is_like(name, "user"))
			c->user = value;
		else if (span_is_like(name, "serviceName"))
			c->service = value;
		else if (span_is_like(name, "defaultDatabase"))
			c->db = value;
	}
	c->recognized = options;
	if (c->tls && c->service.len == 0 && c->hosts.len > 0 &&
	    strpbrk(text_string(&c->hosts), ":,") == NULL)
		text_put(&c->hosts, ":6380");
}

/* Returns whether NAME is Symfony's own. */
static bool
read_symfony_parameter(struct foreign *c, struct span name, struct span value)
{
	struct span rest;

	if (span_strip_prefix(&name, "host[")) {
		(void)span_strip_suffix(&name, "]");
		if (name.len > 0 && name.at[0] == '/')
			c->socket = span_until(name, ":", &rest);
		else
			add_host(c, name);
	} else if (span_is(name, "auth[user]")) {
		c->user = value;
	} else if (span_is(span_until(name, "[", &rest), "auth")) {
		/* Of two, the first is the user. */
		if (c->auth.len > 0 && span_is(rest, "[]"))
			c->user = c->auth;
		c->auth = span_is(rest, "[]") ? value : span_of("");
		c->password = true;
	} else if (span_is(name, "dbindex")) {
		c->db = value;
	} else if (span_is(name, "redis_sentinel") ||
		   span_is(name, "sentinel_master")) {
		c->service = value;
	} else {
		return span_is(name, "redis_cluster") ||
		       span_is(name, "cluster");
	}
	return true;
}

/* "host:6379/1" or "/run/redis.sock/1" */
static void
read_symfony_server(struct foreign *c, struct span server)
{
	struct span db, place = span_before_last(server, '/', &db);

	if (db.len < server.len && number_parse(db.at, db.len, INT32_MAX) >= 0)
		c->db = db;
	else
		place = server;
	if (place.len > 1 && place.at[0] == '/' && span_has(place, '.')) {
		c->socket = place;
		c->recognized = true;
	} else {
		add_host(c, span_trim(place, "/"));
	}
}

/* REST follows the scheme and its colon. */
static void
read_symfony(struct foreign *c, struct span rest)
{
	struct span server, login, password;

	(void)span_strip_prefix(&rest, "//");
	login = span_before_last(span_until(rest, "?", &rest), '@', &server);
	/* The password has a '?': what precedes it is no host. */
	if (login.len == 0 && span_has(rest, '@') && span_has(server, ':'))
		return;
	c->password = login.len > 0;
	login = span_until(login, ":", &password);
	if (password.len > 0)
		c->user = login;
	read_symfony_server(c, server);
	while (rest.len > 0) {
		struct span value;
		struct span pair = span_until(span_from(rest, 1), "&", &rest);
		struct span name = span_until(pair, "=", &value);

		c->recognized |=
		    read_symfony_parameter(c, name, span_from(value, 1));
	}
}

/* Odd characters may be a password that has run into another part. */
static bool
is_printable(const struct foreign *c)
{
	return (c->hosts.len > 0 || c->socket.len > 0) &&
	       span_only(c->socket, "/.-_") && span_only(c->user, ".-_") &&
	       span_only(c->service, ".-_") && span_only(c->db, "");
}

static void
put_url(struct text *url, const struct foreign *c)
{
	bool tcp = c->hosts.len > 0;

	if (tcp)
		text_format(url, "%s%s://", c->tls ? "rediss" : "redis",
		    c->service.len > 0 ? "+sentinel" : "");
	else
		text_put(url, "unix://");
	if (c->user.len > 0)
		text_format(url, "%.*s@", SPAN_ARGS(c->user));
	if (tcp)
		text_put(url, text_string(&c->hosts));
	else
		text_format(url, "%.*s", SPAN_ARGS(c->socket));
	if (tcp && c->service.len > 0)
		text_format(url, "/%.*s", SPAN_ARGS(c->service));
	if (c->db.len > 0)
		text_format(
		    url, "%s%.*s", tcp ? "/" : "?db=", SPAN_ARGS(c->db));
}

void
url_foreign_explain(struct span text, struct failure *f)
{
	struct foreign c = { .recognized = false };
	struct text url = { 0 };
	struct span rest, scheme = span_until(text, ":", &rest);
	bool symfony;

	c.tls = span_is(scheme, "rediss") || span_is(scheme, "valkeys");
	symfony =
	    (c.tls || span_is(scheme, "redis") || span_is(scheme, "valkey")) &&
	    (span_has(rest, '?') || (rest.len > 1 && rest.at[1] == '/'));
	if (symfony)
		read_symfony(&c, span_from(rest, 1));
	else if (!span_strip_prefix(&rest, "://"))
		read_azure(&c, text);
	if (c.recognized && is_printable(&c)) {
		put_url(&url, &c);
		url_bad(f, "this is %s connection string: write %.300s%s",
		    symfony ? "a Symfony" : "an Azure or .NET",
		    text_string(&url),
		    c.password ? " and give the password with --password-file"
			       : "");
	}
	text_free(&url);
	text_free(&c.hosts);
}
