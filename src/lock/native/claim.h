/* SPDX-License-Identifier: MIT */
/*
 * The client's side of lua/schedule/claims.lua: what a request with a schedule
 * sends, and what the server stores of it (protocol.md, "The schedule").
 */
#ifndef CLAIM_H
#define CLAIM_H

#include "base/error/result.h"
#include "base/text/programs.h"
#include "base/time/schedule.h"
#include "lock/snapshot.h"

struct lock_request;

#define CLAIM_ARGUMENT (SCHEDULE_TEXT_MAX + 2 * ZONE_TEXT + PROGRAMS_SIZE + 256)

struct claim_call {
	const struct schedule *schedule; /* NULL keeps the stored definition */
	int64_t due_ms, grace_ms;
	int64_t expected_ms; /* by when this host calls again; 0: unknown */
	int attempts;	     /* 0: a rerun */
	bool one_host;	     /* see crontab/parse/flock_line.h */
	const char *host, *programs;
};

/* The argument SCHEDULE. */
void claim_format(
    char dst[static CLAIM_ARGUMENT], const struct claim_call *call);
/* That of a run; "" if WANT has none. */
void claim_argument(
    char dst[static CLAIM_ARGUMENT], const struct lock_request *want);
/* Whether the reply with WORD refuses a request because of its schedule. */
bool claim_is_refusal(const char *word);
/* For such a reply: NEEDLESS or FAILED, and F says why. */
enum result claim_refusal(
    const struct lock_request *want, const struct reply *r, struct failure *f);
/*
 * Set WARNING if the reply R shows that WANT's due time was claimed for another
 * program, or that WANT has replaced a definition with other due times.
 */
void claim_compare(const struct lock_request *want, const struct reply *r,
    struct failure *warning);

/*
 * Fill in->schedule from the stored TEXT and PAUSES.  Returns whether the job
 * may have failed.  Then its health is right only if its holders, summary and
 * history were read at the same moment.
 */
bool claim_parse(struct snapshot *in, struct span text, struct span pauses);
/* What claim_parse() would set "of_crontab" to. */
bool claim_is_of_crontab(struct span text);

#endif
