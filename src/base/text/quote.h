/* SPDX-License-Identifier: MIT */
/*
 * A word of a command that a message suggests.  The result is right for a shell
 * once the message has escaped it.
 */
#ifndef QUOTE_H
#define QUOTE_H

#define QUOTE_SIZE 160

/* What must surround WORD: "" or a quote.  NULL if neither will do. */
const char *quote_mark(const char *word);
/*
 * WORD in such quotes, in DST.  Returns PLACEHOLDER if there are none, or no
 * room: a part of a word could name something else.
 */
const char *quote_word(
    char dst[static QUOTE_SIZE], const char *word, const char *placeholder);

#endif
