/* SPDX-License-Identifier: MIT */
/*
 * The table of options, and looking things up in it.  A new option is one
 * identifier here and one row in options/table.c, which says how it is written,
 * what it takes, its limits and its default.  A form takes the options that its
 * row lists (form.h), most of them by way of the sets below.
 */
#ifndef OPTIONS_TABLE_H
#define OPTIONS_TABLE_H

#include <stddef.h>
#include <stdint.h>

#include "base/text/span.h"

enum options_id {
	OPTION_NONBLOCK,
	OPTION_IF_WAITING,
	OPTION_REPLACE,
	OPTION_CONFLICT,
	OPTION_EXCLUSIVE,
	OPTION_SHARED,
	OPTION_SLOTS,
	OPTION_WITH,
	OPTION_MIN_HOLD,
	OPTION_JITTER,
	OPTION_POLL,
	OPTION_WAIT,
	OPTION_REASON,
	OPTION_TTL,
	OPTION_WAIT_REPLICAS,
	OPTION_SIGNAL_EXPIRE,
	OPTION_SHELL,
	OPTION_SCHEDULE,
	OPTION_ATTEMPTS,
	OPTION_GRACE,
	OPTION_RERUN,
	OPTION_ONCE_PER,
	OPTION_IF_UNREACHABLE,
	OPTION_FALLBACK,
	OPTION_MAX_RUNTIME,
	OPTION_WAIT_ALL,
	OPTION_KILL_ALL,
	OPTION_SCRUB_ENV,
	OPTION_READY,
	OPTION_REPORT,
	OPTION_KEEP_HISTORY, /* to KEEP_OUTPUT: a fallback does without */
	OPTION_KEEP_SUMMARY,
	OPTION_KEEP_OUTPUT,
	OPTION_CLOSE,
	OPTION_NO_FORK,
	OPTION_NAME,
	OPTION_UNLOCK,
	OPTION_FLOCK_PATHS,
	OPTION_CRONTAB,
	OPTION_AS_CRON,
	OPTION_LOOP,
	OPTION_PAUSE,
	OPTION_RESUME,
	OPTION_KILL_AFTER,
	OPTION_STOP_TIMEOUT,
	OPTION_SIGNAL,
	OPTION_ON_LOST,
	OPTION_PID,
	OPTION_ADD,
	OPTION_FENCE,
	OPTION_JSON,
	OPTION_WATCH,
	OPTION_INTERVAL,
	OPTION_NAMES,
	OPTION_ALL,
	OPTION_CHECK,
	OPTION_MAX_AGE,
	OPTION_PROMETHEUS,
	OPTION_FAILED,
	OPTION_SINCE,
	OPTION_OUTPUT,
	OPTION_SHOW_CONFIG,
	OPTION_NOW,
	OPTION_WAITERS,
	OPTION_TOKEN,
	OPTION_RETIRE,
	OPTION_MATCH,
	OPTION_DRY_RUN,
	OPTION_FORCE,
	OPTION_CONFIG,
	OPTION_URL,
	OPTION_USER, /* to INSECURE: they go with the URL */
	OPTION_PASSWORD_FILE,
	OPTION_SENTINEL_PASSWORD_FILE,
	OPTION_CACERT, /* to INSECURE: of TLS */
	OPTION_CERT,
	OPTION_KEY,
	OPTION_SNI,
	OPTION_INSECURE,
	OPTION_PROTOCOL,
	OPTION_CONNECT_TIMEOUT,
	OPTION_IO_TIMEOUT,
	OPTION_PREFIX,
	OPTION_QUIET,
	OPTION_VERBOSE,
	OPTION_LOG,
	OPTION_SYSLOG,
	OPTION_HELP,
	OPTION_VERSION,
	OPTION_DUMP,
	OPTIONS_ROWS
};

/* A list of options, which ends with OPTIONS_ROWS. */
#define OPTIONS_LIST(...) \
	((const enum options_id[]){ __VA_ARGS__, OPTIONS_ROWS })

/* Parts of such lists, which several forms share. */
#define OPTIONS_OF_MESSAGES                                                   \
	OPTION_QUIET, OPTION_VERBOSE, OPTION_LOG, OPTION_SYSLOG, OPTION_HELP, \
	    OPTION_VERSION, OPTION_DUMP
