/* SPDX-License-Identifier: MIT */
#include "crontab/parse/arena.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

/* One for each allocation, so that the sanitizers see its bounds. */
struct arena_block {
	struct arena_block *previous;
	int64_t data[];
};

void *
arena_allocate(struct arena *a, size_t size)
{
	struct arena_block *block = calloc(1, sizeof(*block) + size);

	if (block == NULL) {
		a->failed = true;
		return NULL;
	}
	block->previous = a->last;
	a->last = block;
	return block->data;
}

char *
arena_copy(struct arena *a, const char *string)
{
	size_t size;
	char *copy;

	if (string == NULL)
		return NULL;
	size = strlen(string) + 1;
	copy = arena_allocate(a, size);
	return copy != NULL ? memcpy(copy, string, size) : NULL;
}

void
arena_free(struct arena *a)
{
	while (a->last != NULL) {
		struct arena_block *block = a->last;

		a->last = block->previous;
		free(block);
	}
}
