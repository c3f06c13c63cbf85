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

#include "base/text/span.h"
#include "base/text/text.h"

struct failure;

struct users {
	const char *login; /* the caller's name in the environment, or NULL */
	bool thorough;	   /* report the doubtful cases, which takes time */
	bool has_fields;   /* an earlier line has a user field */
	bool loaded;
	struct text own, others; /* names, each between blanks */
};

enum user_field {
	USER_CALLER,	  /* the field names the caller, or there is none */
	USER_BEFORE_FLAG, /* the caller precedes cronie's -n, and is not taken
			   */
	USER_DOUBTFUL,	  /* the command may still begin with a user */
	USER_OTHER
};

/*
 * Take the user field off COMMAND, if it has one.  PATH is where its programs
 * are.  F has a text for USER_DOUBTFUL and USER_OTHER.
 */
enum user_field user_take_field(
    struct users *u, struct span *command, const char *path, struct failure *f);
void user_free(struct users *u);
/* The caller's name in /etc/passwd.  DST stays as it is if there is none. */
void user_find_name(char *dst, size_t size);

#endif
