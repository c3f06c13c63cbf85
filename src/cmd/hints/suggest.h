/* SPDX-License-Identifier: MIT */
/*
 * The answer to a name that leads to no lock: what was probably meant.  Without
 * a terminal, only a lock of another protocol is named.  It changes neither a
 * lock nor the exit status, and a lookup that is denied or takes too long is
 * not reported.
 *
 * A call walks over the keys only once.  So a walk for its own purpose must
 * read summaries, and pass on what it finds.
 *
 * Steps of use: suggest_begin(); suggest_see() for each lock of a walk, and
 * suggest_note() for each such name; when all else is done and printed,
 * suggest_finish().
 */
#ifndef SUGGEST_H
#define SUGGEST_H

#include "base/text/strings.h"
#include "base/text/text.h"

struct operator;
struct query;
struct snapshot;

struct suggest {
	/* Set by the caller.  With either, only a terminal gets an answer. */
	bool wants_runs; /* explain why a lock has none */
	bool is_check;	 /* monitors read the output */

	bool on_terminal;
	const struct query *query; /* NULL: nobody gets an answer */
	struct strings names, free_names;
	struct text locks; /* each is '+' if in use or '-', a name, and NUL */
};

struct suggest suggest_begin(const struct query *q);
/* In these five, S may be NULL. */
bool suggest_needs_jobs(const struct suggest *s);
void suggest_see(struct suggest *s, const struct snapshot *lock);
void suggest_see_name(struct suggest *s, const char *name, bool in_use);
/* NAME may be a pattern. */
void suggest_note(struct suggest *s, const char *name);
/* NAME is a known lock, but free: only other protocols are looked at. */
void suggest_note_free(struct suggest *s, const char *name);
/* Print the answers, and free S.  SERVER is changed as by lookup_begin(). */
void suggest_finish(struct suggest *s, struct operator* server);

#endif
