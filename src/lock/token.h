/* SPDX-License-Identifier: MIT */
/* Names of acquire attempts; random ones are 128 bits of getrandom(2), in hex. */
#ifndef TOKEN_H
#define TOKEN_H

#include <stddef.h>

#include "base/error/limits.h"

#define TOKEN_SIZE 33 /* 32 digits and NUL */
#define TOKEN_MAX 128 /* the longest of netflock's own locks */
/* For those of others, who may put the lock's name into it, and NUL. */
#define TOKEN_ROOM (LIMIT_NAME + 64)

/* Returns 0, or -1 if the kernel gives no randomness (errno). */
int token_random(char token[static TOKEN_SIZE]);

/* Whether TOKEN is one of LIST, which is separated by commas. */
bool token_is_listed(const char *list, const char *token);
/* Whether one of netflock's own locks may have the LEN bytes at TEXT. */
bool token_is_plain(const char *text, size_t len);

#endif
