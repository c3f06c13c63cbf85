/* SPDX-License-Identifier: MIT */
/*
 * What the default kind of lock keeps on the server of a holder, a waiter, a run:
 * one text, laid out as protocol.md says.  The scripts read its first words;
 * all the rest is written here, and read here.
 *
 * Steps of use: record_tail() writes the part of who asks; record_parse() reads
 * the text of a lock, which is as long as the record.
 */
#ifndef RECORD_H
#define RECORD_H

#include "lock/snapshot.h"

struct lock;
struct reply;
struct text;

/* The first word of a text: other editions have other ones. */
#define RECORD_EDITION "2"

/* The stored state of a record, named as in lua/storage/record.lua. */
enum {
	RECORD_HELD = 'h',
	RECORD_GRANTED = 'p',  /* to a waiter that has not confirmed it yet */
	RECORD_RESET = 'r',    /* the holder has to stop */
	RECORD_ENDED = 'e',    /* released after a run */
	RECORD_VACANT = 'n',   /* released without a run, or never held */
	RECORD_HELD_BACK = 'b' /* reserved for a holder that the server lost */
};

struct record {
	char state;		    /* RECORD_HELD, and so on */
	int64_t fence, ends, kept;  /* instants: ms, the server's clock */
	struct span shared;
	struct span tail;  /* all that follows */
	struct span id, token;
	int64_t ttl;		   /* as its client counts it */
	int64_t limit, cool, keep; /* keep -1: no run */
	struct snapshot_names names;
	enum snapshot_kind kind;
	struct snapshot_owner owner;
	bool replaces, advisory, reset;
	struct span by, why; /* who did it, and for what reason; or "" */
	struct span survivors, cure; /* see struct lock_survivors */
	bool are_work;			      /* ditto */
	int64_t early_status, early_ran_ms; /* see lock.early_result; or -1 */
	int64_t status, ran_ms, waited_ms; /* -1: it did not say how it ended */
	int64_t tolerated_status; /* the command's, if "status" is 0; or 0 */
	bool has_output;
	struct span output;
	int64_t due;	    /* by its schedule; -1: it has none */
	int64_t attempts;   /* --attempts, if it is stated; or 0 */
	int64_t summary_ms; /* --keep-summary; -1: no job; INT64_MAX: not stated */
};

/* The string in a reply; "" if it has none. */
struct span record_text(const struct reply *r);
/* The Ith word of a reply, a record for instance; "" if there is none. */
struct span record_at(const struct reply *r, size_t i);

/* Take the field before END, or a number before a space, off LEFT. */
struct span record_until(struct span *left, char end);
int64_t record_number(struct span *left);
/* As record_until(), into a string of at most SIZE bytes. */
void record_take(char *dst, size_t size, struct span *left, char end);
/* The same for a time that a script wrote (rules.md: a time with a fraction). */
int64_t record_time(struct span *left);

/* Text and all members of *R are the caller's.  False: this is no record. */
bool record_parse(struct record *r, struct span text);
/*
 * " by ann@web1 (why)" into DST, from who reset a lock and why: "WHO\nWHY", either
 * of which may be empty.  Returns DST.
 */
char *record_reset_by(char *dst, size_t size, struct span by);

/* For a record of the lock NAME: of several locks, the first names the job. */
bool record_is_of_job(const struct record *r, const char *name);
/* Whether its state is that of a run: held, reset, or released after one. */
bool record_has_begun(const struct record *r);
/* Whether its holder has released it, with or without a run. */
bool record_is_released(const struct record *r);
/* What became of it by the instant NOW_MS; not for those that are held back. */
enum snapshot_state record_state(const struct record *r, int64_t now_ms);
/* Whether its run has reported its result, and still has the lease. */
bool record_outlives_run(const struct record *r, int64_t now_ms);
/* The same, if that result is a failure. */
bool record_is_kept_after_failure(const struct record *r, int64_t now_ms);

/* A tail alone, as those who wait have it. */
bool record_parse_tail(struct record *r, struct span text);

/* The tail of who asks for LOCK with this ID; KEYS are those of all its names. */
void record_tail(struct text *tail, const struct lock *lock, const char *id,
    char *const *keys, size_t key_count);

/* The same tail with another ttl: T gets what is to be sent. */
void record_tail_for(struct text *t, struct span tail, int64_t ttl_ms);

#endif