/* Of every form that talks to a server. */
#define OPTIONS_OF_CLIENT                                                    \
	OPTION_CONFIG, OPTION_URL, OPTION_USER, OPTION_PASSWORD_FILE,        \
	    OPTION_SENTINEL_PASSWORD_FILE, OPTION_CACERT, OPTION_CERT,       \
	    OPTION_KEY, OPTION_SNI, OPTION_INSECURE, OPTION_PROTOCOL,        \
	    OPTION_CONNECT_TIMEOUT, OPTION_IO_TIMEOUT, OPTION_PREFIX,        \
	    OPTIONS_OF_MESSAGES
#define OPTIONS_OF_REQUEST                                                   \
	OPTION_NONBLOCK, OPTION_IF_WAITING, OPTION_REPLACE, OPTION_CONFLICT, \
	    OPTION_EXCLUSIVE, OPTION_SHARED, OPTION_SLOTS, OPTION_WITH,      \
	    OPTION_MIN_HOLD, OPTION_JITTER, OPTION_POLL, OPTION_WAIT,        \
	    OPTION_REASON
#define OPTIONS_OF_LEASE OPTION_TTL, OPTION_WAIT_REPLICAS
#define OPTIONS_OF_STOP \
	OPTION_KILL_AFTER, OPTION_STOP_TIMEOUT, OPTION_SIGNAL, OPTION_ON_LOST
#define OPTIONS_OF_COMMAND                                                   \
	OPTION_SHELL, OPTION_ATTEMPTS, OPTION_GRACE, OPTION_IF_UNREACHABLE,  \
	    OPTION_MAX_RUNTIME, OPTION_WAIT_ALL, OPTION_KILL_ALL,            \
	    OPTION_SCRUB_ENV, OPTION_READY, OPTION_REPORT,                   \
	    OPTION_KEEP_HISTORY, OPTION_KEEP_SUMMARY, OPTION_KEEP_OUTPUT,    \
	    OPTION_CLOSE, OPTION_NO_FORK
/* Of one job of a crontab. */
#define OPTIONS_OF_JOB                                         \
	OPTIONS_OF_REQUEST, OPTIONS_OF_LEASE, OPTIONS_OF_STOP, \
	    OPTIONS_OF_COMMAND
/* Of every form that holds a lock. */
#define OPTIONS_OF_HOLDER                                       \
	OPTIONS_OF_REQUEST, OPTIONS_OF_LEASE, OPTIONS_OF_STOP, \
	    OPTION_SIGNAL_EXPIRE, OPTIONS_OF_CLIENT
/* Of every form that starts commands. */
#define OPTIONS_OF_RUN                                                        \
	OPTIONS_OF_HOLDER, OPTIONS_OF_COMMAND, OPTION_SCHEDULE, OPTION_RERUN, \
	    OPTION_ONCE_PER, OPTION_FALLBACK
/* What a configuration file may set, unless the row says otherwise. */
#define OPTIONS_OF_FILE OPTIONS_OF_RUN, OPTION_FLOCK_PATHS

/* The groups only arrange the help, in this order. */
enum options_group {
	OPTIONS_GETTING = 1,
	OPTIONS_PATIENCE,
	OPTIONS_LEASE,
	OPTIONS_FREEING,
	OPTIONS_RUNNING,
	OPTIONS_FILES,
	OPTIONS_LINK,
	OPTIONS_CRONTAB,
	OPTIONS_PAUSING,
	OPTIONS_STOPPING,
	OPTIONS_KEEPING,
	OPTIONS_EXTENDING,
	OPTIONS_FENCING,
	OPTIONS_OUTPUT,
	OPTIONS_LOOKING,
	OPTIONS_HEALTH,
	OPTIONS_FILTERING,
	OPTIONS_EXAMINING,
	OPTIONS_TAKING,
	OPTIONS_RETIRING,
	OPTIONS_CHOOSING,
	OPTIONS_MATCHING,
	OPTIONS_SWEEPING,
	OPTIONS_CONNECTION,
	OPTIONS_MESSAGES,
	OPTIONS_GROUPS
};

/* In the order of the choices of --on-lost. */
enum options_on_lost { OPTIONS_KILL, OPTIONS_WARN };

/*
 * Those of a family take each other's place: what a stronger source says of
 * one is the end of what a weaker one says of another.
 */
