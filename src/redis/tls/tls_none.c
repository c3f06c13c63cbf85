/* SPDX-License-Identifier: MIT */
/* A build without TLS: tls_new() fails, so there is never a connection. */
#include "redis/tls/tls.h"

#include "base/error/failure.h"
#include "base/error/status.h"

#pragma GCC diagnostic ignored "-Wunused-parameter"

struct tls *
tls_new(struct locator *locator, struct failure *f)
{
	failure_set(f, STATUS_CONFIG,
	    "rediss:// is not possible: this netflock was built without TLS");
	return NULL;
}

void
tls_drop(struct tls *tls)
{
}

enum result
tls_shake_hands(struct tls *tls, int fd, short *want,
    struct tls_security *security, struct failure *f)
{
	return RESULT_REFUSED;
}

ssize_t
tls_send(struct tls *tls, const void *buf, size_t len, short *want)
{
	return -1;
}

ssize_t
tls_recv(struct tls *tls, void *buf, size_t size, short *want)
{
	return -1;
}

bool
tls_pending(const struct tls *tls)
{
	return false;
}

bool
tls_refused(const struct tls *tls, struct failure *f)
{
	return false;
}
