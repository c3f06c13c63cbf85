/* SPDX-License-Identifier: MIT */
/* Wrap a line of text for a terminal, so that it can still be copied. */
#ifndef WRAP_H
#define WRAP_H

#include <stddef.h>

#include "base/text/text.h"

/*
 * Add LINE and a newline to OUT, in lines of at most WIDTH columns.  All lines
 * but the first are indented by INDENT.  Lines break only at spaces outside
 * 'quotes', so a longer word or quoted path exceeds WIDTH.  The word
 * "redis-cli" begins a shell command that extends to the end of LINE, a ";" or
 * a
 * ")": its lines are continued with a backslash.
 */
void wrap_line(
    struct text *out, const struct text *line, size_t width, size_t indent);

#endif
