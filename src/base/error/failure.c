/* SPDX-License-Identifier: MIT */
#include "base/error/failure.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

/* Replace the text of F from byte AT on. */
[[gnu::format(printf, 3, 0)]] static void
write_text(struct failure *f, size_t at, const char *format, va_list args)
{
	/* Not straight into F: the arguments may point there. */
	char text[sizeof(f->text)];

	if (vsnprintf(text, sizeof(text) - at, format, args) < 0)
		text[0] = '\0';
	memcpy(f->text + at, text, strlen(text) + 1);
}

int
failure_set_caused(struct failure *f, int status, enum failure_cause cause,
    const char *format, ...)
{
	va_list args;

	if (f == nullptr)
		return -1;
	va_start(args, format);
	write_text(f, 0, format, args);
	va_end(args);
	f->status = status;
	f->cause = cause;
	return -1;
}

void
failure_append(struct failure *f, const char *format, ...)
{
	va_list args;

	if (f == nullptr)
		return;
	va_start(args, format);
	write_text(f, strlen(f->text), format, args);
	va_end(args);
}
