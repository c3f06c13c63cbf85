/* SPDX-License-Identifier: MIT */
/*
 * What a server says: replies, and what its errors mean.
 *
 *     reply.c         where a reply ends, and what is in it
 *     reply_errors.c  what an error means
 */
#ifndef REPLY_H
#define REPLY_H

#include <stddef.h>
#include <stdint.h>

#include "base/error/failure.h"

struct redisReader;
struct reply;

/*
 * Any reply may be asked for anything, and so may NULL: what it does not have
 * is "", 0 or NULL, so hostile replies need no special care.  What is returned
 * lives as long as the reply that a session gave; reply_free() is for that one
 * only.
 */
enum reply_kind {
	REPLY_NIL,
	REPLY_STATUS,
	REPLY_TEXT,
	REPLY_INTEGER,
	REPLY_ARRAY,
	REPLY_ERROR
};

void reply_free(struct reply *r);
enum reply_kind reply_kind(const struct reply *r);
size_t reply_count(const struct reply *r);		       /* elements */
const struct reply *reply_at(const struct reply *r, size_t i); /* or NULL */
const char *reply_text(const struct reply *r); /* NUL-terminated, or "" */
size_t reply_length(const struct reply *r); /* of reply_text, NULs included */
int64_t reply_integer(const struct reply *r, int64_t otherwise);
/* An integer, or the number in a text of digits up to LIMIT_NUMBER; or -1. */
int64_t reply_number(const struct reply *r);
/* The microseconds since 1970 in the reply to TIME, or -1. */
int64_t reply_time_us(const struct reply *r);

/* Value of FIELD in the reply {field, value, ...} to HELLO, or "". */
const char *reply_hello(const struct reply *r, const char *field);
/*
 * Whether the reply R to HELLO is from a server that grants no locks.  A replica
 * in a cluster is as good as a master, since it redirects.
 */
bool reply_is_from_replica(const struct reply *r);

/* The first element of a script's reply, or "". */
const char *reply_word(const struct reply *r);

/* ------------------------------------------------------------------ */
/* Errors: TEXT begins with its code ("OOM command ..."). */

/* What to do about it. */
struct reply_verdict {
	enum result result; /* RETRY, REFUSED or FAILED */
	int status;	    /* exit status it leads to */
	bool elsewhere;	    /* another server is the right one */
	enum failure_cause cause;
};
struct reply_verdict reply_judge(const char *text);
/* The cause in the verdict on R.  FAILURE_OTHER if R is no error. */
enum failure_cause reply_cause(const struct reply *r);

/*
 * The part of TEXT that is for people: *LEN bytes, without the place in a
 * script where it happened.
 */
const char *reply_core(const char *text, size_t *len);

/* What to do about it, where that is clear: "" or a clause. */
const char *reply_advice(const char *text);

/* Which right the user lacks, as far as the server says. */
enum reply_right {
	REPLY_RIGHT_UNKNOWN, /* TEXT is about something else, or in new words */
	REPLY_RIGHT_ABSENT,  /* nobody has it: the server has no such command */
	REPLY_RIGHT_COMMAND,
	REPLY_RIGHT_KEY,
	REPLY_RIGHT_CHANNEL,
	REPLY_RIGHT_DATABASE /* since Valkey 9.1 */
};

struct reply_denial {
	enum reply_right right;
	char command[32]; /* "evalsha", "pubsub|numsub"; "" if not told */
	unsigned line;	  /* of the script that ran it; 0 if not told */
};
struct reply_denial reply_denied(const char *text);

/* ------------------------------------------------------------------ */
/*
 * For sessions only: replies out of bytes.  The parser (hiredis) is only given
 * replies that reply_scan() found whole: it allocates by the counts it reads,
 * searches an unfinished line again and again and (from 1.0 on) frees to any
 * depth by recursion, all of which a hostile server could use.
 */
enum reply_extent {
	REPLY_PARTIAL, /* more bytes are needed */
	REPLY_WHOLE,   /* the reply is scan->at bytes long */
	REPLY_TOO_LONG,
	REPLY_GARBAGE /* not RESP2 */
};

/* How far a reply has been looked at; all zero at its first byte. */
#define REPLY_DEPTH 7 /* arrays in arrays; hiredis 0.14 has no more either */

struct reply_scan {
	size_t at;	/* values before it are whole */
	size_t seek;	/* where to look for the end of the line at AT */
	size_t missing; /* values still to come in all, if AT is not 0 */
	int depth;	/* arrays that are open ... */
	size_t open[REPLY_DEPTH]; /* ... and the values each still wants */
};

/*
 * Go on looking at the reply at BUF, of which LEN bytes have come.  BUF may
 * have moved since the last call.  A reply is too long if it has, or
 * announces, more than CAP bytes.
 */
enum reply_extent reply_scan(
    struct reply_scan *scan, const char *buf, size_t len, size_t cap);

/*
 * The reply that is in the LEN bytes at BUF, or NULL if hiredis refuses it.
 * *READER, at first NULL, is kept for the next one until reply_forget().
 */
struct reply *reply_parse(
    struct redisReader **reader, const char *buf, size_t len);
void reply_forget(struct redisReader **reader);

#endif
