/* SPDX-License-Identifier: MIT */
/*
 * TLS over a descriptor that somebody else has connected, without waiting.
 * OpenSSL is loaded when the first context is made, so nobody else pays for it.
 *
 * Steps of use: tls_context_new() once, before connecting; for every connection
 * tls_new(), tls_shake_hands() until it gives something else than
 * RESULT_PENDING, send and receive, tls_drop().
 *
 *     tls.c          handshake, sending, receiving
 *     tls_context.c  what to trust and who we are: the files
 *     tls_errors.c   what went wrong, in words
 *     tls_library.c  starting OpenSSL
 *     tls_dynamic.c  loading it; tls_linked.c in a build that links it
 *     tls_none.c     all of it, in a build without TLS
 */
#ifndef TLS_H
#define TLS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/result.h"

struct failure;
struct ssl_ctx_st; /* SSL_CTX, as OpenSSL calls it, too */
struct tls;
struct url;
struct where;

/*
 * Load what URL needs: the library, the files that it names.  They are read
 * once: then they may go.  NULL with F set (STATUS_CONFIG, STATUS_OS) if that
 * is not possible.
 */
struct ssl_ctx_st *tls_context_new(const struct url *url, struct failure *f);
/* tls_context_free(NULL) is fine, and so is freeing it before a connection. */
void tls_context_free(struct ssl_ctx_st *context);

/* WHERE and FD stay the caller's.  NULL with F set if out of memory. */
struct tls *tls_new(struct where *where, int fd, struct failure *f);
/*
 * Forget the connection.  Nothing is written: another process may go on with
 * it.  tls_drop(NULL) is fine.
 */
void tls_drop(struct tls *tls);

/*
 * Agree on TLS, and verify whom we talk to.  RESULT_PENDING: call again when
 * the descriptor has *WANT (poll(2)).  RESULT_BROKEN: another attempt may
 * succeed; RESULT_REFUSED: it will not (STATUS_REFUSED).  Both set F.
 */
enum result tls_shake_hands(struct tls *tls, short *want, struct failure *f);

/* As send(2) and recv(2); on EAGAIN, *WANT is what to poll for. */
ssize_t tls_send(struct tls *tls, const void *buf, size_t len, short *want);
ssize_t tls_recv(struct tls *tls, void *buf, size_t size, short *want);
/* Whether bytes have been taken off the descriptor that recv would give. */
bool tls_pending(const struct tls *tls);

/* What the handshake has come to; the texts are static. */
struct tls_security {
	const char *version; /* "TLSv1.3" */
	const char *cipher;
	int64_t expires; /* the server's certificate, seconds since 1970 */
};
/* False if the server has shown no certificate. */
bool tls_security(const struct tls *tls, struct tls_security *security);

/*
 * Whether the connection broke because the server does not want us: TLS 1.3
 * tells so only after the handshake.  Sets F (STATUS_REFUSED) if so.
 */
bool tls_refused(const struct tls *tls, struct failure *f);

#endif
