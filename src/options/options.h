/* SPDX-License-Identifier: MIT */
/*
 * The command line, the environment and the configuration files, as checked
 * values.  The only module that knows argtable2 and getenv(3).
 *
 *     options.h  parsing, and the values
 *     table.h    the options, with their limits and defaults
 *     form.h     the forms of a call
 *     job.h      what the values say of a job, for run/
 *     flock.h    the command line of flock(1)
 *     reload.h   reading the files again, in a loop
 *     hint.h     what the user perhaps meant
 *     show.h     help, and the settings in effect
 *
 * Steps of use: options_parse() once in main, before any thread; the entry
 * point of the form turns the values into the structs of the modules that it
 * calls; options_free(), unless the process ends.  Those structs point into the
 * options.  Nothing is locked and nobody is asked before all has been checked.
 */
#ifndef OPTIONS_H
#define OPTIONS_H

#include <stddef.h>
#include <stdint.h>

#include "base/caller.h"
#include "lock/connection.h"
#include "lock/terms.h"
#include "options/table.h"

struct options;
struct options_form;
struct zone;

/* How the program was called. */
struct options_call {
	const struct options_form *forms; /* all of them: form.h */
	const struct options_form *form;  /* options_form_of_program() */
	int argc;
	char **argv;
	unsigned closed_fds; /* as in struct caller */
};

/*
 * Returns 0 if the entry point of options_form() is to be called, for help and
 * version, too.  Otherwise an error was printed, and this is the exit status.
 * *O is set in any case.
 */
int options_parse(struct options **o, const struct options_call *call);
void options_free(struct options *o);

const struct options_form *options_form(const struct options *o);
const struct options_call *options_call(const struct options *o);

/* The words that are not options.  A form has only those of its kind. */
struct options_operands {
	const char *name; /* of the one lock, or of the crontab */
	const char **names;
	size_t name_count;
	const char *token; /* the operand TOKEN, or --token; or NULL */
	char **argv;	   /* the command, NULL-terminated; or NULL */
	bool separated;	   /* ... from NAME, by "--" or -c */
	int fd;		   /* or -1 */
};

const struct options_operands *options_operands(const struct options *o);

/* The value of option ID, from the strongest source; else its default. */
bool options_flag(const struct options *o, enum options_id id);
int64_t options_number(const struct options *o, enum options_id id);
const char *options_text(const struct options *o, enum options_id id);
/* Whether it is on the command line or in a file; on the command line. */
bool options_given(const struct options *o, enum options_id id);
bool options_given_here(const struct options *o, enum options_id id);

/* What follows from --ttl, --kill-after, --io-timeout and the URL. */
struct options_lease {
	int64_t ttl_ms;	 /* with --ttl none, the default */
	bool endless;	 /* --ttl none, and the kind of lock allows that */
	int64_t io_ms;	 /* as in struct connection */
	struct terms terms; /* all 0 if the form acquires nothing */
};

const struct options_lease *options_lease(const struct options *o);
const struct caller *options_caller(const struct options *o);
const struct connection *options_server(const struct options *o);
const struct connection *options_fallback(const struct options *o);
/* --reason without its passwords, or NULL. */
const char *options_reason(const struct options *o);
/* The time zone of the lines of a crontab without CRON_TZ. */
const struct zone *options_zone(const struct options *o);

#endif
