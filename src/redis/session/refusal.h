/* SPDX-License-Identifier: MIT */
/*
 * Commands that some managed services and proxies refuse to every user, and the
 * modes of netflock that work without them (docs/guarantees.md).
 */
#ifndef REFUSAL_H
#define REFUSAL_H

struct failure;

enum refusal {
	REFUSAL_NONE,
	REFUSAL_TIME, /* in a script */
	REFUSAL_SUBSCRIBE,
	REFUSAL_SETNAME
};

/* Set F, which may be NULL: ENDPOINT refuses WHAT, and HOW it does. */
void refusal_describe(struct failure *f, int status, const char *endpoint,
    enum refusal what, const char *how);
/* What refusal_describe() has put into F, or REFUSAL_NONE. */
enum refusal refusal_of(const struct failure *f);

#endif
