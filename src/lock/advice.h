/* SPDX-License-Identifier: MIT */
/*
 * The calls of netflock that messages suggest.  Such a call must work as it is
 * printed, so it names its lock, and repeats the options that lead there.
 * These are pure functions.
 */
#ifndef ADVICE_H
#define ADVICE_H

struct connection;
struct text;

#define ADVICE_SIZE 256

/*
 * Append a space and WORD, quoted for a shell.  The result is right once a
 * message has escaped it.  If no quoting achieves that, append PLACEHOLDER.
 */
void advice_add_word(
    struct text *out, const char *word, const char *placeholder);
/*
 * "netflock reset --now --url URL NAME", for the WORDS "reset --now" and the
 * locks of SERVER.  NAME may be NULL.  What is too long becomes a placeholder,
 * because a part of a name could be another lock's.  Returns DST.
 */
const char *advice_command(char dst[static ADVICE_SIZE],
    const struct connection *server, const char *words, const char *name);

#endif
