/* SPDX-License-Identifier: MIT */
#include "redis/tls.h"

#include <arpa/inet.h>
#include <errno.h>
#include <limits.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/failure.h"
#include "base/status.h"
#include "redis/tls_inner.h"
#include "redis/url.h"
#include "redis/where.h"

/* ------------------------------------------------------------------ */
/* The handshake */

static int
verified(int ok, X509_STORE_CTX *x)
{
	const SSL *ssl = tls_lib.X509_STORE_CTX_get_ex_data(
	    x, tls_lib.SSL_get_ex_data_X509_STORE_CTX_idx());

	if (!ok)
		tls_note(tls_lib.SSL_get_ex_data(ssl, 0), x);
	return ok;
}

static bool
is_address(const char *host)
{
	struct in6_addr ignored;

	return inet_pton(AF_INET, host, &ignored) == 1 ||
	       inet_pton(AF_INET6, host, &ignored) == 1;
}

/* Ask for the server by its name, and expect a certificate for that. */
static bool
set_name(struct tls *tls)
{
	char name[sizeof(tls->url->host)];
	size_t len;

	strncpy(name, tls_name(tls->url), sizeof(name) - 1);
	name[sizeof(name) - 1] = '\0';
	name[strcspn(name, "%")] = '\0'; /* of "fe80::1%eth0" */
	if (is_address(name))
		return tls_lib.X509_VERIFY_PARAM_set1_ip_asc(
			   tls_lib.SSL_get0_param(tls->ssl), name) == 1;
	len = strlen(name);
	if (len > 1 && name[len - 1] == '.')
		name[len - 1] = '\0';
	tls_lib.SSL_set_hostflags(
	    tls->ssl, X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS);
	return tls_lib.SSL_set1_host(tls->ssl, name) == 1 &&
	       tls_lib.SSL_ctrl(tls->ssl, SSL_CTRL_SET_TLSEXT_HOSTNAME,
		   TLSEXT_NAMETYPE_host_name, name) == 1;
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
	return tls_lib.SSL_set_ex_data(tls->ssl, 0, tls) == 1 && set_name(tls);
}

struct tls *
tls_new(struct where *where, int fd, struct failure *f)
{
	struct tls *tls = malloc(sizeof(*tls));

	if (tls != NULL) {
		*tls = (struct tls){ .where = where,
			.url = where->server,
			.fd = fd,
			.alert = -1,
			.verdict = X509_V_OK };
		if (prepare(tls, where_tls(where, f)))
			return tls;
	}
	tls_drop(tls);
	failure_set(f, STATUS_OS, "cannot prepare TLS: out of memory");
	return NULL;
}

void
tls_drop(struct tls *tls)
{
	if (tls != NULL && tls->ssl != NULL)
		tls_lib.SSL_free(tls->ssl);
	free(tls);
}

/* Events to wait for, or 0 if the call that returned R failed for good. */
static short
wanted(const struct tls *tls, int r)
{
	switch (tls_lib.SSL_get_error(tls->ssl, r)) {
	case SSL_ERROR_WANT_READ:
		return POLLIN;
	case SSL_ERROR_WANT_WRITE:
		return POLLOUT;
	default:
		return 0;
	}
}

enum result
tls_shake_hands(struct tls *tls, short *want, struct failure *f)
{
	int done;

	tls_lib.ERR_clear_error();
	done = tls_lib.SSL_connect(tls->ssl);
	if (done == 1)
		return RESULT_OK;
	*want = wanted(tls, done);
	if (*want != 0)
		return RESULT_PENDING;
	tls_note_alert(tls);
	return tls_failed(tls, f);
}

/* ------------------------------------------------------------------ */
/* Bytes */

/* What R, of SSL_read() or SSL_write(), means to those who know send(2). */
static ssize_t
outcome(struct tls *tls, int r, short *want)
{
	short events;

	if (r > 0)
		return r;
	events = wanted(tls, r);
	if (events != 0) {
		*want = events;
		errno = EAGAIN;
		return -1;
	}
	tls_note_alert(tls);
	if (tls->ended)
		return 0;
	errno = ECONNRESET;
	return -1;
}

ssize_t
tls_send(struct tls *tls, const void *buf, size_t len, short *want)
{
	ssize_t n;

	tls_lib.ERR_clear_error();
	n = outcome(tls,
	    tls_lib.SSL_write(
		tls->ssl, buf, len < INT_MAX ? (int)len : INT_MAX),
	    want);
	/* The peer's end is no number of bytes sent. */
	if (n == 0) {
		errno = EPIPE;
		return -1;
	}
	return n;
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
	return tls_lib.SSL_pending(tls->ssl) > 0;
}

bool
tls_security(const struct tls *tls, struct tls_security *security)
{
	struct tm tm;
	X509 *x;

	security->version = tls_lib.SSL_get_version(tls->ssl);
	security->cipher = tls_lib.SSL_CIPHER_get_name(
	    tls_lib.SSL_get_current_cipher(tls->ssl));
	x = tls_lib.SSL_get1_peer_certificate(tls->ssl);
	if (x == NULL)
		return false;
	security->expires = 0;
	if (tls_lib.ASN1_TIME_to_tm(tls_lib.X509_get0_notAfter(x), &tm) == 1)
		security->expires = timegm(&tm);
	tls_lib.X509_free(x);
	return true;
}
