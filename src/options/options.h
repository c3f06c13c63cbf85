/* SPDX-License-Identifier: MIT */
/*
 * The command line, the environment, the configuration files and their
 * errors.  The only module that knows argtable2 and getenv(3).
 *
 * Steps of use: fill the first members of a zeroed struct options;
 * options_parse() once in main, before any thread; read it (it must not
 * move); options_free(), unless the process ends.  Nothing is locked and nobody
 * is asked before everything has been checked here.
 *
 * options/table.c has one row per option, with its limits and its default:
 * what is parsed, --help, completions and tests all go by it.
 */
#ifndef OPTIONS_H
#define OPTIONS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/deadline.h"
#include "redis/url/url.h"

struct failure;
struct lock_backend;
struct schedule;
struct session_settings;
struct zone;

/* In the order of the choices in the table. */
enum options_on_lost { OPTIONS_KILL, OPTIONS_WARN };
enum options_unreachable { UNREACHABLE_FAIL, UNREACHABLE_WAIT, UNREACHABLE_RUN };

/* The groups of options, as --help shows them; a command takes some of them. */
enum options_group {
	OPTIONS_GETTING = 1,
	OPTIONS_RUNNING = 2,
	OPTIONS_CONNECTION = 4,
	OPTIONS_MESSAGES = 8,
	OPTIONS_LOOKING = 16,  /* status */
	OPTIONS_TAKING = 32,   /* reset, reset-all */
	OPTIONS_CHOOSING = 64, /* reset */
	OPTIONS_SWEEPING = 128, /* reset-all */
	OPTIONS_LEASE = 256,	/* run, acquire, renew, doctor */
	OPTIONS_STOPPING = 512, /* run, acquire */
	OPTIONS_KEEPING = 1024, /* acquire */
	OPTIONS_EXTENDING = 2048, /* renew */
	OPTIONS_FENCING = 4096, /* acquire, held */
	OPTIONS_OUTPUT = 8192,	/* status, history, doctor */
	OPTIONS_EXAMINING = 16384, /* doctor */
	OPTIONS_PATIENCE = 32768, /* run, acquire, reset, reset-all */
	OPTIONS_MATCHING = 65536, /* status, reset-all */
	OPTIONS_FREEING = 131072, /* whatever gives or takes a lock back */
	OPTIONS_FILES = 262144,	  /* the descriptor form of run */
	OPTIONS_HEALTH = 524288,  /* status */
	OPTIONS_FILTERING = 1048576, /* history */
	OPTIONS_RETIRING = 2097152, /* reset */
	OPTIONS_LINK = 4194304,	    /* in files only: flock, doctor */
	OPTIONS_PAUSING = 8388608,  /* they choose the pause form of run */
	OPTIONS_EXPLAINING = 16777216, /* --reason alone, for that form */
	OPTIONS_CRONTAB = 33554432, /* the crontab form of run */
	/* All of run: a configuration file may have them. */
	OPTIONS_OF_RUN = OPTIONS_GETTING | OPTIONS_FREEING | OPTIONS_PATIENCE |
	    OPTIONS_LEASE | OPTIONS_RUNNING | OPTIONS_STOPPING |
	    OPTIONS_CONNECTION | OPTIONS_MESSAGES
};

enum options_operands {
	OPTIONS_COMMAND, /* NAME [--] COMMAND...: options only before NAME */
	OPTIONS_FD,	 /* the number of a descriptor: o->fd, o->name */
	OPTIONS_NAMES,	 /* words, with options anywhere: o->names */
	OPTIONS_NAME,	 /* one of them: o->name */
	OPTIONS_HOLDER	 /* NAME and TOKEN: o->name, o->token */
};

struct options;

/* One row per subcommand; main has the table of them. */
struct options_command {
	const char *word; /* "run" */
	int (*main)(const struct options *);
	const char *synopsis; /* what follows "netflock", one form per line */
	const char *brief;    /* what it does, in one line */
	const char *more;     /* what its help says besides; or NULL */
	const char *success;  /* what status 0 means; NULL: it is COMMAND's */
	const char *no;	      /* what status 1 means; NULL: it has none */
	const char *example;  /* lines for a shell: tests/cli/help.bats */
	const char *manual;   /* the page that describes it */
	unsigned groups;      /* of options: OPTIONS_GETTING | ... */
	unsigned reads; /* groups that it does not take, but heeds in files */
	enum options_operands operands;
	size_t least, most; /* how many o->names it takes */
	bool globs;	    /* a name that no lock has may be a pattern */
	unsigned needs; /* what the lock must be able to do: LOCK_HAS_... */
	/* What it becomes if its only operand is a number; or NULL. */
	const struct options_command *with_fd;
	/* What it becomes with --pause or --resume; or NULL. */
	const struct options_command *with_pause;
	/* What it becomes with --crontab; or NULL. */
	const struct options_command *with_crontab;
};

