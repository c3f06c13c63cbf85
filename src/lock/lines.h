/* SPDX-License-Identifier: MIT */
/* A text that is split into its lines.  A zeroed struct has none. */
#ifndef LINES_H
#define LINES_H

#include "base/text/span.h"

struct lines {
	char **all; /* without newlines; none is empty */
	size_t count;
};

/* Replace L with a copy of TEXT's lines.  Returns 0, or -1 without memory. */
int lines_split(struct lines *l, struct span text);
void lines_free(struct lines *l);

#endif
