/* SPDX-License-Identifier: MIT */
/*
 * "make WITH_TLS=link" and "make static": the linker fills the table of
 * OpenSSL's functions.
 */
#include "redis/tls/tls_inner.h"

struct tls_calls tls_lib = {
#define CALL(call) .call = (call),
	TLS_CALLS(CALL)
#undef CALL
};

int
tls_find(struct failure *f)
{
	(void)f;
	return 0;
}
