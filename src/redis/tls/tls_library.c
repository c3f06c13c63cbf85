/* SPDX-License-Identifier: MIT */
/* OpenSSL starts when it is needed, and uses our sockets as we do. */
#include <errno.h>
#include <sys/socket.h>

#include "base/error/failure.h"
#include "redis/tls/tls_inner.h"

#ifdef NETFLOCK_STATIC
#define CONFIG OPENSSL_INIT_NO_LOAD_CONFIG /* see tls_policy.c */
#else
#define CONFIG OPENSSL_INIT_LOAD_CONFIG
#endif

/* ------------------------------------------------------------------ */
/* OpenSSL's own sockets use write(2), which raises SIGPIPE. */

static int
socket_result(BIO *bio, ssize_t n, int retry)
{
	struct tls *tls = tls_lib.BIO_get_data(bio);

	tls_lib.BIO_clear_flags(bio, BIO_FLAGS_RWS | BIO_FLAGS_SHOULD_RETRY);
	if (n >= 0)
		return (int)n;
	if (errno == EAGAIN || errno == EINTR)
		tls_lib.BIO_set_flags(bio, retry | BIO_FLAGS_SHOULD_RETRY);
	else
		tls->broken = errno;
	return -1;
}

static int
socket_write(BIO *bio, const char *buf, int len)
{
	const struct tls *tls = tls_lib.BIO_get_data(bio);

	return socket_result(bio, send(tls->fd, buf, (size_t)len, MSG_NOSIGNAL),
	    BIO_FLAGS_WRITE);
}

static int
socket_read(BIO *bio, char *buf, int size)
{
	struct tls *tls = tls_lib.BIO_get_data(bio);
	ssize_t n = recv(tls->fd, buf, (size_t)size, 0);

	if (n == 0)
		tls->ended = true;
	return socket_result(bio, n, BIO_FLAGS_READ);
}

static long
socket_ctrl(BIO *bio, int command, long number, void *pointer)
{
	const struct tls *tls = tls_lib.BIO_get_data(bio);

	(void)number;
	(void)pointer;
	if (command == BIO_CTRL_EOF)
		return tls->ended;
	/* There is nothing between us and the socket to flush. */
	return command == BIO_CTRL_FLUSH;
}

static bool
make_method(void)
{
	int index = tls_lib.BIO_get_new_index();

	tls_lib.method = tls_lib.BIO_meth_new(
	    index | BIO_TYPE_SOURCE_SINK, "netflock's socket");
	return tls_lib.method != NULL &&
	       tls_lib.BIO_meth_set_write(tls_lib.method, socket_write) == 1 &&
	       tls_lib.BIO_meth_set_read(tls_lib.method, socket_read) == 1 &&
	       tls_lib.BIO_meth_set_ctrl(tls_lib.method, socket_ctrl) == 1;
}

/* ------------------------------------------------------------------ */

/*
 * Without exit handlers: front and keeper end while the other goes on with
 * the connection, and nobody waits for a thread that is in a call.  The
 * system's openssl.cnf counts: it is where its owner sets his policy.
 */
int
tls_load(struct failure *f)
{
	static bool loaded;

	if (loaded)
		return 0;
	if (tls_find(f) == -1)
		return -1;
	if (tls_lib.OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, NULL) != 1 ||
	    tls_lib.OPENSSL_init_ssl(CONFIG, NULL) != 1 || !make_method())
		return failure_set(f, STATUS_CONFIG,
		    "rediss:// needs OpenSSL " TLS_VERSION ", which failed to "
		    "initialize: %s (check openssl.cnf)", tls_reason());
	loaded = true;
	return 0;
}