/* What the command "help" is to print. */
enum options_show {
	OPTIONS_SHOW_HELP,
	OPTIONS_SHOW_VERSION,
	OPTIONS_SHOW_DUMP /* the tables, for programs */
};

#define OPTIONS_HELP_ALL "all"
#define OPTIONS_WITH_MAX 99

struct options {
	/* filled by the caller */
	const struct options_command *commands; /* ends with a NULL word; the
		first one is the default, "help" is among them */
	unsigned closed_fds; /* bit N: descriptor N (0-2) was closed */
	struct {
		/* With util-linux's command line; the caller sets command. */
		bool called;
		bool close, no_fork, verbose;
		/* --fcntl, --start or --length as it was written; or NULL. */
		const char *byte_range;
		char **argv;	   /* all of that command line */
		const char *file;  /* NULL: the descriptor is the caller's */
		const char *paths; /* the setting flock-paths */
		bool wrapped;	   /* NETFLOCK_WRAPPED is set */
		/* No server is used, and FILE has not been opened. */
		bool local;
		int failed; /* if that is due to a printed error: its status */
	} flock;

	const struct options_command *command;

	/* run */
	const char *name;	  /* of the lock */
	char **argv;		  /* the command, NULL-terminated */
	bool separated;		  /* ... by "--" or -c from NAME */
	const struct lock_backend *backend; /* --protocol */
	bool nonblock;
	int64_t wait_ms;	  /* -1: for ever */
	bool skip_waiting;	  /* --if-waiting skip */
	bool replace;		  /* who holds the lock */
	int conflict_status;	  /* -E */
	int skip_status;	  /* the same, but 0 by default with --schedule */
	int limit;		  /* how many may hold it: 1; -s is 0, any */
	const char **with;	  /* further names of --with */
	size_t with_count;
	int64_t ttl_ms;
	bool default_ttl;	  /* neither an option nor a file sets it */
	bool endless;		  /* --ttl none */
	struct deadline_terms terms; /* from -t, -k, --io-timeout: they fit */
	int replicas;		  /* --wait-replicas N; 0: none ... */
	int64_t replicas_ms;	  /* ... :DUR */
	int64_t stop_ms;	  /* --stop-timeout; -1: as --kill-after */
	bool sets_kill_after;	  /* an option or a file gives it */
	int signal;		  /* --signal */
	enum options_on_lost on_lost;
	int64_t max_runtime_ms;	  /* 0: none */
	bool wait_all, kill_all;
	int64_t min_hold_ms;
	const struct schedule *schedule; /* or NULL; else: */
	int64_t due_ms, grace_ms;
	int attempts;
	bool rerun;
	int64_t once_ms;	  /* --once-per; 0: off */
	enum options_unreachable if_unreachable;
	int64_t jitter_ms;
	int64_t poll_ms;	  /* --poll; -1: as is usual */
	int64_t signal_ms;	  /* --signal-expire */
	bool scrub_env;
	bool ready;		  /* --ready: tell the service manager */
	const char *reason;	  /* or NULL */
	const char *report;	  /* a path, or NULL */
	int keep_history;	  /* runs */
	int64_t keep_summary_ms;
	bool sets_history, sets_summary; /* an option or a file gives them */
	int keep_output;	  /* bytes; 0: off */

	/* the descriptor form */
	bool background;	  /* a keeper renews it there; also with --pid */
	int fd;			  /* -1: another form, or flock --help */
	bool name_given;	  /* by --name; otherwise it is the path */
	bool unlock;		  /* no server is configured then */

	/* the pause form */
	int64_t pause_ms;
	bool resume;

	/* the crontab form, and its jobs */
	const char *crontab;	  /* the path; NULL: another form */
	bool loop;
	const struct zone *zone;  /* of lines without CRON_TZ */
	const char *zone_directory; /* TZDIR or NULL */
	/* NAME=VALUE for the command alone, NULL-terminated; or NULL. */
	char *const *variables;

	/* connection */
	struct url url;		  /* with the login and TLS in effect */
	/* The same options with the URL of --fallback; or NULL. */
	const struct options *fallback;
	const char *prefix;
	int64_t connect_ms;
	int64_t io_ms;		  /* -1: from the ttl */

	/* environment */
	const char *chain;	  /* NETFLOCK_CHAIN, checked; "" if none */
	const char *login;	  /* LOGNAME, USER or NULL */
	const char *search;	  /* PATH or NULL */
	const char *notify;	  /* the service manager's socket, or NULL */

	/* operands of other subcommands */
	char **names;
	size_t name_count;

