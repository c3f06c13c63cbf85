/* SPDX-License-Identifier: MIT */
/*
 * The syntax of one line of a crontab, as Debian's cron 3.0pl1-162 reads it
 * (env.c, entry.c, do_command.c).  A LINE has no leading blanks and no line
 * end.
 */
#ifndef CRONTAB_LINE_H
#define CRONTAB_LINE_H

#include "base/text/span.h"

struct failure;

#define LINE_BLANKS " \t"

/* Take the first word off TEXT, and the blanks after it. */
struct span line_take_word(struct span *text);
/* The same for TOKEN, in any letter case.  False if TEXT begins otherwise. */
bool line_take_token(struct span *text, const char *token);

/* Whether WORD is a numeric time field or weekdays, unlike the program 7z. */
bool line_is_field(struct span word);
/* Skip past the next '$' of COMMAND, and return the name there, if any. */
struct span line_take_expansion(struct span *command);
/* Returns 1 if LINE sets a variable, 0 if it is no assignment, or -1 with F. */
int line_variable(
    struct span line, struct span *name, struct span *value, struct failure *f);
/*
 * Take the times off a job's LINE, and copy them to DST with single blanks. DST
 * has room for LINE and a NUL.  Returns 0, or -1 with F set.
 */
int line_take_times(struct span *line, char *dst, struct failure *f);
/* Take cronie's "-n" off COMMAND.  Returns whether it was there. */
bool line_take_quiet_flag(const char **command);
/*
 * Cut TEXT at its first unescaped '%', in place.  The command stays in TEXT.
 * TEXT has room for one more byte.  Returns the standard input, or NULL if
 * there is no such '%'.
 */
char *line_split_input(char *text);

#endif
