/* SPDX-License-Identifier: MIT */
#include "base/error/memory.h"

#include <poll.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/error/status.h"

static void (*_Atomic prepare_exit)(void);

void
memory_before_exit(void (*prepare)(void))
{
	prepare_exit = prepare;
}

/* Neither message.c, which allocates, nor exit(3): other threads still run. */
void *
memory_need(void *pointer)
{
	static constexpr char line[] = "netflock: out of memory\n";

	if (pointer != nullptr)
		return pointer;
	if (prepare_exit != nullptr)
		prepare_exit();
	/* A full pipe or a stopped terminal must not delay the exit. */
	if (poll(&(struct pollfd){ STDERR_FILENO, POLLOUT, 0 }, 1, 0) == 1)
		(void)!write(STDERR_FILENO, line, sizeof(line) - 1);
	_exit(STATUS_OS);
}

void *
memory_zeroed(size_t count, size_t size)
{
	return memory_need(calloc(count > 0 ? count : 1, size));
}

/* The capacity follows from the count: it doubles at each power of two. */
void *
memory_grow(void *array, size_t count, size_t size)
{
	bool is_full = (count & (count - 1)) == 0;

	return is_full ? memory_need(reallocarray(array, 2 * count + 1, size))
		       : array;
}
