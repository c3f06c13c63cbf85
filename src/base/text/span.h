/* SPDX-License-Identifier: MIT */
/*
 * A view of some bytes, which owns nothing and need not end with NUL.  If it
 * contains a NUL, that counts as a byte of every SET, STOPS and ALLOWED.
 */
#ifndef SPAN_H
#define SPAN_H

#include <stddef.h>

#define SPAN_SPACE " \t\r\n"
/* For "%.*s". */
#define SPAN_ARGS(s) (int)(s).len, (s).at

struct span {
	const char *at;
	size_t len;
};

struct span span_of(const char *text);
/* S without its first N bytes; empty if it is shorter. */
struct span span_from(struct span s, size_t n);
/* S before the first byte of STOPS.  REST begins with that byte, or is empty.
 */
struct span span_until(struct span s, const char *stops, struct span *rest);
/* S before its last C, or an empty span.  REST is what follows, or all of S. */
struct span span_before_last(struct span s, char c, struct span *rest);
/* S without the bytes of SET at its start, at its end, or at both. */
struct span span_trim_start(struct span s, const char *set);
struct span span_trim_end(struct span s, const char *set);
struct span span_trim(struct span s, const char *set);
/* Take the first word off LIST.  It is empty after the last one. */
struct span span_take_word(struct span *list);

bool span_equal(struct span a, struct span b);
bool span_is(struct span s, const char *word);
/* The same in any letter case. */
bool span_is_like(struct span s, const char *word);
/* Whether WORD is one of the words of LIST, which spaces separate. */
bool span_is_listed(const char *list, struct span word);
bool span_has(struct span s, char c);
/* Whether S consists of ASCII letters, digits and bytes of ALLOWED. */
bool span_only(struct span s, const char *allowed);
/* Remove PREFIX or SUFFIX, in any letter case.  False if S does not have it. */
bool span_strip_prefix(struct span *s, const char *prefix);
bool span_strip_suffix(struct span *s, const char *suffix);

#endif
