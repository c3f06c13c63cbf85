/* SPDX-License-Identifier: MIT */
/*
 * Decimal numbers in text that came from outside: digits only, no sign and no
 * blank.  Any text and any MAX will do; the result is within 0..MAX, or -1.
 */
#ifndef NUMBER_H
#define NUMBER_H

#include <stddef.h>
#include <stdint.h>

/* The number that the LEN bytes of TEXT are; -1 if they are none. */
int64_t number_parse(const char *text, size_t len, int64_t max);
/*
 * The number that TEXT begins with.  Returns what follows it, or TEXT itself if
 * there is none; *NUMBER is -1 then, and also if it is above MAX.
 */
const char *number_leading(const char *text, int64_t max, int64_t *number);

#endif
