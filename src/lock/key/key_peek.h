/* SPDX-License-Identifier: MIT */
/* A look at keys and a channel that fetches little, and is never denied. */
#ifndef KEY_PEEK_H
#define KEY_PEEK_H

#include <stddef.h>

#include "lock/key/key_client.h"

#define KEY_PEEK_KEYS 3

struct operator;

struct key_peek {
	bool has_subscribers;
	bool lacks_scan; /* the user is known to lack that permission */
	struct key_peek_value {
		char data[KEY_VALUE_MAX + 1]; /* its start, and a NUL */
		size_t len;
	} values[KEY_PEEK_KEYS];
};

/*
 * This takes one request, and one for each key on another node of a cluster.  A
 * value is empty if its key is no string, if the user may not read it, or after
 * a failure.  Subscribers are not reported in a cluster.
 */
struct key_peek key_peek(struct operator* server, const char *channel,
    const char *const keys[static KEY_PEEK_KEYS]);
/* Queue the same, as operator_queue_inspect() does. */
void key_peek_queue(struct operator* server, const char *channel,
    const char *const keys[static KEY_PEEK_KEYS]);

#endif
