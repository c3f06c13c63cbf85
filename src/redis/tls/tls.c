/* SPDX-License-Identifier: MIT */
#include "redis/tls/tls.h"

#include <arpa/inet.h>
#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/error/failure.h"
#include "base/error/memory.h"
#include "redis/tls/tls_inner.h"
#include "redis/url/locator.h"

/* ------------------------------------------------------------------ */
/* The server's name */

#define HOST_FLAGS X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS

/* Write HOST as a certificate has it.  Returns whether it is an IP address. */
static bool
normalize(const char *host, char name[TLS_NAME_SIZE])
{
	struct in6_addr ignored;
	size_t len;

	/* Without the zone of "fe80::1%eth0". */
	(void)snprintf(
	    name, TLS_NAME_SIZE, "%.*s", (int)strcspn(host, "%"), host);
	if (inet_pton(AF_INET, name, &ignored) == 1 ||
	    inet_pton(AF_INET6, name, &ignored) == 1)
		return true;
	len = strlen(name);
	if (len > 1 && name[len - 1] == '.')
		name[len - 1] = '\0';
	return false;
}

static bool
is_in_url(const struct url *server, const struct url *url)
{
	struct url one;

	for (int i = 0; url_nth(url, i, &one); i++)
		if (strcmp(server->host, one.host) == 0 &&
		    strcmp(server->port, one.port) == 0)
			return true;
	return false;
}

static void
add_alias(struct tls *tls, const char *host)
{
	char *alias = tls->aliases[tls->alias_count];

	/* To OpenSSL, a leading dot means any subdomain. */
	if (host[0] == '\0' || host[0] == '.' || normalize(host, alias))
		return;
	for (int i = 0; i < tls->alias_count; i++)
		if (strcmp(tls->aliases[i], alias) == 0)
			return;
	tls->alias_count++;
}

static bool
send_name(struct tls *tls, char *name)
{
	return tls_lib.SSL_ctrl(tls->ssl, SSL_CTRL_SET_TLSEXT_HOSTNAME,
		   TLSEXT_NAMETYPE_host_name, name) == 1;
}

/*
 * Clusters and Sentinels announce addresses, but certificates usually list
 * names, so the URL's host names count for an announced address.
 *
 * The only host of a URL stands for the whole cluster, and is sent as SNI.  The
 * name of a Sentinel or of one host in a list is not sent: it means another
 * machine, and a proxy might route by it or refuse it.
 */
static bool
set_aliases(struct tls *tls, const struct url *url)
{
	struct url one;

	for (int i = 0; i < URL_HOSTS_MAX && url_nth(url, i, &one); i++)
		add_alias(tls, one.host);
	return url->several.hosts[0] != '\0' || tls->alias_count == 0 ||
	       send_name(tls, tls->aliases[0]);
}

/* Ask for the server by its name, and expect a certificate for that. */
static bool
set_name(struct tls *tls)
{
	X509_VERIFY_PARAM *param = tls_lib.SSL_get0_param(tls->ssl);
	const struct url *url = tls->locator->url;
	char name[TLS_NAME_SIZE];

	tls->name = url->use.sni != NULL ? url->use.sni : tls->url->host;
	tls->announced = url->use.sni == NULL && !is_in_url(tls->url, url);
	if (normalize(tls->name, name))
		return tls_lib.X509_VERIFY_PARAM_set1_ip_asc(param, name) ==
			   1 &&
		       (!tls->announced || set_aliases(tls, url));
	tls_lib.SSL_set_hostflags(tls->ssl, HOST_FLAGS);
	return tls_lib.X509_VERIFY_PARAM_set1_host(param, name, 0) == 1 &&
	       send_name(tls, name);
}

/* Whether CERTIFICATE will do, although it is not for the server's own name. */
static bool
accepts_other_name(const struct tls *tls, X509 *certificate)
{
	for (int i = 0; i < tls->alias_count; i++)
		if (tls_lib.X509_check_host(
			certificate, tls->aliases[i], 0, HOST_FLAGS, NULL) == 1)
			return true;
	return tls->url->use.any_name;
}

/* ------------------------------------------------------------------ */
/* The handshake */

/*
 * OpenSSL requires both if it is given an address and a name, so the choice is
 * made here.  It goes on to its other checks when one error is overruled.
 */
static int
verified(int ok, X509_STORE_CTX *x)
{
	const SSL *ssl = tls_lib.X509_STORE_CTX_get_ex_data(
	    x, tls_lib.SSL_get_ex_data_X509_STORE_CTX_idx());
	struct tls *tls = tls_lib.SSL_get_ex_data(ssl, 0);
	X509 *certificate = tls_lib.X509_STORE_CTX_get0_cert(x);
	int verdict = tls_lib.X509_STORE_CTX_get_error(x);
	bool wrong_name = tls_is_wrong_name(verdict);

	if (ok)
		return ok;
	(void)tls_lib.ERR_set_mark();
	ok = wrong_name && accepts_other_name(tls, certificate);
	if (ok) {
		tls_lib.X509_STORE_CTX_set_error(x, X509_V_OK);
	} else {
		tls->verdict = verdict;
		tls->depth = tls_lib.X509_STORE_CTX_get_error_depth(x);
		if (certificate != NULL && wrong_name)
			tls_note_names(tls, certificate);
	}
	(void)tls_lib.ERR_pop_to_mark();
	return ok;
}

