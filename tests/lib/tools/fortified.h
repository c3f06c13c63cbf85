/* SPDX-License-Identifier: MIT */
/*
 * A fortified program may call __poll_chk() in place of poll(), or __open_2()
 * in place of open(), depending on its compiler and its libc.  A test that
 * replaces such a function must therefore replace both.  They have the same
 * first arguments, so one definition can have both names.
 */
#ifndef FORTIFIED_H
#define FORTIFIED_H

/* FUNCTION must be defined in the same file. */
#define FORTIFIED(name, function) \
	__asm__(".globl " #name "\n.set " #name ", " #function)

#endif
