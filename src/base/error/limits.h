/* SPDX-License-Identifier: MIT */
/* Limits that several modules go by, each with its reason. */
#ifndef LIMITS_H
#define LIMITS_H

#include <stdint.h>

/* Bytes of a lock's NAME: more is a mistake, and would fill every message. */
#define LIMIT_NAME 512
/* ... of all that one request names: each lock keeps the names of the others. */
#define LIMIT_NAMES 4096
/* Bytes of --prefix: it stands in every key, and in what SCAN looks for. */
#define LIMIT_PREFIX 64
/* Bytes of a password: cloud tokens are long, and Redis reads no more. */
#define LIMIT_PASSWORD 16384
/* Servers of one lock: each renewal asks all of them. */
#define LIMIT_SERVERS 7
/* Runs in the history of a lock, and that are shown of all together. */
#define LIMIT_RUNS 1000
/* Bytes of --keep-output: they travel with the release. */
#define LIMIT_OUTPUT 65536
/* Bytes of the list of processes that keep a lock, with its NUL. */
#define LIMIT_SURVIVORS 256
#define LIMIT_CURE 128 /* the advice on how to avoid them */
/* 2^53: Lua's numbers are doubles, which miss some whole numbers above it. */
#define LIMIT_NUMBER (INT64_C(1) << 53)

#endif
