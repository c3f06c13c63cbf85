/* SPDX-License-Identifier: MIT */
/* Where a program is. */
#ifndef SEARCH_H
#define SEARCH_H

#include "base/os/interpreter.h"

/*
 * Find FILE as execvp(3) would, in DIRECTORIES (PATH's value, NULL: the
 * default).  Returns the path to exec (malloc'ed), or NULL (errno), also if
 * its interpreter is missing or not executable (rules.md: no start, no claim).
 * CULPRIT, which is NULL or has INTERPRETER_SIZE bytes, then names that
 * interpreter, and is empty otherwise.
 */
char *search_program(const char *file, const char *directories, char *culprit);

#endif
