/* SPDX-License-Identifier: MIT */
/*
 * Detect that a file was rewritten or replaced, without opening it.
 *
 * Steps of use: stamp_refresh() on a zeroed stamp before the first read of the
 * file; afterwards, read it again whenever stamp_refresh() returns true.
 */
#ifndef STAMP_H
#define STAMP_H

#include <stdint.h>

struct stamp {
	uint64_t device, inode;
	int64_t size, changed_ns;
};

/*
 * Return true and update STAMP if PATH is a regular file that differs from it.
 * Return false for a file that is missing, for a pipe, and for the name of a
 * descriptor (/dev/fd/3), which may refer to an unrelated file by now.
 */
bool stamp_refresh(struct stamp *stamp, const char *path);
/* Whether PATH is a pipe or a descriptor, and so can be read only once. */
bool stamp_is_stream(const char *path);

#endif
