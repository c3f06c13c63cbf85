/* SPDX-License-Identifier: MIT */
/*
 * The query of a URL.  Checked against redis-py 4.3.4: the first of repeated
 * parameters counts, one without a value is absent, and '+' is a space.  Values
 * are decoded once, as in later versions; 4.3.4 does it twice.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/error/limits.h"
#include "base/text/number.h"
#include "redis/url/url_inner.h"

#define NAME_MAX_SHOWN 40
#define YEAR_S (365.0 * 86400)

struct parameter {
	const char *name;   /* NULL ends a list */
	const char **value; /* stays NULL if it is absent */
	size_t most;	    /* bytes; 0 for any */
};

/* Values that have yet to be interpreted. */
struct values {
	const char *virtual_host, *timeout, *connect_timeout, *sentinel_tls;
	const char *cert_reqs, *check_hostname, *min_version, *verify_flags;
	const char *ocsp, *ocsp_stapled;
};

/* They tune another client, and do not say which server, user or database. */
static const char tuning[] =
    /* redis-py; its "timeout" is the wait for a connection of the pool */
    "client_name,decode_responses,encoding,encoding_errors,"
    "health_check_interval,legacy_responses,lib_name,lib_version,"
    "max_connections,protocol,retry_on_error,retry_on_timeout,"
    "socket_keepalive,socket_keepalive_options,socket_read_size,socket_type,"
    "ssl_exclude_verify_flags,timeout,"
    /* ioredis, go-redis, Symfony */
    "family,connectionName,dial_timeout,max_retries,min_idle_conns,pool_size,"
    "pool_timeout,read_timeout,write_timeout,lazy,persistent,retry_interval,"
    "tcp_keepalive";

/* Whether WORD is in LIST, whose words are separated by commas. */
static bool
is_among(struct span word, const char *list)
{
	for (struct span rest = span_of(list); rest.len > 0;
	    rest = span_from(rest, 1)) {
		struct span one = span_until(rest, ",", &rest);

		if (one.len == word.len &&
		    strncasecmp(one.at, word.at, word.len) == 0)
			return true;
	}
	return false;
}

static bool
is_false(const char *value)
{
	return is_among(span_of(value), "0,f,false,n,no");
}

/* SUSPECT: NAME may be the rest of a password that has a '&'. */
static int
refuse_unknown(struct span name, bool suspect, struct failure *f)
{
	if (suspect || name.len > NAME_MAX_SHOWN || !span_only(name, "_.-[]"))
		return url_bad(f, "unknown parameter (a '&' in a value is "
				  "written %%26)");
	return url_bad(f, "unknown parameter '%.*s'%s", SPAN_ARGS(name),
	    is_among(name, "ssl,tls") ? " (TLS is written rediss://)" : "");
}

static int
check_scheme(
    const struct url *url, const struct parameter *p, struct failure *f)
{
	for (; p->name != NULL; p++) {
		if (*p->value == NULL)
			continue;
		if (strncmp(p->name, "sentinel_", 9) == 0 &&
		    url->several.service[0] == '\0')
			return url_bad(
			    f, "%s needs redis+sentinel://", p->name);
		if (strcmp(p->name, "path") == 0 && !url->unix_socket)
			return url_bad(f, "path needs unix://");
		if (strncmp(p->name, "ssl_", 4) == 0 && !url->tls &&
		    !url->several.tls)
			return url_bad(f, "%s needs TLS: rediss://", p->name);
	}
	return 0;
}

static int
split(struct url *url, struct span text, const struct parameter *known,
    struct failure *f)
{
	bool after_password = false;

	for (; text.len > 0; text = span_from(text, 1)) {
		struct span value, pair = span_until(text, "&", &text);
		struct span name = span_until(pair, "=", &value);
		const struct parameter *p = known;
		struct url_part part = { .controls =
					     !span_is(name, "username") };

		while (p->name != NULL && !span_is(name, p->name))
			p++;
		if (p->name == NULL && pair.len > 0 && !is_among(name, tuning))
			return refuse_unknown(name,
			    after_password && span_trim(value, "=").len == 0,
			    f);
		after_password = span_strip_suffix(&name, "password");
		if (p->name == NULL || value.len <= 1 || *p->value != NULL)
			continue;
		part.name = p->name;
		part.most = p->most != 0 ? p->most : value.len;
		/* In ours, '+' has always been itself. */
		part.form = strncmp(p->name, "sentinel_", 9) != 0;
		*p->value =
		    url_decode_string(url, span_from(value, 1), part, f);
		if (*p->value == NULL)
			return -1;
	}
	return 0;
}

/* Seconds.  0 makes redis-py's socket non-blocking, which ours always is. */
static int
read_timeout(const char *name, const char *text, int64_t *ms, struct failure *f)
{
	double seconds;
	char *end;

	if (text == NULL)
		return 0;
	seconds = strtod(text, &end);
	if (*end != '\0' || !(seconds >= 0))
		return url_bad(f, "%s is not a number of seconds", name);
	*ms = (int64_t)((seconds < YEAR_S ? seconds : YEAR_S) * 1000 + 0.999);
	return 0;
}

static int
read_sentinel_tls(struct url *url, const char *text, struct failure *f)
{
	if (text == NULL)
		return 0;
	url->several.tls = !is_false(text);
	if (url->several.tls && !is_among(span_of(text), "1,true,yes"))
		return url_bad(f, "sentinel_tls is neither yes nor no");
	return 0;
}

