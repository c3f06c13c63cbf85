/* SPDX-License-Identifier: MIT */
/* Allocations that are freed together.  Begin with zeros. */
#ifndef CRONTAB_ARENA_H
#define CRONTAB_ARENA_H

#include <stddef.h>

struct arena {
	struct arena_block *last;
	bool failed; /* an allocation has returned NULL */
};

/* Zeroed memory, aligned for integers and pointers; or NULL. */
void *arena_allocate(struct arena *a, size_t size);
/* NULL if STRING is NULL, or if there is no memory. */
char *arena_copy(struct arena *a, const char *string);
void arena_free(struct arena *a);

#endif
