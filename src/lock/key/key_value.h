/* SPDX-License-Identifier: MIT */
/* Tells an application's data from a token, by the value of a key. */
#ifndef KEY_VALUE_H
#define KEY_VALUE_H

#include "lock/key/key.h"

/*
 * Whether the key of the lock NAME, which has no expiry, plainly holds data: a
 * number, JSON, binary, or a text that is empty or longer than any token.  A
 * NUL follows the bytes of VALUE.
 */
bool key_value_is_data(const struct key_kind *kind, const char *name,
    const struct snapshot_text *value);

#endif
