/* SPDX-License-Identifier: MIT */
#include "base/text/strings.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error/memory.h"

void
strings_adopt(struct strings *list, char *string)
{
	/* The final nullptr is an item too. */
	list->all = memory_grow(list->all, list->count + 1, sizeof(*list->all));
	list->all[list->count++] = string;
	list->all[list->count] = nullptr;
}

void
strings_add_span(struct strings *list, struct span string)
{
	strings_adopt(list, memory_need(strndup(string.at, string.len)));
}

void
strings_add(struct strings *list, const char *string)
{
	strings_add_span(list, span_of(string));
}

void
strings_format(struct strings *list, const char *format, ...)
{
	va_list args;
	char *string;

	va_start(args, format);
	int len = vasprintf(&string, format, args);
	va_end(args);
	strings_adopt(list, memory_need(len >= 0 ? string : nullptr));
}

void
strings_of_lines(struct strings *list, struct span text)
{
	strings_free(list);
	if (text.len > 0)
		text.len = strnlen(text.at, text.len);
	while (text.len > 0) {
		const char *end = memchr(text.at, '\n', text.len);
		size_t len =
		    end != nullptr ? (size_t)(end - text.at) : text.len;

		if (len > 0)
			strings_add_span(list, (struct span){ text.at, len });
		text = span_from(text, len + 1);
	}
}

bool
strings_has(const struct strings *list, const char *string)
{
	for (size_t i = 0; i < list->count; i++)
		if (strcmp(list->all[i], string) == 0)
			return true;
	return false;
}

static int
compare(const void *a, const void *b)
{
	return strcmp(*(char *const *)a, *(char *const *)b);
}

void
strings_sort(struct strings *list, size_t first)
{
	if (first < list->count)
		qsort(list->all + first, list->count - first,
		    sizeof(*list->all), compare);
}

void
strings_free(struct strings *list)
{
	for (size_t i = 0; i < list->count; i++)
		free(list->all[i]);
	free(list->all);
	*list = (struct strings){};
}
