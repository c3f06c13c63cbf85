/* SPDX-License-Identifier: MIT */
#include "crontab/parse/arena.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "base/error/memory.h"

/* One for each allocation, so that the sanitizers see its bounds. */
struct arena_block {
	struct arena_block *previous;
	int64_t data[];
};

void *
arena_allocate(struct arena *a, size_t size)
{
	struct arena_block *block = memory_zeroed(1, sizeof(*block) + size);

	block->previous = a->last;
	a->last = block;
	return block->data;
}

char *
arena_copy(struct arena *a, const char *string)
{
	if (string == nullptr)
		return nullptr;
	size_t size = strlen(string) + 1;

	return memcpy(arena_allocate(a, size), string, size);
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
