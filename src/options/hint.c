/* SPDX-License-Identifier: MIT */
#include "options/hint.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "base/time/duration.h"
#include "base/os/search.h"
#include "base/text/span.h"
#include "options/inner.h"

#define NEAR_LONGEST 32
#define NAME_SHORTEST 4 /* shorter names are one slip away from too many */

bool
options_hint_on_terminal(void)
{
	return isatty(STDOUT_FILENO) && isatty(STDERR_FILENO);
}

static int
least(int a, int b, int c)
{
	int m = a < b ? a : b;

	return m < c ? m : c;
}

static bool
is_same(char a, char b)
{
	return tolower((unsigned char)a) == tolower((unsigned char)b);
}

/*
 * How many slips of a finger lie between A and B: letters left out, added,
 * changed, or two of them swapped ("optimal string alignment").  Capitals are
 * no slips.
 */
static int
slips(struct span a, struct span b)
{
	int d[NEAR_LONGEST + 1][NEAR_LONGEST + 1];
	size_t i, j;

	if (a.len > NEAR_LONGEST || b.len > NEAR_LONGEST)
		return NEAR_LONGEST;
	for (i = 0; i <= a.len; i++)
		d[i][0] = (int)i;
	for (j = 0; j <= b.len; j++)
		d[0][j] = (int)j;
	for (i = 1; i <= a.len; i++) {
		for (j = 1; j <= b.len; j++) {
			d[i][j] = least(d[i - 1][j] + 1, d[i][j - 1] + 1,
			    d[i - 1][j - 1] +
				!is_same(a.at[i - 1], b.at[j - 1]));
			if (i > 1 && j > 1 &&
			    is_same(a.at[i - 1], b.at[j - 2]) &&
			    is_same(a.at[i - 2], b.at[j - 1]) &&
			    d[i][j] > d[i - 2][j - 2])
				d[i][j] = d[i - 2][j - 2] + 1;
		}
	}
	return d[a.len][b.len];
}

bool
options_hint_is_mistyped(const char *typed, const char *name)
{
	size_t same = 0, len = strlen(name);

	while (typed[same] != '\0' && is_same(typed[same], name[same]))
		same++;
	/* "db1" and "db2" are two locks. */
	if (len < NAME_SHORTEST || isdigit((unsigned char)typed[same]) ||
	    isdigit((unsigned char)name[same]))
		return false;
	return slips(span_of(typed + same), span_of(name + same)) <= 1;
}

/* Whether the comma-separated LIST has WORD, in any letter case. */
static bool
is_listed(const char *list, const char *word)
{
	for (struct span w = {}; options_table_next(list, &w);)
		if (span_is_like(w, word))
			return true;
	return false;
}

/* What other programs call an option. */
static const char *const synonyms[OPTIONS_ROWS] = {
	[OPTION_ATTEMPTS] = "retries,retry,tries,max-retries,max-attempts",
	[OPTION_NONBLOCK] = "nowait,no-wait,noblock,no-block",
	[OPTION_RESUME] = "unpause,un-pause,no-pause",
};

/* What redis-cli and the Python libraries call it; for a terminal, and help. */
static const char *const foreign_names[OPTIONS_ROWS] = {
	[OPTION_URL] = "host,hostname,port,p,db,socket",
	[OPTION_TTL] = "expire,expires,expiry",
	[OPTION_WAIT] = "blocking-timeout,blocking_timeout",
};

enum options_id
options_hint_foreign(const char *word, const enum options_id *among)
{
	enum options_id id = 0;

	while (id < OPTIONS_ROWS && !is_listed(foreign_names[id], word))
		id++;
	return id < OPTIONS_ROWS && options_table_has(among, id) ? id
								 : OPTIONS_ROWS;
}

/* Whether NEGATED is PLAIN after a negating prefix, as in "unpause". */
static bool
negates(struct span negated, struct span plain)
{
	return (span_strip_prefix(&negated, "un") ||
		   span_strip_prefix(&negated, "no") ||
		   span_strip_prefix(&negated, "in")) &&
	       negated.len == plain.len &&
	       strncasecmp(negated.at, plain.at, plain.len) == 0;
}

