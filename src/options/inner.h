/* SPDX-License-Identifier: MIT */
/*
 * What the files of options share, and nobody else sees, in the order in
 * which a command line goes through them:
 *
 *     options.c  options_parse(): the steps, one after another
 *     words.c    what is an option, the subcommand, an operand
 *     arguments.c  their values, by argtable2
 *     flock.c    the same for the command line of flock(1)
 *     values.c   what options take: how it is read, from whom it is
 *     files.c    configuration files, and what counts of them
 *     syntax.c   the lines of one such file
 *     check.c    what does not go together, and what gives way
 *     schedule.c  --schedule, its zone and its due time
 *     crontab.c  --crontab, and the options of one of its jobs
 *     descriptor.c  the file of a descriptor, and its name
 *     server.c   which servers, and the timeouts in their URLs
 *     urls.c     lists of URLs as text, and the passwords in them
 *     inherit.c  what a URL keeps of the file whose url it replaces
 *     access.c   the user, the password, TLS
 *     ignored.c  settings of files that have no effect
 *     hint.c     what somebody perhaps meant
 *     show.c     what --help and doctor --show-config print
 *
 * All of them go by the table of options (table.h).
 */
#ifndef OPTIONS_INNER_H
#define OPTIONS_INNER_H

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/failure.h"
#include "base/limits.h"
#include "base/password.h"
#include "base/schedule.h"
#include "base/text.h"
#include "options/options.h"
#include "options/table.h"

#define OPTIONS_LETTERS          \
	"abcdefghijklmnopqrstuvwxyz" \
	"ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
#define OPTIONS_FILE_MAX ((size_t)64 * 1024)

/* What is in force for an option, and who said it. */
struct options_value {
	int count;	  /* how often it was given; "no" in a file is 0 */
	const char *text; /* as it was given; else the default, or NULL */
	const char **all; /* room for the texts of all, or NULL */
	int64_t number;	  /* of a text its length, of a flag 1 */
	bool changed;	  /* the command line has had another number */
	const char *file; /* where; NULL: in the command line, or nowhere */
	unsigned line;
	int turn; /* its place among the command line's options, from 1 on */
	char letter; /* that it was written as there; 0: as a word */
	const char *from_url; /* the URL's parameter is in effect instead */
	/* The replaced url of a file that has that parameter; or NULL. */
	const struct options_value *inherited;
};

struct options_path {
	struct options_path *next;
	char text[];
};

/* A configuration file.  Begin with zeros. */
struct options_file {
	const char *path; /* NULL: there is no such file */
	char *text;	  /* of the file, cut up; values point into it */
	/* Of what stands in it, file is PATH and line its line. */
	struct options_value values[OPTIONS_ROWS];
	struct options_replaced *replaced; /* see inherit.c; or NULL */
};

/* What parsing needs besides; lives as long as the options. */
struct options_memory {
	int argc;
	char **argv;
	char **own_argv;  /* the same, if it is freed with the options */
	int at;		  /* the next word of it */
	bool dashes;	  /* the one before was "--" */
	int turns;	  /* options so far */
	const char *word; /* of the subcommand, if one was given */
	/* What is in force: of the command line, and then of files. */
	struct options_value values[OPTIONS_ROWS];
	/* A file's url that another URL replaces, and what goes with it. */
	const struct options_value *discarded[OPTIONS_ROWS];
	bool flock_valid;    /* flock's command line has been read */
	char *shell_argv[4]; /* /bin/sh -c STRING */
	char path[PATH_MAX]; /* of the descriptor */
	char reason[256];    /* --reason without its passwords */
	struct schedule schedule;
	struct failure failure;
	struct password password, sentinel_password; /* of their files */
	struct options_path *paths;	     /* made absolute */
	char timeouts[2][32];		     /* of the URL, as text */
	char unfit_fallback[300];	     /* why that of a file is ignored */
	struct options_file files[2];	     /* the user's, the system's */
	int file_count;
	char user_file[PATH_MAX];
	const char *url;	  /* in force; or several, with blanks between */
	struct text urls;	  /* several of the command line */
	struct url *servers;	  /* that it names */
	int server_room, server_count;
	const char *url_variable; /* of the environment: it says so; or NULL */
	struct options *fallback; /* or NULL */
	char **names;		  /* room for every word */
	int option_count;
	char **options; /* the words that are options, and their values */
	char *words[];	/* room for options, for names, for --with, for --url */
};

