/* SPDX-License-Identifier: MIT */
/*
 * Text that came from outside, one character at a time: is it well-formed,
 * would it show, and how wide is it on a terminal.  The user's locale has no
 * effect: what we print is UTF-8.
 */
#ifndef UTF8_H
#define UTF8_H

#include <stddef.h>
#include <stdint.h>

#define UTF8_BOM "\xef\xbb\xbf"

/*
 * How many bytes the character at S (LEN > 0 bytes left) takes; 0 if it is
 * not well-formed UTF-8.  *CHARACTER is its number.
 */
size_t utf8_decode(const char *s, size_t len, uint32_t *character);
/* The bytes of CHARACTER, at most U+10FFFF, into DST.  Returns how many. */
size_t utf8_encode(char dst[static 4], uint32_t character);
bool utf8_is_valid(const char *bytes, size_t len);
/* Whether it could forge what a terminal or a reader sees: controls, bidi. */
bool utf8_hidden(uint32_t character);
/*
 * The length in bytes of the spaces that the string TEXT begins with.  These
 * include tabs, non-breaking and zero-width spaces and the byte order mark, but
 * no line ends.
 */
size_t utf8_spaces(const char *text);
/* Whether LEN bytes of a text file are evidently UTF-16 instead of UTF-8. */
bool utf8_is_utf16(const char *text, size_t len);
/*
 * Escape LEN bytes of SRC for a terminal into DST: printable ASCII and valid
 * UTF-8 stay, all else (and a backslash) becomes \xNN (\\).  Always ends DST
 * with NUL and never cuts inside a character or an escape.  Returns the length
 * written.
 */
size_t utf8_escape(char *dst, size_t size, const char *src, size_t len);
/*
 * Columns of TEXT, by wcwidth(3) in the locale C.UTF-8, which the first
 * non-ASCII character loads; so only one thread may measure text.  A character
 * that the C library does not know counts as one, as does an invalid byte.
 */
size_t utf8_columns(const char *text, size_t len);
/* How many bytes of TEXT fit into that many columns. */
size_t utf8_fit(const char *text, size_t len, size_t columns);

#endif
