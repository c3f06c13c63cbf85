/* SPDX-License-Identifier: MIT */
/*
 * A heap that runs out, preloaded into netflock; its job is not affected.
 *
 * Each allocation fails while the directory $HEAP_SHORT has a file for the
 * process.  That is named after its pid, or its name, such as lock-keeper; the
 * file "forked" stands for all but the first process.  With $HEAP_ALLOCATIONS,
 * it fails after that many, which include those of its parent.
 */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl*): glibc's own names */
void *__libc_malloc(size_t size);
void *__libc_calloc(size_t count, size_t size);
void *__libc_realloc(void *pointer, size_t size);
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl*) */

static const char *directory;
static pid_t first_process;
static _Atomic long allocations_left = LONG_MAX;

[[gnu::constructor]] static void
configure(void)
{
	const char *count = getenv("HEAP_ALLOCATIONS");
	char name[16] = "";

	prctl(PR_GET_NAME, name);
	if (strcmp(name, "netflock") != 0)
		return;
	first_process = getpid();
	directory = getenv("HEAP_SHORT");
	if (count != nullptr)
		allocations_left = strtol(count, nullptr, 10);
}

static bool
has_file(const char *name)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/%s", directory, name);
	return access(path, F_OK) == 0;
}

static bool
is_short(void)
{
	char pid[16], name[16] = "";

	if (directory == nullptr)
		return false;
	prctl(PR_GET_NAME, name);
	snprintf(pid, sizeof(pid), "%d", (int)getpid());
	return has_file(pid) || has_file(name) ||
	       (getpid() != first_process && has_file("forked"));
}

static bool
must_fail(void)
{
	int saved = errno;
	bool fails = allocations_left-- <= 0 || is_short();

	errno = fails ? ENOMEM : saved;
	return fails;
}

void *
malloc(size_t size)
{
	return must_fail() ? nullptr : __libc_malloc(size);
}

void *
calloc(size_t count, size_t size)
{
	return must_fail() ? nullptr : __libc_calloc(count, size);
}

void *
realloc(void *pointer, size_t size)
{
	return must_fail() ? nullptr : __libc_realloc(pointer, size);
}
