/* SPDX-License-Identifier: MIT */
/* The program that execve(2) needs to start a script or a dynamic ELF file. */
#ifndef INTERPRETER_H
#define INTERPRETER_H

#include <stdbool.h>

/* The kernel reads no more of a "#!" line. */
#define INTERPRETER_SIZE 256

/*
 * Store the path of FILE's interpreter in DST, which may be FILE itself.
 * Returns false if it has none, or if only exec can tell.
 */
bool interpreter_find(char dst[static INTERPRETER_SIZE], const char *file);

#endif