/* Celery writes CERT_NONE.  To a client, "optional" means "required". */
static int
read_verification(struct url *url, struct span value, struct failure *f)
{
	(void)span_strip_prefix(&value, "ssl.");
	(void)span_strip_prefix(&value, "CERT_");
	if (!is_among(value, "none,optional,required"))
		return url_bad(
		    f, "ssl_cert_reqs is not none, optional or required");
	url->use.insecure = span_is_like(value, "none");
	url->wishes.verification = true;
	return 0;
}

/* The names of Python's ssl.VerifyFlags, whose values are OpenSSL's. */
static int
read_verify_flags(struct url_tls *use, struct span list, struct failure *f)
{
	static const struct {
		const char *name;
		unsigned long value;
	} flags[] = { { "VERIFY_DEFAULT", 0 }, { "VERIFY_X509_STRICT", 0x20 },
		{ "VERIFY_ALLOW_PROXY_CERTS", 0x40 },
		{ "VERIFY_X509_TRUSTED_FIRST", 0x8000 },
		{ "VERIFY_X509_PARTIAL_CHAIN", 0x80000 }, { NULL, 0 } };

	for (; list.len > 0; list = span_from(list, 1)) {
		struct span name =
		    span_trim(span_until(list, ",", &list), "[] ");
		size_t i = 0;

		while (flags[i].name != NULL && !span_is(name, flags[i].name))
			i++;
		if (span_strip_prefix(&name, "VERIFY_CRL_"))
			return url_bad(f,
			    "ssl_include_verify_flags asks for revocation "
			    "lists, which netflock does not check");
		if (flags[i].name == NULL)
			return url_bad(f,
			    "ssl_include_verify_flags has an unknown flag "
			    "(they are written like VERIFY_X509_STRICT)");
		use->verify_flags |= flags[i].value;
	}
	return 0;
}

static int
read_tls(struct url *url, const struct values *v, struct failure *f)
{
	struct url_tls *use = &url->use;

	if (v->ocsp != NULL && !is_false(v->ocsp))
		return url_bad(f, "ssl_validate_ocsp is not supported");
	if (v->ocsp_stapled != NULL && !is_false(v->ocsp_stapled))
		return url_bad(f, "ssl_validate_ocsp_stapled is not supported");
	use->any_name =
	    v->check_hostname != NULL && is_false(v->check_hostname);
	if (v->min_version != NULL)
		use->min_version = (int)number_parse(
		    v->min_version, strlen(v->min_version), UINT16_MAX);
	if (use->min_version < 0)
		return url_bad(f, "ssl_min_version is not a number (771 is "
				  "TLS 1.2, 772 is TLS 1.3)");
	if (v->verify_flags != NULL &&
	    read_verify_flags(use, span_of(v->verify_flags), f) == -1)
		return -1;
	return v->cert_reqs != NULL
		   ? read_verification(url, span_of(v->cert_reqs), f)
		   : 0;
}

int
url_query_read(struct url *url, struct span text, struct url_query *query,
    struct failure *f)
{
	struct url_login *sentinels = &url->several.login;
	struct values v = { 0 };
	const struct parameter known[] = {
		{ "db", &query->db, 0 },
		{ "virtual_host", &v.virtual_host, 0 }, /* Celery's db */
		{ "host", &query->host, 0 },
		{ "port", &query->port, 0 },
		{ "path", &query->path, 0 },
		{ "username", &url->login.user, URL_USER_MAX },
		{ "password", &url->login.password, LIMIT_PASSWORD },
		{ "socket_timeout", &v.timeout, 0 },
		{ "socket_connect_timeout", &v.connect_timeout, 0 },
		{ "sentinel_username", &sentinels->user, URL_USER_MAX },
		{ "sentinel_password", &sentinels->password, LIMIT_PASSWORD },
		{ "sentinel_tls", &v.sentinel_tls, 0 },
		{ "ssl_cert_reqs", &v.cert_reqs, 0 },
		{ "ssl_check_hostname", &v.check_hostname, 0 },
		{ "ssl_ca_certs", &url->use.cacert, 0 },
		{ "ssl_ca_path", &url->use.capath, 0 },
		{ "ssl_ca_data", &url->use.cadata, 0 },
		{ "ssl_certfile", &url->use.cert, 0 },
		{ "ssl_keyfile", &url->use.key, 0 },
		{ "ssl_password", &url->use.passphrase, 0 },
		{ "ssl_ciphers", &url->use.ciphers, 0 },
		{ "ssl_min_version", &v.min_version, 0 },
		{ "ssl_include_verify_flags", &v.verify_flags, 0 },
		{ "ssl_validate_ocsp", &v.ocsp, 0 },
		{ "ssl_validate_ocsp_stapled", &v.ocsp_stapled, 0 },
		{ NULL, NULL, 0 },
	};

	if (split(url, text, known, f) == -1 ||
	    read_sentinel_tls(url, v.sentinel_tls, f) == -1 ||
	    check_scheme(url, known, f) == -1 ||
	    read_timeout("socket_timeout", v.timeout, &url->wishes.io_ms, f) ==
		-1 ||
	    read_timeout("socket_connect_timeout", v.connect_timeout,
		&url->wishes.connect_ms, f) == -1)
		return -1;
	if (query->db == NULL)
		query->db = v.virtual_host;
	return read_tls(url, &v, f);
}
