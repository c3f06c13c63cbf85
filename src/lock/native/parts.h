/* SPDX-License-Identifier: MIT */
/* The keys of a lock and its job (protocol.md, "Keys"). */
#ifndef PARTS_H
#define PARTS_H

enum parts_id {
	PARTS_MAIN,
	PARTS_QUEUE,
	PARTS_SUMMARY,
	PARTS_SCHEDULE,
	PARTS_PAUSE,
	PARTS_ZONES,
	PARTS_HISTORY, /* from here on, a listing does not always read them */
	PARTS_FAILURES,
	PARTS_WAITERS,
	PARTS_LEASES,
	PARTS_HOLDERS,
	PARTS_OTHER,  /* one that no listing reads */
	PARTS_FOREIGN /* not netflock's */
};

struct parts_entry {
	const char *suffix; /* after the main key */
	const char *type;   /* as TYPE names it */
	const char
	    *content; /* what it has of the job; NULL: it is the lock's */
};

/* The last two entries are all NULL. */
extern const struct parts_entry parts[PARTS_FOREIGN + 1];

/* Which part KEY is, by what follows its last brace. */
enum parts_id parts_find(const char *key);

#endif
