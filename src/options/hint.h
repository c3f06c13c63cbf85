/* SPDX-License-Identifier: MIT */
/*
 * What the user perhaps meant.  Any word may be the NAME of a lock, so nothing
 * is refused for its looks: hints come with a failure only.  The exception is a
 * guessed subcommand (cmd/hints/guess.h).
 */
#ifndef OPTIONS_HINT_H
#define OPTIONS_HINT_H

#include <stddef.h>

struct options;
struct options_form;

/*
 * Whether stdout and stderr are both terminals.  Some hints are only for that
 * case, because scripts and cron may depend on the output and the status.
 */
bool options_hint_on_terminal(void);
/* Whether TYPED may be a typing error for the lock NAME. */
bool options_hint_is_mistyped(const char *typed, const char *name);

/* How a run was written. */
struct options_typed {
	const char *name;
	char **argv;	/* NULL: there is no COMMAND */
	bool separated; /* by "--" or -c; then the rest does not matter */
	bool marked;	/* "run" or "--" precedes NAME */
	const struct options_form *forms;
	const char *search; /* PATH or NULL */
};

struct options_typed options_typed(const struct options *o);

#define OPTIONS_HINT_SIZE 256
/*
 * For a RUN that has ended with STATUS (64, 126 or 127): " (...)" in DST, or ""
 * if there is nothing to suspect.  Returns DST.
 */
const char *options_hint(const struct options_typed *run, int status,
    char dst[static OPTIONS_HINT_SIZE]);
/*
 * What follows "netflock" if WORD is a slip or an abbreviation of a
 * subcommand, or what other programs call it; else NULL.
 */
const char *options_hint_command(
    const struct options_form *forms, const char *word);
/*
 * The same for the NAME of RUN, if that may be "netflock SUBCOMMAND NAME": its
 * command is one word, and it has no "run", "--" or -c.  Else NULL.  On a
 * terminal, a duration may follow the command of "pause".
 */
const char *options_hint_guess(const struct options_typed *run);
/* The long name, in DST, of the option that the topic WORD means; or NULL. */
const char *options_hint_topic(const char *word, char *dst, size_t size);
/* Whether "-h" is followed by what redis-cli would take for a host. */
bool options_hint_names_host(const struct options *o);
/* Whether the NAME of RUN may be the first word of its command. */
bool options_hint_lacks_name(const struct options_typed *run);

#endif