/*
 * Resuming skips verification.  So the session must come from a connection that
 * is still open, to the same server, and made with the same files.
 */
static void
offer_session(struct tls *tls, const SSL_CTX *context)
{
	const struct tls *other = tls->locator->resumable;

	tls->locator->resumable = NULL;
	tls->offered = other != NULL && other->generation == tls->generation &&
		       tls_lib.SSL_get_SSL_CTX(other->ssl) == context &&
		       tls_lib.SSL_set_session(
			   tls->ssl, tls_lib.SSL_get_session(other->ssl)) == 1;
}

static bool
prepare(struct tls *tls, SSL_CTX *context)
{
	bool insecure = tls->url->use.insecure;
	BIO *bio;

	tls->ssl = tls_lib.SSL_new(context);
	bio = tls->ssl != NULL ? tls_lib.BIO_new(tls_lib.method) : NULL;
	if (bio == NULL)
		return false;
	tls_lib.BIO_set_data(bio, tls);
	tls_lib.BIO_set_init(bio, 1);
	tls_lib.SSL_set_bio(tls->ssl, bio, bio);
	tls_lib.SSL_set_verify(tls->ssl,
	    insecure ? SSL_VERIFY_NONE : SSL_VERIFY_PEER,
	    insecure ? NULL : verified);
	(void)tls_lib.X509_VERIFY_PARAM_set_flags(
	    tls_lib.SSL_get0_param(tls->ssl), tls->url->use.verify_flags);
	offer_session(tls, context);
	return tls_lib.SSL_set_ex_data(tls->ssl, 0, tls) == 1 && set_name(tls);
}

struct tls *
tls_new(struct locator *locator, struct failure *f)
{
	SSL_CTX *context = tls_context(&locator->server->use, f);
	struct tls *tls;

	if (context == NULL)
		return NULL;
	tls = memory_zeroed(1, sizeof(*tls));
	*tls = (struct tls){ .locator = locator,
		.generation = locator->generation,
		.url = locator->server,
		.fd = -1,
		.alert = -1,
		.verdict = X509_V_OK };
	if (prepare(tls, context))
		return tls;
	tls_drop(tls);
	failure_set(f, STATUS_OS, "cannot prepare TLS: out of memory");
	return NULL;
}

void
tls_drop(struct tls *tls)
{
	if (tls == NULL)
		return;
	if (tls->locator->resumable == tls)
		tls->locator->resumable = NULL;
	tls_lib.SSL_free(tls->ssl);
	free(tls);
}

/* What R, of a call that does I/O, means to those who know send(2). */
static ssize_t
outcome(struct tls *tls, int r, short *want)
{
	unsigned long cause = tls_lib.ERR_peek_error();
	int error, alert = ERR_GET_REASON(cause) - SSL_AD_REASON_OFFSET;

	if (r > 0)
		return r;
	error = tls_lib.SSL_get_error(tls->ssl, r);
	if (error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE) {
		*want = error == SSL_ERROR_WANT_READ ? POLLIN : POLLOUT;
		errno = EAGAIN;
		return -1;
	}
	if (ERR_GET_LIB(cause) == ERR_LIB_SSL && alert >= 0 && alert < 256)
		tls->alert = alert;
	errno = ECONNRESET;
	return -1;
}

static void
describe(const SSL *ssl, struct tls_security *security)
{
	X509 *x = tls_lib.SSL_get1_peer_certificate(ssl);
	struct tm tm;

	if (x == NULL)
		return;
	*security = (struct tls_security){ tls_lib.SSL_get_version(ssl),
		tls_lib.SSL_CIPHER_get_name(
		    tls_lib.SSL_get_current_cipher(ssl)),
		0 };
	if (tls_lib.ASN1_TIME_to_tm(tls_lib.X509_get0_notAfter(x), &tm) == 1)
		security->expires = timegm(&tm);
	tls_lib.X509_free(x);
}

enum result
tls_shake_hands(struct tls *tls, int fd, short *want,
    struct tls_security *security, struct failure *f)
{
	tls->fd = fd;
	tls_lib.ERR_clear_error();
	if (outcome(tls, tls_lib.SSL_connect(tls->ssl), want) == -1)
		return errno == EAGAIN ? RESULT_PENDING : tls_failed(tls, f);
	if (!tls->offered)
		tls->locator->resumable = tls;
	describe(tls->ssl, security);
	return RESULT_OK;
}

/* ------------------------------------------------------------------ */
/* Bytes */

ssize_t
tls_send(struct tls *tls, const void *buf, size_t len, short *want)
{
	tls_lib.ERR_clear_error();
	return outcome(tls,
	    tls_lib.SSL_write(
		tls->ssl, buf, len < INT_MAX ? (int)len : INT_MAX),
	    want);
}

ssize_t
tls_recv(struct tls *tls, void *buf, size_t size, short *want)
{
	tls_lib.ERR_clear_error();
	return outcome(tls,
	    tls_lib.SSL_read(
		tls->ssl, buf, size < INT_MAX ? (int)size : INT_MAX),
	    want);
}

bool
tls_pending(const struct tls *tls)
{
	return tls != NULL && tls_lib.SSL_pending(tls->ssl) > 0;
}