/* The opposite of an option is only two letters away, but is never meant. */
static int
distance_to(struct span word, struct span option)
{
	if (negates(word, option) || negates(option, word))
		return NEAR_LONGEST;
	return slips(word, option);
}

static const char *
put_long_name(enum options_id id, char *dst, size_t size)
{
	snprintf(dst, size, "%s", options_table_name(id) + 2);
	return dst;
}

const char *
options_hint_option(const char *word, const enum options_id *among,
    bool drastic, char *dst, size_t size)
{
	struct span nearest = {}, begins = {};
	size_t len = strlen(word), begin_count = 0;
	int best = len < 5 ? 2 : 3;
	enum options_id foreign = options_hint_foreign(word, among);

	if (foreign != OPTIONS_ROWS && options_hint_on_terminal())
		return put_long_name(foreign, dst, size);
	for (enum options_id id = 0; id < OPTIONS_ROWS; id++) {
		const struct options_row *row = &options_table[id];

		if (row->help == NULL || !options_table_has(among, id) ||
		    (row->drastic && !drastic))
			continue;
		for (struct span w = {}; options_table_next(row->words, &w);) {
			int distance = is_listed(synonyms[id], word)
				       ? 0
				       : distance_to(span_of(word), w);

			if (distance < best) {
				best = distance;
				nearest = w;
			}
			if (len < w.len && memcmp(w.at, word, len) == 0) {
				begin_count++;
				begins = w;
			}
		}
	}
	/* An abbreviation, which we do not take, but understand. */
	if (nearest.len == 0 && begin_count == 1)
		nearest = begins;
	if (nearest.len == 0)
		return nullptr;
	snprintf(dst, size, "%.*s", SPAN_ARGS(nearest));
	return dst;
}

const char *
options_hint_topic(const char *word, char *dst, size_t size)
{
	enum options_id foreign = options_hint_foreign(word, NULL);

	return foreign != OPTIONS_ROWS
		   ? put_long_name(foreign, dst, size)
		   : options_hint_option(word, nullptr, true, dst, size);
}

bool
options_hint_explains_options(const struct options *o)
{
	return o->form == options_form_of_word(o->call.forms, "help");
}

static bool
is_topic(const struct options_form *forms, const char *word)
{
	return strcmp(word, OPTIONS_HELP_ALL) == 0 ||
	       options_form_of_topic(forms, word) != NULL;
}

bool
options_hint_names_host(const struct options *o)
{
	char **argv = o->call.argv;

	for (int i = 1; i < o->at && i + 1 < o->call.argc; i++)
		if (strcmp(argv[i], "-h") == 0 && argv[i + 1][0] != '-' &&
		    !is_topic(o->call.forms, argv[i + 1]))
			return true;
	return false;
}

/* Of a subcommand's word: less may be the start of anything. */
#define LEAST_LETTERS 3

/* Scripts may use these as names of locks, whichever lock is held. */
#define TERMINAL_GUESSES "rerun,retire"

/* What other programs call a subcommand. */
static const struct {
	const char *meant, *words;
} guesses[] = {
	{ "status", "list,ls,locks,show,ps,info,inspect,describe,check,query,"
		    "get,who,holders,waiters,queue,top,watch,health" },
	{ "history", "log,logs,last,tail" },
	{ "reset", "unlock,force-unlock,kill,stop,cancel,abort,terminate,break,"
		   "clear,free,remove,rm,delete,del,revoke" },
	{ "acquire --ttl DUR", "lock" },
	{ "--pause DUR", "pause,disable" },
	{ "--resume", "resume,unpause,enable" },
	{ "renew", "extend,refresh" },
	{ "run", "start,restart,exec" },
	{ "--version", "version" },
	{ "--rerun", "rerun" },
	{ "reset --retire", "retire" },
};

