/* SPDX-License-Identifier: MIT */
/*
 * Why something failed: kept by the layer that knows, printed once by the
 * one that decides (cmd_*).  The caller owns the struct, usually on its stack.
 *
 * Code branches on the cause, and never searches the text: that may be cut, and
 * it contains names that the user chose.  Each function here sets the text and
 * the cause together, so that no failure has the cause of an earlier one.
 *
 * The text is raw: it may hold bytes that a server sent.  message_* escapes
 * every line it prints, so nobody else has to.
 */
#ifndef FAILURE_H
#define FAILURE_H

#include "base/error/result.h"
#include "base/error/status.h"

/* Only what some caller treats specially has a cause of its own. */
enum failure_cause {
	FAILURE_OTHER,

	/* The server closed the connection instead of answering. */
	FAILURE_CLOSED,
	FAILURE_CLOSED_AT_SUBSCRIBE,

	/* It refuses this command to every user (redis/session/refusal.h). */
	FAILURE_NO_TIME,
	FAILURE_NO_SUBSCRIBE,
	FAILURE_NO_SETNAME,

	/* It replied with an error (redis/session/reply_errors.c). */
	FAILURE_LOADING,
	FAILURE_SERVER_FULL,
	FAILURE_UNKNOWN_SCRIPT,
	FAILURE_LOGIN, /* it needs a password, or has none */
	FAILURE_WRONG_PASSWORD,
	FAILURE_NO_PERMISSION,

	/* The same, but only a node of a cluster sends these. */
	FAILURE_MOVED,
	FAILURE_ASK,
	FAILURE_CLUSTER_DOWN,
	FAILURE_CLUSTER_MODE, /* a cluster does not allow the command */
	FAILURE_CROSS_SLOT,   /* the request's keys are in different slots */
	FAILURE_SLOT_MOVING,  /* some of them are on another node already */
	FAILURE_NON_LOCAL_KEY /* a script used a key that the node lacks */
};

struct failure {
	int status;	/* exit status this failure leads to, see status.h */
	char text[640]; /* no name in front, no capital, no full stop */
	enum failure_cause cause;
};

/*
 * Set all of F, which may be NULL.  A text too long is cut.  Always returns -1,
 * so that callers can return that.  May format strings that are in F already.
 * A failure that quotes another one passes on its CAUSE.
 */
[[gnu::format(printf, 4, 5)]] int failure_set_caused(struct failure *f,
    int status, enum failure_cause cause, const char *format, ...);
/* The same for a failure that no caller treats specially. */
#define failure_set(f, status, ...) \
	failure_set_caused(f, status, FAILURE_OTHER, __VA_ARGS__)
/* The same for functions that return a result: its value is R. */
#define failure_as(r, ...) (failure_set(__VA_ARGS__), (enum result)(r))
/* Add to the text of F, which keeps its status and cause.  F may be NULL. */
[[gnu::format(printf, 2, 3)]] void failure_append(
    struct failure *f, const char *format, ...);

#endif
