/* SPDX-License-Identifier: MIT */
/*
 * What somebody perhaps meant.  Any word may be the NAME of a lock, so nothing
 * is refused for its looks: hints come with a failure only, or if the command
 * names a lock that is held (cmd/guess.h).
 */
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/search.h"
#include "options/inner.h"

#define NEAR_LONGEST 32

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
slips(const char *a, size_t a_len, const char *b, size_t b_len)
{
	int d[NEAR_LONGEST + 1][NEAR_LONGEST + 1];
	size_t i, j;

	if (a_len > NEAR_LONGEST || b_len > NEAR_LONGEST)
		return NEAR_LONGEST;
	for (i = 0; i <= a_len; i++)
		d[i][0] = (int)i;
	for (j = 0; j <= b_len; j++)
		d[0][j] = (int)j;
	for (i = 1; i <= a_len; i++) {
		for (j = 1; j <= b_len; j++) {
			d[i][j] = least(d[i - 1][j] + 1, d[i][j - 1] + 1,
			    d[i - 1][j - 1] + !is_same(a[i - 1], b[j - 1]));
			if (i > 1 && j > 1 && is_same(a[i - 1], b[j - 2]) &&
			    is_same(a[i - 2], b[j - 1]) &&
			    d[i][j] > d[i - 2][j - 2])
				d[i][j] = d[i - 2][j - 2] + 1;
		}
	}
	return d[a_len][b_len];
}

/* Whether the comma-separated LIST has WORD, in any letter case. */
static bool
is_listed(const char *list, const char *word)
{
	size_t n = 0;

	while ((list = options_table_next(list, &n)) != NULL)
		if (n == strlen(word) && strncasecmp(word, list, n) == 0)
			return true;
	return false;
}

/* What other programs call an option. */
static const char *const synonyms[OPTIONS_ROWS] = {
	[OPTION_ATTEMPTS] = "retries,retry,tries,max-retries,max-attempts",
};

const char *
options_hint_option(const char *word, unsigned groups, char *dst, size_t size)
{
	const char *w, *begins = NULL;
	size_t len = strlen(word), n, begins_len = 0, begin_count = 0;
	int distance, best = len < 5 ? 2 : 3;

	dst[0] = '\0';
	for (enum options_id id = 0; id < OPTIONS_ROWS; id++) {
		if (options_table[id].help == NULL ||
		    (options_table[id].group & groups) == 0)
			continue;
		n = 0;
		w = options_table[id].words;
		while ((w = options_table_next(w, &n)) != NULL) {
			distance = is_listed(synonyms[id], word)
				       ? 0
				       : slips(word, len, w, n);
			if (distance < best) {
				best = distance;
				snprintf(dst, size, "%.*s", (int)n, w);
			}
			if (len < n && memcmp(w, word, len) == 0) {
				begin_count++;
				begins = w;
				begins_len = n;
			}
		}
	}
	/* An abbreviation, which we do not take, but understand. */
	if (dst[0] == '\0' && begin_count == 1)
		snprintf(dst, size, "%.*s", (int)begins_len, begins);
	return dst[0] != '\0' ? dst : NULL;
}

/* Of a subcommand's word: less may be the start of anything. */
#define LEAST_LETTERS 3

/* What other programs call a subcommand. */
static const struct {
	const char *meant, *words;
} guesses[] = {
	{ "status", "list,ls,locks,show,ps,info,inspect,describe,check,query,"
		    "get,who,holders,waiters,queue,top,watch,health" },
	{ "history", "log,logs,last,tail" },
	{ "reset", "unlock,force-unlock,kill,stop,cancel,abort,terminate,break,"
		   "clear,free,remove,rm,delete,del,revoke" },
	{ "acquire", "lock" },
	{ "--pause DUR", "pause,disable" },
	{ "--resume", "resume,unpause,enable" },
	{ "renew", "extend,refresh" },
	{ "run", "start,restart,exec" },
	{ "--version", "version" },
};

const char *
options_hint_command(const struct options_command *commands, const char *word)
{
	size_t len = strlen(word);

	for (const struct options_command *c = commands; c->word; c++) {
		if (strcmp(word, c->word) == 0)
			continue;
		/* One slip or other capitals; or an abbreviation. */
		if (slips(word, len, c->word, strlen(c->word)) <= 1 ||
		    (len >= LEAST_LETTERS &&
			strncasecmp(word, c->word, len) == 0))
			return c->word;
	}
	for (size_t i = 0; i < sizeof(guesses) / sizeof(guesses[0]); i++) {
		if (is_listed(guesses[i].words, word))
			return guesses[i].meant;
	}
	return NULL;
}

const char *
options_hint_guess(const struct options *o)
{
	const struct options_memory *m = o->tables;

	if (m->word != NULL || m->dashes || o->separated || o->argv[1] != NULL)
		return NULL;
	return options_hint_command(o->commands, o->name);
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
	const char *w = "cd,source,.,export,set,unset,umask,ulimit,exec,eval,"
			"command,trap,pushd,if,for,while,until,case,[[,{,!,:";
	size_t n = 0;

	while ((w = options_table_next(w, &n)) != NULL)
		if (n == strlen(word) && memcmp(word, w, n) == 0)
			return true;
	return false;
}

bool
options_hint_lacks_name(const struct options *o)
{
	return !o->separated && (is_command(o->name, o->search) ||
	    is_shell_word(o->name) || strchr(o->name, '=') != NULL);
}

const char *
options_hint(const struct options *o, int status, char *dst, size_t size)
{
	const char *near = options_hint_command(o->commands, o->name);

	dst[0] = '\0';
	/* "." is a directory, so it gives 126. */
	if ((status == STATUS_NOTFOUND && is_for_shell(o->argv[0])) ||
	    ((status == STATUS_NOTFOUND || status == STATUS_NOEXEC) &&
		is_shell_word(o->argv[0])))
		snprintf(dst, size,
		    " (a shell command needs -c: netflock NAME -c "
		    "'SHELL COMMAND')");
	else if (o->separated)
		return dst; /* no doubt which is which */
	/* "netflock ls" looks for locks, "netflock ls -l" for files. */
	else if ((o->argv != NULL || near == NULL) &&
		 is_command(o->name, o->search))
		snprintf(dst, size,
		    " (if '%.60s' is the COMMAND, the NAME of the lock is "
		    "missing: netflock NAME %.60s ...)",
		    o->name, o->name);
	/* Only who has the token can release a lock. */
	else if (strcasecmp(o->name, "unlock") == 0)
		snprintf(dst, size,
		    " (did you mean 'netflock reset' or 'netflock release'?)");
	else if (near != NULL)
		snprintf(dst, size, " (did you mean 'netflock %s'?)", near);
	else if (o->argv == NULL && is_for_shell(o->name))
		snprintf(dst, size,
		    " (if this is a shell command, the NAME of the lock is "
		    "missing: netflock NAME -c 'SHELL COMMAND')");
	return dst;
}