const char *
options_hint_command(const struct options_form *forms, const char *word)
{
	size_t len = strlen(word);

	if (is_listed(TERMINAL_GUESSES, word) && !options_hint_on_terminal())
		return NULL;
	for (const struct options_form *c = forms; c != NULL;
	     c = options_form_next(c)) {
		if (strcmp(word, c->name) == 0)
			continue;
		/* One slip or other capitals; or an abbreviation. */
		if (slips(span_of(word), span_of(c->name)) <= 1 ||
		    (len >= LEAST_LETTERS &&
			strncasecmp(word, c->name, len) == 0))
			return c->name;
	}
	for (size_t i = 0; i < sizeof(guesses) / sizeof(guesses[0]); i++) {
		if (is_listed(guesses[i].words, word))
			return guesses[i].meant;
	}
	return NULL;
}

struct options_typed
options_typed(const struct options *o)
{
	return (struct options_typed){ .name = o->operands.name,
		.argv = o->operands.argv,
		.separated = o->operands.separated,
		.marked = o->word != NULL || o->dashes,
		.forms = o->call.forms,
		.search = o->caller.search };
}

/* A pause needs a duration, so people also type "netflock pause backup 2h". */
static bool
is_pause_with_duration(const struct options_typed *run)
{
	int64_t ms;

	return strcmp(run->name, "pause") == 0 && run->argv[2] == NULL &&
	       duration_parse(run->argv[1], &ms) == DURATION_OK &&
	       options_hint_on_terminal();
}

const char *
options_hint_guess(const struct options_typed *run)
{
	if (run->marked || run->separated ||
	    (run->argv[1] != NULL && !is_pause_with_duration(run)))
		return NULL;
	return options_hint_command(run->forms, run->name);
}

static bool
is_command(const char *word, const char *search)
{
	char *path = search_program(word, search, NULL);

	free(path);
	return path != NULL;
}

/* "rsync -a", "a|b", "FOO=1 job" */
static bool
is_for_shell(const char *word)
{
	return strpbrk(word, " \t\n|&;<>=") != NULL;
}

/* The built-in commands and keywords that can begin a job's line. */
static bool
is_shell_word(const char *word)
{
	return span_is_listed(
	    "cd source . export set unset umask ulimit exec eval command trap "
	    "pushd if for while until case [[ { ! :",
	    span_of(word));
}

bool
options_hint_lacks_name(const struct options_typed *run)
{
	return !run->separated &&
	       (is_command(run->name, run->search) ||
		   is_shell_word(run->name) || strchr(run->name, '=') != NULL);
}

const char *
options_hint(const struct options_typed *run, int status,
    char dst[static OPTIONS_HINT_SIZE])
{
	const size_t size = OPTIONS_HINT_SIZE;
	const char *near =
	    run->separated ? NULL : options_hint_command(run->forms, run->name);

	dst[0] = '\0';
	/* "." is a directory, so it gives 126. */
	if ((status == STATUS_NOTFOUND && is_for_shell(run->argv[0])) ||
	    ((status == STATUS_NOTFOUND || status == STATUS_NOEXEC) &&
		is_shell_word(run->argv[0])))
		snprintf(dst, size,
		    " (a shell command needs -c: netflock NAME -c "
		    "'SHELL COMMAND')");
	else if (run->separated)
		return dst; /* no doubt which is which */
	/* "netflock ls" looks for locks, "netflock ls -l" for files. */
	else if ((run->argv != NULL || near == NULL) &&
		 is_command(run->name, run->search))
		snprintf(dst, size,
		    " (if '%.60s' is the COMMAND, the NAME of the lock is "
		    "missing: netflock NAME %.60s ...)",
		    run->name, run->name);
	/* Only who has the token can release a lock. */
	else if (strcasecmp(run->name, "unlock") == 0)
		snprintf(dst, size,
		    " (did you mean 'netflock reset' or 'netflock release'?)");
	else if (near != NULL)
		snprintf(dst, size, " (did you mean 'netflock %s'?)", near);
	else if (run->argv == NULL && is_for_shell(run->name))
		snprintf(dst, size,
		    " (if this is a shell command, the NAME of the lock is "
		    "missing: netflock NAME -c 'SHELL COMMAND')");
	return dst;
}
