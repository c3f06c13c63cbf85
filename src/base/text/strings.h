/* SPDX-License-Identifier: MIT */
/*
 * A list of strings, which owns its copies of them.  Steps of use: begin with
 * a zeroed struct; add to it; read all[0..count); strings_free().
 */
#ifndef STRINGS_H
#define STRINGS_H

#include "base/text/span.h"

struct strings {
	/* It ends with nullptr, as argv does, once anything is added. */
	char **all;
	size_t count;
};

void strings_add(struct strings *list, const char *string);
void strings_add_span(struct strings *list, struct span string);
[[gnu::format(printf, 2, 3)]] void strings_format(
    struct strings *list, const char *format, ...);
/* Add STRING, which came from malloc(3), without a copy. */
void strings_adopt(struct strings *list, char *string);
/* Replace LIST with the lines of TEXT, up to a NUL, except for empty ones. */
void strings_of_lines(struct strings *list, struct span text);
bool strings_has(const struct strings *list, const char *string);
/* Sort the strings from index FIRST on, in the order of strcmp(3). */
void strings_sort(struct strings *list, size_t first);
/* Afterwards LIST is empty, and can be used again. */
void strings_free(struct strings *list);

#endif
