/* SPDX-License-Identifier: MIT */
/*
 * Heap allocation that cannot fail.  Without memory, the process prints one
 * line and exits with STATUS_OS.  Every result is for free(3).
 *
 * ENOMEM from the kernel, as from fork(2) or mmap(2), is an ordinary error.
 */
#ifndef MEMORY_H
#define MEMORY_H

#include <stddef.h>

/* Check POINTER, the result of a library function that allocates. */
[[nodiscard, gnu::returns_nonnull]] void *memory_need(void *pointer);
/* COUNT zeroed items of SIZE bytes.  COUNT may be 0. */
[[nodiscard, gnu::returns_nonnull]] void *memory_zeroed(
    size_t count, size_t size);
/* Make room for one more item.  ARRAY has COUNT, and has only grown here. */
[[nodiscard, gnu::returns_nonnull]] void *memory_grow(
    void *array, size_t count, size_t size);

/*
 * From now on, the thread that finds no memory calls PREPARE before the exit.
 * A child inherits that.  PREPARE must not allocate.
 */
void memory_before_exit(void (*prepare)(void));

#endif