/* Each step returns 0, or -1 with m->failure set, mostly by this: */
#define options_refuse(m, ...) \
	failure_set(&(m)->failure, STATUS_USAGE, __VA_ARGS__)

/* options/arguments.c ------------------------------------------------ */

/* With room for MORE words besides those of ARGV.  NULL: out of memory. */
struct options_memory *options_arguments_new(int argc, char **argv, size_t more);
/* The values of the options that words.c has found. */
int options_arguments_read(struct options_memory *m);

/* options/words.c ---------------------------------------------------- */

/* Which command it is, its options unread, and o->names if it takes words. */
int options_words_read(struct options *o, struct options_memory *m);
/* The same for the words of a comment in a crontab. */
int options_words_of_job(struct options *o, struct options_memory *m);
/* Its operands: o->name, o->argv, o->token, or whether o->names will do. */
int options_words_operands(struct options *o, struct options_memory *m);
/* Whether WORD is -c or --command. */
bool options_words_is_shell(const char *word);
/* The next words are -c STRING: o->argv runs it with SHELL; NULL: /bin/sh. */
int options_words_shell(
    struct options *o, struct options_memory *m, const char *shell);

/* options/flock.c ---------------------------------------------------- */

/* All of the command line.  Returns 1 for --help and --version. */
int options_flock_read(struct options *o, struct options_memory *m);
/* After the files: set o->flock.local, or else open FILE. */
int options_flock_choose(struct options *o, struct options_memory *m);
/*
 * Parsing has failed with STATUS.  Returns whether the caller's descriptor is
 * to be locked on this host all the same (design.md: the local lock stays).
 */
bool options_flock_fall_back(
    struct options *o, struct options_memory *m, int status);

/* options/descriptor.c ----------------------------------------------- */

/* Whether o->fd is open.  Its path is put into m->path. */
int options_descriptor_path(const struct options *o, struct options_memory *m);
/* Whether o->fd can be locked.  Its path is the default of o->name. */
int options_descriptor_check(struct options *o, struct options_memory *m);
/* Warn if the NAME of another form looks as if flock(1) were meant. */
void options_descriptor_warn(const struct options *o);

/* options/values.c --------------------------------------------------- */

/*
 * Read TEXT for option ID, which F (STATUS_USAGE, or NULL) calls NAME.
 * Returns 0, or -1 and *NUMBER as it was.
 */
int options_value_read(enum options_id id, const char *name, const char *text,
    int64_t *number, struct failure *f);
/* What its value is: "duration". */
const char *options_value_noun(enum options_id id);
/* Whether TEXT is a list of tokens, separated by commas. */
bool options_value_is_chain(const char *text);

void options_values_begin(struct options_value values[static OPTIONS_ROWS]);
/* Fill the members of O that rows of the table name. */
void options_values_take(struct options *o, struct options_memory *m);

bool options_given(const struct options_memory *m, enum options_id id);
/* Not in a file. */
bool options_given_here(const struct options_memory *m, enum options_id id);
/* The families of the options that are given, as bits. */
unsigned options_given_families(const struct options_memory *m);
/* A variable of the environment; an empty one counts as unset: NULL. */
const char *options_variable(const char *name);
/* The same, but an empty one is "". */
const char *options_raw_variable(const char *name);
/*
 * The failure is about the values of the options IDS: if one of them stands in
 * a file, say where.  If none is in the command line, the file is wrong.
 * Returns -1.
 */
int options_blame(struct options_memory *m, const enum options_id *ids);
#define IDS(...) ((enum options_id[]){ __VA_ARGS__, OPTIONS_ROWS })
/* options_refuse(), for values that may come from a file. */
#define options_refuse_values(m, ids, ...) \
	(options_refuse(m, __VA_ARGS__), options_blame(m, ids))

/* options/files.c ---------------------------------------------------- */

/*
 * A file is read as a whole, whatever the subcommand, so that what is wrong
 * with it is said by the first netflock that meets it: "FILE:LINE: what",
 * STATUS_CONFIG.
 */
int options_files_read(const struct options *o, struct options_memory *m);
/* Take from VALUES, a weaker source, what M leaves open among GROUPS. */
void options_files_apply(struct options_memory *m,
    const struct options_value values[static OPTIONS_ROWS], unsigned groups);
