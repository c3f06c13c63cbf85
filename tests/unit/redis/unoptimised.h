/* SPDX-License-Identifier: MIT */
/*
 * For tests that take far longer to optimise than to run.  Include it before
 * any system header, because the fortified functions need the optimiser.
 */
#ifndef UNOPTIMISED_H
#define UNOPTIMISED_H

#undef _FORTIFY_SOURCE
#ifndef __clang__
#pragma GCC optimize("O0")
#endif

#endif
