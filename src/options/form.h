/* SPDX-License-Identifier: MIT */
/*
 * A form is one way to call the program: with a command, with a descriptor, as
 * flock, with a subcommand, and so on.  forms.c has the table of them.  Its
 * first row is the default, one is "help", and a row without a name ends it.
 *
 * The form is chosen once, from the words of the command line.  From then on,
 * whatever differs between forms comes from the row.
 */
#ifndef OPTIONS_FORM_H
#define OPTIONS_FORM_H

#include <stddef.h>

#include "options/table.h"

struct options;

/* What chooses a form. */
enum options_choice {
	OPTIONS_BY_WORD,    /* its name is the first operand: a subcommand */
	OPTIONS_BY_PROGRAM, /* the program has its name */
	/* These two take the place of the default form. */
	OPTIONS_BY_OPTION, /* one of its selectors is given */
	OPTIONS_BY_NUMBER  /* the only operand is a number */
};

/* What the operands are; the members are those of struct options_operands. */
enum options_shape {
	OPTIONS_COMMAND, /* NAME [--] COMMAND..., which end the options */
	OPTIONS_FD,	 /* a descriptor: fd, name */
	OPTIONS_NAMES,	 /* words, with options anywhere: names */
	OPTIONS_NAME,	 /* one of them: also name */
	OPTIONS_HOLDER	 /* NAME and TOKEN: also name, token */
};

/* What "netflock help" prints of a form. */
struct options_help {
	const char *synopsis; /* what follows "netflock", one form per line */
	const char *brief;    /* what it does, in one line */
	const char *more;     /* or NULL */
	const char *success;  /* what status 0 means; NULL: it is COMMAND's */
	const char *no;	      /* what status 1 means; NULL: it has none */
	const char *example;  /* lines for a shell: the test cli/options/help */
	const char *manual;   /* the page that describes it */
	/* The options that most users need; NULL for a subcommand but "run". */
	const enum options_id *main_options;
};

struct options_form {
	const char *name; /* as messages call it */
	enum options_choice chosen_by;
	const enum options_id *selectors;

	const enum options_id *options;	 /* of its command line */
	const enum options_id *settings; /* from files; NULL: the same */

	enum options_shape operands;
	size_t least, most;	/* how many names it takes */
	bool globs;		/* a name that no lock has may be a pattern */
	const char *no_command; /* its own message for a command; or NULL */

	unsigned needs; /* what the lock must be able to do: LOCK_HAS_... */
	int (*check)(struct options *o); /* one of those below */
	/* Returns the exit status, or dies of the signal that ended the job. */
	int (*main)(const struct options *o);
	struct options_help help;
};

#define OPTIONS_HELP_ALL "all"

/* The form that the name of PROGRAM chooses, or else the default one. */
const struct options_form *options_form_of_program(
    const struct options_form *forms, const char *program);
/* The subcommand WORD, or NULL. */
const struct options_form *options_form_of_word(
    const struct options_form *forms, const char *word);
/*
 * The form whose help explains WORD, which is a subcommand or the long name of
 * an option; or NULL.
 */
const struct options_form *options_form_of_topic(
    const struct options_form *forms, const char *word);
/* The form that option ID selects, or else the first that takes it; or NULL. */
const struct options_form *options_form_of_option(
    const struct options_form *forms, enum options_id id);
/* The subcommand after FORM, or NULL. */
const struct options_form *options_form_next(const struct options_form *form);

/*
 * The checks.  Each one has the values of the command line and the files.  It
 * applies the rules of its form, reads the operands, and sets up the connection
 * if one is needed.  It returns 0, or -1 with the failure stored in O.
 */
int options_check_command(struct options *o);
int options_check_descriptor(struct options *o);
int options_check_flock(struct options *o);
int options_check_crontab(struct options *o);
int options_check_acquire(struct options *o);
int options_check_renew(struct options *o);
int options_check_status(struct options *o);
int options_check_history(struct options *o);
int options_check_reset(struct options *o);
int options_check_doctor(struct options *o);
int options_check_help(struct options *o);
/* For a form that asks the server, and has no rules of its own. */
int options_check_query(struct options *o);

#endif
