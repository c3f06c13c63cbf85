/* SPDX-License-Identifier: MIT */
/* How a POSIX shell reads its arguments and its script.  Checked with dash. */
#ifndef SHELL_H
#define SHELL_H

#include "base/text/span.h"

/* A word, an operator, a blank or a comment; "&>" counts as one operator. */
typedef void shell_visit(void *arg, struct span token, int subshells);

/* The script that a shell with ARGV takes from the option -c, or NULL. */
const char *shell_script(char *const *argv);
/*
 * The ">" or ">>" that first follows the operator "&" of SCRIPT without a
 * blank, or NULL.  The result is also NULL if SCRIPT cannot be read to its end,
 * because it is then uncertain which parts are quoted.
 */
const char *shell_find_ampersand(const char *script);
/*
 * Call VISIT for each token of SCRIPT, but not within command substitutions.
 * Returns false if SCRIPT cannot be read to its end.
 */
bool shell_each_token(const char *script, shell_visit *visit, void *arg);
/* The end of the word that begins at WORD; NULL if it cannot be read. */
const char *shell_word_end(const char *word);

#endif
