/* SPDX-License-Identifier: MIT */
/*
 * Pub/Sub on a session that is used for nothing else.
 *
 * Steps of use: a request of the kind SESSION_SUBSCRIBE (session.h); then
 * subscription_receive() whenever session_watch() says so.  session_close()
 * ends the subscription.
 */
#ifndef SUBSCRIPTION_H
#define SUBSCRIPTION_H

struct session;

/* Longer messages are truncated to this size, including the NUL. */
#define SUBSCRIPTION_MESSAGE 4096

/* Returns whether to go on with the next message. */
typedef bool subscription_handler(void *arg, const char *message);

/*
 * Pass the messages that have arrived to HANDLER, or discard them if it is
 * NULL.  Never blocks, and handles a bounded number, so that a flood cannot
 * delay the caller's deadlines.  Returns how many were handled, or -1 if the
 * session is not subscribed any more.
 */
int subscription_receive(
    struct session *s, subscription_handler *handler, void *arg);

#endif