enum options_family {
	OPTIONS_WAITING = 1,
	OPTIONS_LIMIT = 2,
	OPTIONS_LEFT_BEHIND = 4,
	OPTIONS_LOUDNESS = 8,
	OPTIONS_REPETITION = 16
};

/* How a value is read, and what it is called: options/values.c. */
enum options_kind {
	OPTIONS_NO_VALUE,
	OPTIONS_KIND_DURATION,
	OPTIONS_KIND_LEASE, /* a duration, or "none" */
	OPTIONS_KIND_NUMBER,
	OPTIONS_KIND_SIZE,
	OPTIONS_KIND_STATUS,
	OPTIONS_KIND_SIGNAL,
	OPTIONS_KIND_PROCESS,
	OPTIONS_KIND_REPLICAS, /* "2" or "2:500ms": the number is the first one */
	OPTIONS_KIND_ACTION, /* one of the row's choices */
	OPTIONS_KIND_FORM,   /* ditto */
	OPTIONS_KIND_PROTOCOL, /* one of lock_backends */
	OPTIONS_KIND_NAME,
	OPTIONS_KIND_TOKEN,
	OPTIONS_KIND_PREFIX,
	OPTIONS_KIND_USER,
	OPTIONS_KIND_HOST,
	OPTIONS_KIND_REPORT,
	OPTIONS_KIND_PATH,
	OPTIONS_KIND_PATTERNS,
	OPTIONS_KIND_URL,
	OPTIONS_KIND_TEXT
};

struct options_row {
	enum options_group group;
	const char *letters; /* "xe": each is one, or NULL */
	const char *words;   /* "wait,timeout", or NULL */
	/* One line, where %s is the default; NULL: the option is not shown. */
	const char *help;
	const char *value; /* what it takes: "DUR"; NULL if nothing */
	const char *taken; /* instead of WORDS, if more are taken than shown */

	enum options_kind kind;
	/* Of a number, in ms of a duration, in bytes of a text; 0: no most. */
	int64_t least, most;
	/* What to choose from, if that is its kind; else what shells offer. */
	const char *const *choices;
	/*
	 * The default as people read it; the first choice if it is NULL.  What
	 * is no value, as "for ever", is the number -1.
	 */
	const char *standard;

	bool guards;	/* a job is less safe without it: warn if it is dropped */
	unsigned needs; /* what the lock must be able to do: LOCK_HAS_... */
	const char *refusal; /* why it is refused, or NULL */
	enum options_family family; /* or 0 */
	bool command_line_only; /* even if OPTIONS_OF_FILE has it */
	bool drastic; /* it is not suggested for a mistyped letter */
};

extern const struct options_row options_table[OPTIONS_ROWS];

extern const char *const options_titles[OPTIONS_GROUPS];

/* Whether LIST has option ID.  NULL has all. */
bool options_table_has(const enum options_id *list, enum options_id id);
/* Its group in the help of the subcommand WORD. */
enum options_group options_table_group(enum options_id id, const char *word);
/* What the option does in the subcommand WORD, in one line.  Returns DST. */
char *options_table_help(
    enum options_id id, const char *word, char *dst, size_t size);
/* The default as people read it, or NULL. */
const char *options_table_default(enum options_id id);
/* The Nth of its choices, from 0 on; NULL: there are no more. */
const char *options_table_choice(enum options_id id, size_t n);

/* All long names that are accepted for it, separated by commas. */
const char *options_table_words(enum options_id id);
/* The option with this long name; OPTIONS_ROWS if there is none. */
enum options_id options_table_word(struct span word);
/* The option "ttl", "--ttl" or "-t"; OPTIONS_ROWS unless the help has it. */
enum options_id options_table_spelled(const char *text);
/* Whether WORD, up to a "=", is no long name, but the beginning of one. */
bool options_table_abbreviates(const char *word);
/*
 * Move WORD, which begins zeroed, to the next word of LIST, which commas
 * separate.  Returns false at the end.  LIST may be nullptr.
 */
bool options_table_next(const char *list, struct span *word);
/* How messages call the option: "--wait", or "-c", which has no word. */
const char *options_table_name(enum options_id id);

/*
 * Whether it may stand in a configuration file: what says how to get locks,
 * run commands and talk to servers may, what one call is to do may not.
 */
bool options_table_in_file(enum options_id id);

#endif
