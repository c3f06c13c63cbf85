/* SPDX-License-Identifier: MIT */
/*
 * TLS over a descriptor that somebody else has connected, without waiting.
 * OpenSSL is loaded by the first tls_new(), so nobody else pays for it.
 *
 * Steps of use, for every connection: tls_new(); connect; tls_shake_hands()
 * until it gives something else than RESULT_PENDING; send and receive;
 * tls_drop().
 *
 *     tls.c          handshake, sending, receiving
 *     tls_context.c  CAs, the client certificate, protocol settings
 *     tls_policy.c   the host's openssl.cnf and CAs, in the static build
 *     tls_errors.c   what went wrong, in words
 *     tls_library.c  starting OpenSSL
 *     tls_dynamic.c  loading it; tls_linked.c in a build that links it
 *     tls_none.c     all of it, in a build without TLS
 */
#ifndef TLS_H
#define TLS_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/error/result.h"

struct failure;
struct locator;
struct tls;

/*
 * Prepare a connection to the server of LOCATOR, which is borrowed.  Files that
 * have changed are read again.  If they cannot be used, the last good ones are.
 * NULL with F set (STATUS_CONFIG, STATUS_OS) if there never were good ones.
 *
 * A connection that is opened beside another one to the same server offers to
 * resume the session that the other has verified.
 *
 * The connections of a process share a cache without a mutex.  So only the
 * thread that owns the sessions may call, and the strings of the URL's struct
 * url_tls must stay valid until tls_drop().
 */
struct tls *tls_new(struct locator *locator, struct failure *f);
/*
 * Forget the connection.  Nothing is written: another process may go on with
 * it.  NULL is fine here, for tls_pending() and for tls_refused().
 */
void tls_drop(struct tls *tls);

/* What the handshake has come to; the texts are static. */
struct tls_security {
	const char *version; /* "TLSv1.3"; NULL: no certificate was shown */
	const char *cipher;
	int64_t expires; /* the server's certificate, seconds since 1970 */
};

/*
 * Agree on TLS over FD, which stays the caller's, and verify whom we talk to.
 * RESULT_PENDING: call again when FD has *WANT (poll(2)).  RESULT_BROKEN:
 * another attempt may succeed; RESULT_REFUSED: it will not (STATUS_REFUSED).
 * Both set F.  RESULT_RETRY: it broke after offering a session to resume, and
 * the next connection will offer none.  RESULT_OK fills SECURITY.
 */
enum result tls_shake_hands(struct tls *tls, int fd, short *want,
    struct tls_security *security, struct failure *f);

/*
 * As send(2) and recv(2); on EAGAIN, *WANT is what to poll for.  Any end of the
 * connection is ECONNRESET.
 */
ssize_t tls_send(struct tls *tls, const void *buf, size_t len, short *want);
ssize_t tls_recv(struct tls *tls, void *buf, size_t size, short *want);
/* Whether bytes have been taken off the descriptor that recv would give. */
bool tls_pending(const struct tls *tls);

/*
 * Whether the connection broke because the server does not want us: TLS 1.3
 * tells so only after the handshake.  Sets F (STATUS_REFUSED) if so.
 */
bool tls_refused(const struct tls *tls, struct failure *f);

#endif
