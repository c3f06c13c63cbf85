/* SPDX-License-Identifier: MIT */
/*
 * End a test unless what it needs is there.  cmocka's skip() takes no reason,
 * so this prints one before the result, which tests/run then counts as skipped.
 */
#ifndef NEEDS_H
#define NEEDS_H

#include <stdio.h>

#define NEEDS(there, reason)                    \
	do {                                    \
		if (!(there)) {                 \
			puts("# skip " reason); \
			fflush(stdout);         \
			return;                 \
		}                               \
	} while (0)
#define NEEDS_KERNEL(there, feature) \
	NEEDS(there, "missing in this kernel: " feature)
#define NEEDS_PRIVILEGE(there, privilege) \
	NEEDS(there, "missing privilege: " privilege)

#endif
