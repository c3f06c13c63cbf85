/* SPDX-License-Identifier: MIT */
/* A call of a subcommand: what the server has, and what the user gets. */
#ifndef CALL_H
#define CALL_H

#include <signal.h>

#include "cmocka/backend.h"

/* In an expected text.  A backquote there stands for a double quote. */
#define ANY "\001"   /* any bytes within a line */
#define LINES "\002" /* any bytes */

#define RED(text) "\033[31m" text "\033[0m"
#define GREEN(text) "\033[32m" text "\033[0m"
#define YELLOW(text) "\033[33m" text "\033[0m"

enum call_output {
	CALL_FILES,    /* stdout and stderr are two files */
	CALL_TERMINAL, /* all three streams are a terminal; "out" has both */
	CALL_COLOUR,   /* the same, with colours */
	CALL_FULL,     /* stdout has no space */
	CALL_NO_READER /* stdout is a pipe whose reader has gone */
};

struct call {
	const char *name;
	const char *words;    /* the arguments, separated by blanks */
	const char *variable; /* NAME=VALUE, for the environment */
	enum call_output to;
	unsigned short rows, columns; /* of the terminal; default: 50 by 200 */
	bool has_no_size;	      /* the terminal reports 0 by 0 */
	const char *input;	      /* is typed ahead, without an echo */

	/* These are copied to the backend. */
	const struct snapshot *locks[6];
	int copies;
	const struct roster *crontabs[2];
	struct backend_history histories[3];
	const char *skipped[3];
	struct backend_event events[3];

	int status;	      /* negative: the signal that ends it */
	const char *out;      /* default: nothing */
	const char *cells;    /* "out" has only these columns: see cells.h */
	const char *table;    /* as "out", but a blank matches several */
	const char *err;      /* default: nothing */
	const char *requests; /* the log of the backend; default: any */
};

#endif
