/* SPDX-License-Identifier: MIT */
/*
 * The programs that a command runs, without their arguments.  They are a guess
 * from its words, which looks into "sh -c", and past wrappers and interpreters:
 *
 *     nice -n 5 python3 report.py 2026-03-02     report.py
 *     sh -c 'cd /srv && ./dump | gzip >out'      ./dump, gzip
 *
 * The tables in programs.c may change.  Stored job names depend on the code, so
 * a new rule must be enabled by a table member: see crontab/parse/frozen.h.
 */
#ifndef PROGRAMS_H
#define PROGRAMS_H

#include <stdbool.h>

#include "base/text/span.h"

#define PROGRAMS_SIZE 256

/* Programs that run the one in their arguments.  Only NAMES is required. */
struct programs_wrapper {
	const char *names;
	const char *valued; /* the letters of options that take a value */
	const char *code;   /* of those that give code instead of a program */
	const char *named;  /* of those whose value is the program */
	int operands;	    /* before the program */
	bool shell;	    /* the code of -c is a shell script */
};

struct programs_tables {
	const struct programs_wrapper *wrappers;
	size_t wrapper_count;
	const char *keywords; /* in a script, a command follows these words */
	const char *builtins; /* these say nothing about what a script is for */
};

/*
 * As many as fit, each followed by a tab.  A wrong guess must not reveal a
 * secret, so only those count that occur in VISIBLE, the masked command line.
 * Returns DST, which is one line.
 */
char *programs_list(
    char dst[static PROGRAMS_SIZE], char *const *argv, const char *visible);
/* The same with TABLES instead of those for display. */
char *programs_list_with(const struct programs_tables *tables,
    char dst[static PROGRAMS_SIZE], char *const *argv, const char *visible);
/*
 * The first program of LIST that OTHER does not have, or an empty span.  A
 * shorter path to a program counts as the same, and so does one whose
 * directories differ only where they look like versions.
 */
struct span programs_missing(struct span list, struct span other);

#endif