	/* status, reset, reset-all */
	bool quiet;		  /* -q; messages know it already */
	bool json, watch, names_only;
	int64_t interval_ms;	  /* of --watch */
	bool all, check, prometheus;
	int64_t max_age_ms;	  /* 0: not given */
	bool failed;		  /* history --failed */
	int64_t since_ms;	  /* history --since; 0: not given */
	bool output;		  /* history --output */
	bool now;		  /* --now: free at once */
	bool waiters;		  /* --waiters: they go, too */
	bool retire;
	const char *token;	  /* --token, or the operand TOKEN; or NULL */
	const char *match;	  /* --match: these locks only; or NULL */
	bool dry_run, force;
	bool show_config;	  /* doctor --show-config */
	bool colour;		  /* the environment does not forbid it */
	bool dumb;		  /* the terminal: it can draw nothing anew */
	int columns;		  /* COLUMNS; 0 if unset or no number */

	/* acquire, renew, held */
	int64_t pid;		  /* --pid, 0: none */
	int64_t add_ms;		  /* --add; -1: none */
	bool ttl_given;
	bool fence;		  /* --fence: print it */

	/* help */
	enum options_show show;
	const char *subject; /* a subcommand, OPTIONS_HELP_ALL, or NULL */

	void *tables;		  /* the family's own: options/inner.h */
};

/*
 * Returns 0 if o->command->main(o) is to be called, for help and version, too.
 * Otherwise an error was printed, and this is the exit status.
 */
int options_parse(struct options *o, int argc, char **argv);
void options_free(struct options *o);
/* Open O's flock.file as its descriptor.  Returns 0, or -1 with F set. */
int options_flock_open(struct options *o, struct failure *f);

/*
 * The options of one job of the crontab O: those in TEXT, which follows
 * "# netflock:", and those of O that they leave open.  JOB's name is the one in
 * TEXT, or NULL.  The caller completes it, and adds the command and the
 * schedule.  Returns 0, or -1 with F set.  options_free(JOB) in any case.
 */
int options_for_job(struct options *job, const struct options *o,
    const char *text, struct failure *f);
/* When JOB is complete: give its fallback the same options, stored in ROOM. */
void options_derive_fallback(struct options *job, struct options *room);

/* A value that is in force, and where it was said; no secrets. */
struct options_setting {
	char key[32];
	char value[600];
	char from[300]; /* "default", "FILE:LINE", "environment NAME", ... */
	char note[300]; /* why it is ignored, or what it overrides; or "" */
};

/*
 * The Nth setting, from 0 on, of those that O's command heeds; false if there
 * are no more.
 */
bool options_setting(
    const struct options *o, size_t n, struct options_setting *s);

/*
 * Call REPORT for each setting of a file that the user may wrongly believe to
 * be in effect.  Only doctor has not printed them yet.
 */
typedef void options_report(void *arg, const char *text, const char *advice);
void options_warnings(
    const struct options *o, options_report *report, void *arg);

/* How O reaches the server, where CLIENT_NAME is to be seen. */
struct session_settings options_session(
    const struct options *o, const char *client_name);

/* On stdout: the options of C under their titles. */
void options_show_help(const struct options_command *c);
/* Without titles: those in GROUPS; the ten that most people need. */
void options_show_groups(const struct options_command *c, unsigned groups);
void options_show_main(const struct options_command *c);
/*
 * All there is, for programs: completions and tests.  A line for each option
 * in each subcommand that takes it, and one for each subcommand; the fields
 * are separated by tabs:
 *     option   -w,--wait  group  subcommand  help  value  what it is  choices
 *     command  its word  how many words it takes (-1: any)  what it does
 */
void options_show_table(const struct options_command *commands);

/* The row of WORD in COMMANDS, or NULL. */
const struct options_command *options_find_command(
    const struct options_command *commands, const char *word);

/*
 * What somebody perhaps meant whose command line came to nothing: O has a name
 * and argv, or NULL if there is no COMMAND, and it ended with STATUS (64, 126
 * or 127).  " (...)" in DST, "" if there is nothing to suspect.  Returns DST;
 * 256 bytes are enough.
 */
const char *options_hint(
    const struct options *o, int status, char *dst, size_t size);
/*
 * What follows "netflock" if WORD is a slip or an abbreviation of a
 * subcommand, or what other programs call it; else NULL.
 */
const char *options_hint_command(
    const struct options_command *commands, const char *word);
/*
 * The same for the NAME of the run O, if O may be "netflock SUBCOMMAND NAME":
 * its command is one word, and it has no "run", "--" or -c.  Else NULL.
 */
const char *options_hint_guess(const struct options *o);
/* Whether the NAME of the run O may be the first word of its command. */
bool options_hint_lacks_name(const struct options *o);

#endif
