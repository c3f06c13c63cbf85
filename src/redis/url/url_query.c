/* SPDX-License-Identifier: MIT */
/*
 * The query of a URL.  Checked against redis-py 4.3.4: the first of repeated
 * parameters counts, one without a value is absent, and '+' is a space.  Values
 * are decoded once, as in later versions; 4.3.4 does it twice.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/limits.h"
#include "base/number.h"
#include "redis/url/url_inner.h"

#define NAME_MAX_SHOWN 40
#define YEAR_S (365.0 * 86400)

enum parameter {
	DB,
	VIRTUAL_HOST,
	HOST,
	PORT,
	PATH,
	USERNAME,
	PASSWORD,
	SOCKET_TIMEOUT,
	SOCKET_CONNECT_TIMEOUT,
	SENTINEL_USERNAME,
	SENTINEL_PASSWORD,
	SENTINEL_TLS,
	SSL_CERT_REQS,
	SSL_CHECK_HOSTNAME,
	SSL_CA_CERTS,
	SSL_CA_PATH,
	SSL_CA_DATA,
	SSL_CERTFILE,
	SSL_KEYFILE,
	SSL_PASSWORD,
	SSL_CIPHERS,
	SSL_MIN_VERSION,
	SSL_INCLUDE_VERIFY_FLAGS,
	SSL_VALIDATE_OCSP,
	SSL_VALIDATE_OCSP_STAPLED,
	PARAMETERS
};

static const struct {
	const char *name;
	size_t most; /* bytes; 0 for any */
} parameters[PARAMETERS] = {
	[DB] = { "db", 0 },
	[VIRTUAL_HOST] = { "virtual_host", 0 }, /* Celery's db */
	[HOST] = { "host", 0 },
	[PORT] = { "port", 0 },
	[PATH] = { "path", 0 },
	[USERNAME] = { "username", URL_USER_MAX },
	[PASSWORD] = { "password", LIMIT_PASSWORD },
	[SOCKET_TIMEOUT] = { "socket_timeout", 0 },
	[SOCKET_CONNECT_TIMEOUT] = { "socket_connect_timeout", 0 },
	[SENTINEL_USERNAME] = { "sentinel_username", URL_USER_MAX },
	[SENTINEL_PASSWORD] = { "sentinel_password", LIMIT_PASSWORD },
	[SENTINEL_TLS] = { "sentinel_tls", 0 },
	[SSL_CERT_REQS] = { "ssl_cert_reqs", 0 },
	[SSL_CHECK_HOSTNAME] = { "ssl_check_hostname", 0 },
	[SSL_CA_CERTS] = { "ssl_ca_certs", 0 },
	[SSL_CA_PATH] = { "ssl_ca_path", 0 },
	[SSL_CA_DATA] = { "ssl_ca_data", 0 },
	[SSL_CERTFILE] = { "ssl_certfile", 0 },
	[SSL_KEYFILE] = { "ssl_keyfile", 0 },
	[SSL_PASSWORD] = { "ssl_password", 0 },
	[SSL_CIPHERS] = { "ssl_ciphers", 0 },
	[SSL_MIN_VERSION] = { "ssl_min_version", 0 },
	[SSL_INCLUDE_VERIFY_FLAGS] = { "ssl_include_verify_flags", 0 },
	[SSL_VALIDATE_OCSP] = { "ssl_validate_ocsp", 0 },
	[SSL_VALIDATE_OCSP_STAPLED] = { "ssl_validate_ocsp_stapled", 0 },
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

static enum parameter
find(struct span name)
{
	enum parameter p = 0;

	while (p < PARAMETERS && !span_is(name, parameters[p].name))
		p++;
	return p;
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
check_scheme(const struct url *url, const char *name, struct failure *f)
{
	if (strncmp(name, "sentinel_", 9) == 0 &&
	    url->several.service[0] == '\0')
		return url_bad(f, "%s needs redis+sentinel://", name);
	if (strcmp(name, "path") == 0 && !url->unix_socket)
		return url_bad(f, "path needs unix://");
	if (strncmp(name, "ssl_", 4) == 0 && !url->tls && !url->several.tls)
		return url_bad(f, "%s needs TLS: rediss://", name);
	return 0;
}

static int
split(struct url *url, struct span text, const char **values, struct failure *f)
{
	bool after_password = false;

	for (; text.len > 0; text = span_from(text, 1)) {
		struct span value, pair = span_until(text, "&", &text);
		struct span name = span_until(pair, "=", &value);
		enum parameter p = find(name);
		struct url_part part = { .controls = p != USERNAME,
			/* In ours, '+' has always been itself. */
			.form = p < SENTINEL_USERNAME || p > SENTINEL_TLS };

		if (p == PARAMETERS && pair.len > 0 && !is_among(name, tuning))
			return refuse_unknown(name,
			    after_password && span_trim(value, "=").len == 0,
			    f);
		after_password = span_strip_suffix(&name, "password");
		if (p == PARAMETERS || value.len <= 1 || values[p] != NULL)
			continue;
		part.name = parameters[p].name;
		part.most =
		    parameters[p].most != 0 ? parameters[p].most : value.len;
		values[p] =
		    url_decode_string(url, span_from(value, 1), part, f);
		if (values[p] == NULL)
			return -1;
	}
	return 0;
}

/* Seconds.  0 makes redis-py's socket non-blocking, which ours always is. */
static int
read_timeout(
    const char *const *values, enum parameter p, int64_t *ms, struct failure *f)
{
	double seconds;
	char *end;

	if (values[p] == NULL)
		return 0;
	seconds = strtod(values[p], &end);
	if (*end != '\0' || !(seconds >= 0))
		return url_bad(
		    f, "%s is not a number of seconds", parameters[p].name);
	*ms = (int64_t)((seconds < YEAR_S ? seconds : YEAR_S) * 1000 + 0.999);
	return 0;
}

static int
read_sentinels(struct url *url, const char *const *values, struct failure *f)
{
	const char *tls = values[SENTINEL_TLS];

	url->several.login.user = values[SENTINEL_USERNAME];
	url->several.login.password = values[SENTINEL_PASSWORD];
	if (tls == NULL)
		return 0;
	url->several.tls = !is_false(tls);
	if (url->several.tls && !is_among(span_of(tls), "1,true,yes"))
		return url_bad(f, "sentinel_tls is neither yes nor no");
	return 0;
}

/* Celery writes CERT_NONE.  To a client, "optional" means "required". */
static int
read_verification(struct url *url, const char *text, struct failure *f)
{
	struct span value;

	if (text == NULL)
		return 0;
	value = span_of(text);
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
read_tls(struct url *url, const char *const *values, struct failure *f)
{
	const char *version = values[SSL_MIN_VERSION];
	struct url_tls *use = &url->use;

	for (enum parameter p = SSL_VALIDATE_OCSP; p < PARAMETERS; p++)
		if (values[p] != NULL && !is_false(values[p]))
			return url_bad(
			    f, "%s is not supported", parameters[p].name);
	use->cacert = values[SSL_CA_CERTS];
	use->capath = values[SSL_CA_PATH];
	use->cadata = values[SSL_CA_DATA];
	use->cert = values[SSL_CERTFILE];
	use->key = values[SSL_KEYFILE];
	use->passphrase = values[SSL_PASSWORD];
	use->ciphers = values[SSL_CIPHERS];
	use->any_name = values[SSL_CHECK_HOSTNAME] != NULL &&
			is_false(values[SSL_CHECK_HOSTNAME]);
	if (version != NULL)
		use->min_version =
		    (int)number_parse(version, strlen(version), UINT16_MAX);
	if (use->min_version < 0)
		return url_bad(f, "ssl_min_version is not a number (771 is "
				  "TLS 1.2, 772 is TLS 1.3)");
	if (values[SSL_INCLUDE_VERIFY_FLAGS] != NULL &&
	    read_verify_flags(
		use, span_of(values[SSL_INCLUDE_VERIFY_FLAGS]), f) == -1)
		return -1;
	return read_verification(url, values[SSL_CERT_REQS], f);
}

int
url_query_read(struct url *url, struct span text, struct url_query *query,
    struct failure *f)
{
	const char *values[PARAMETERS] = { NULL };

	if (split(url, text, values, f) == -1 ||
	    read_sentinels(url, values, f) == -1)
		return -1;
	for (enum parameter p = 0; p < PARAMETERS; p++)
		if (values[p] != NULL &&
		    check_scheme(url, parameters[p].name, f) == -1)
			return -1;
	*query = (struct url_query){
		.db = values[DB] != NULL ? values[DB] : values[VIRTUAL_HOST],
		.host = values[HOST],
		.port = values[PORT],
		.path = values[PATH],
		.user = values[USERNAME],
		.password = values[PASSWORD],
	};
	if (read_timeout(values, SOCKET_TIMEOUT, &url->wishes.io_ms, f) == -1 ||
	    read_timeout(values, SOCKET_CONNECT_TIMEOUT,
		&url->wishes.connect_ms, f) == -1)
		return -1;
	return read_tls(url, values, f);
}
