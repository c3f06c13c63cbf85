/* SPDX-License-Identifier: MIT */
/*
 * The user field of cron.d.  Nothing marks it, and many users are named after a
 * program, so the first two words of the command decide.
 *
 * Steps of use: fill the first two members of a zeroed struct;
 * user_take_field() for each line; user_free().
 */
#ifndef CRONTAB_USER_H
#define CRONTAB_USER_H

#include "base/span.h"
#include "base/text.h"

struct failure;

struct users {
	const char *login; /* the caller's name in the environment, or NULL */
	bool thorough;	   /* report the doubtful cases, which takes time */
	bool has_fields;   /* an earlier line has a user field */
	bool loaded;
	struct text own, others; /* names, each between blanks */
};

/*
 * Take the user field off COMMAND, if it has one.  PATH is where its programs
 * are.  Returns 0, -1 if that user is not the caller, or 1 if the command may
 * still begin with a user.  F has the text for the last two.
 */
int user_take_field(
    struct users *u, struct span *command, const char *path, struct failure *f);
void user_free(struct users *u);

#endif
