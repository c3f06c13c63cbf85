/* SPDX-License-Identifier: MIT */
#include "lock/lines.h"

#include <stdlib.h>
#include <string.h>

int
lines_split(struct lines *l, struct span text)
{
	size_t most = 1;
	char *rest, *line;

	lines_free(l);
	if (text.len == 0)
		return 0;
	for (size_t i = 0; i < text.len; i++)
		most += text.at[i] == '\n';
	/* The text follows the pointers. */
	l->all = calloc(1, most * sizeof(*l->all) + text.len + 1);
	if (l->all == NULL)
		return -1;
	rest = memcpy(l->all + most, text.at, text.len);
	while ((line = strsep(&rest, "\n")) != NULL)
		if (*line != '\0')
			l->all[l->count++] = line;
	return 0;
}

void
lines_free(struct lines *l)
{
	free(l->all);
	*l = (struct lines){ 0 };
}
