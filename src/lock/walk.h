/* SPDX-License-Identifier: MIT */
/* What the operators of several kinds of lock do alike: ask, and go over keys. */
#ifndef WALK_H
#define WALK_H

#include "lock/operator.h"

struct reply;
struct session_request;

/* As session_call(), but a reply that must be undone is no reply. */
enum result walk_call(struct operator *a, struct session_request *q,
    struct reply **r, struct failure *f);
/* SCAN from the walk's cursor: the keys like MATCH are element 1 of *R. */
enum result walk_scan(struct operator *a, struct operator_walk *walk,
    const char *match, struct reply **r, struct failure *f);
/* Whether PAGE is the last one of its node. */
bool walk_is_last(const struct reply *page);
/* On to the next page, when all keys of this one have been looked at. */
enum result walk_advance(
    struct operator_walk *walk, const struct reply *page, struct failure *f);
/* WORD is none that a server should say: sets F, returns RESULT_FAILED. */
enum result walk_unexpected(const char *word, struct failure *f);

#endif
