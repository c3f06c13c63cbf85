/* SPDX-License-Identifier: MIT */
/* Allocations that are freed together.  Begin with zeros. */
#ifndef CRONTAB_ARENA_H
#define CRONTAB_ARENA_H

#include <stddef.h>

struct arena {
	struct arena_block *last;
};

/* Zeroed memory, aligned for integers and pointers. */
void *arena_allocate(struct arena *a, size_t size);
/* NULL if STRING is NULL. */
char *arena_copy(struct arena *a, const char *string);
void arena_free(struct arena *a);

#endif