/*
 * Read the file PATH, which outlives FILE.  Unless it MUST be there, a missing
 * one is an empty one, and so is one in a directory that is closed to us.
 * "/dev/null" is an empty one, too.  Who may own and read which files:
 * secret.h; a password makes it a secret.  Returns 0, or -1 with F set.
 */
int options_file_read(struct options_file *file, const char *path, bool must,
    struct failure *f);
void options_file_free(struct options_file *file);

/* options/syntax.c --------------------------------------------------- */

/*
 * Parse the LEN bytes at TEXT into FILE's values, which then point into TEXT.
 * TEXT is changed, and has room for one more byte.  FILE's path is what errors
 * call it.  Returns 0, or -1 with F set.
 */
int options_file_parse(
    struct options_file *file, char *text, size_t len, struct failure *f);

/* options/check.c ---------------------------------------------------- */

/* Whether TEXT may be a token of this kind of lock. */
bool options_check_token(const struct options *o, const char *text);
/* Sets o->limit and o->terms, which follow from several options. */
int options_check(struct options *o, struct options_memory *m);
/* The names of --with: each once, and not NAME. */
int options_check_with(const struct options *o, struct options_memory *m);

/* options/schedule.c ------------------------------------------------- */

/* Sets o->schedule, o->due_ms and o->skip_status.  The clock is read here. */
int options_schedule_read(struct options *o, struct options_memory *m);

/* options/crontab.c -------------------------------------------------- */

/* What needs --crontab, and what it rules out. */
int options_crontab_check(const struct options *o, struct options_memory *m);

/* options/server.c --------------------------------------------------- */

int options_server_read(struct options *o, struct options_memory *m);
/* Instead of that, for a job of the crontab O: use the servers of O. */
void options_server_adopt(struct options *job, const struct options_memory *m,
    const struct options *o);
/* Before files: the server's URL, if anybody else says it, in M->url. */
void options_server_find(struct options_memory *m);
/* After files: the kind of lock that the URL of option ID leads to. */
const struct lock_backend *options_server_backend(
    const struct options_memory *m, enum options_id id);
/* What says which kind of lock it is: OPTION_URL or OPTION_PROTOCOL. */
enum options_id options_server_kind(const struct options *o);

/* options/inherit.c -------------------------------------------------- */

/* Complete M's servers and values from FILE, if SOURCE replaces its url. */
int options_inherit(
    struct options_memory *m, struct options_file *file, const char *source);
void options_inherit_free(struct options_replaced *r);

/* options/urls.c ----------------------------------------------------- */

/*
 * The URLs in LIST, which are separated by white space, into URLS, which has
 * room for MOST.  Returns how many, for options_urls_free(); or -1 with F set.
 */
int options_urls_parse(
    const char *list, struct url *urls, int most, struct failure *f);
void options_urls_free(struct url *urls, int count);
bool options_urls_are_several(const char *list);
/*
 * LIST with *** for its passwords, for people.  LONE_USERS: also for a user
 * without a password, who may be one.  Returns DST.
 */
char *options_urls_mask(
    char *dst, size_t size, const char *list, bool lone_users);
/* Overwrite the passwords in LIST itself. */
void options_urls_hide(char *list);
bool options_urls_have_password(const char *list);

/* options/access.c --------------------------------------------------- */

/* Complete the login and TLS of the COUNT URLS, which option ID names. */
int options_access_read(const struct options *o, struct options_memory *m,
    enum options_id id, struct url *urls, int count);
/*
 * Whether a parameter of the URL in option URL goes before option ID: only if
 * that URL has the stronger source.
 */
bool options_access_url_wins(
    const struct options_memory *m, enum options_id url, enum options_id id);

/* options/ignored.c -------------------------------------------------- */

/* Print options_warnings(), unless the command is doctor. */
void options_ignored_warn(const struct options *o);
/* The note of struct options_setting for option ID. */
void options_ignored_note(
    const struct options *o, enum options_id id, char *dst, size_t size);

/* options/hint.c ----------------------------------------------------- */

/* The word closest to a mistyped one, among GROUPS; NULL if none is near. */
const char *options_hint_option(
    const char *word, unsigned groups, char *dst, size_t size);

#endif
