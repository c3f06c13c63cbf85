/* SPDX-License-Identifier: MIT */
/*
 * The quoted-printable encoding of RFC 2045, for the body of a mail.  Lines end
 * with a newline, as sendmail expects.  There is no I/O here.
 */
#ifndef CRONTAB_QUOTED_H
#define CRONTAB_QUOTED_H

#include "base/text/span.h"

/* Whether BODY is not valid 8bit data: it has a long line, NUL or a bare CR. */
bool quoted_is_needed(struct span body);
/*
 * Take bytes off REST, and encode them as whole lines into DST, whose SIZE must
 * be at least 77.  Returns the length, which is 0 only if REST was empty.
 */
size_t quoted_encode(char *dst, size_t size, struct span *rest);
/* The length of BODY when it is encoded. */
size_t quoted_length(struct span body);

#endif
