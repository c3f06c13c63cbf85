/* SPDX-License-Identifier: MIT */
/*
 * One answer out of the replies of a quorum, so that key_operator.c can treat
 * it like a single server.
 *
 * Steps of use: quorum_operator_open(); quorum_operator_call() any number of
 * times; quorum_operator_close().
 */
#ifndef QUORUM_OPERATOR_H
#define QUORUM_OPERATOR_H

#include "base/error/result.h"

struct failure;
struct key_reply;
struct key_request;
struct operator;
struct quorum;
struct session_settings;
struct snapshot;

/* Make A's state a struct quorum, which A owns. */
void quorum_operator_open(struct operator* a, const struct session_settings *s);
void quorum_operator_close(struct operator* a);

/*
 * Broadcast REQUEST and wait.  RESULT_OK: REPLY is what one server would have
 * said.  Any other result except RESULT_INTERRUPTED sets F.
 */
enum result quorum_operator_call(struct operator* a,
    const struct key_request *request, struct key_reply *reply,
    struct failure *f);
/* Add to IN what each server said to the last KEY_INSPECT. */
void quorum_operator_describe(const struct quorum *q, struct snapshot *in);

#endif
