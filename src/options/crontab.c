/* SPDX-License-Identifier: MIT */
/* --crontab, and the options that a comment gives to one of its jobs. */
#include <stdlib.h>
#include <string.h>

#include "options/inner.h"

#define BLANKS " \t"
#define JOB_GROUPS                                            \
	(OPTIONS_GETTING | OPTIONS_PATIENCE | OPTIONS_LEASE | \
	    OPTIONS_RUNNING | OPTIONS_STOPPING)

int
options_crontab_check(const struct options *o, struct options_memory *m)
{
	if ((o->command->groups & OPTIONS_CRONTAB) == 0)
		return 0;
	if (o->crontab == NULL && (o->loop || o->dry_run))
		return options_refuse(m, "%s needs --crontab FILE",
		    options_table_name(o->loop ? OPTION_LOOP : OPTION_DRY_RUN));
	if (m->values[OPTION_CRONTAB].count > 1)
		return options_refuse(
		    m, "--crontab takes one FILE: use one call for each");
	if (o->crontab != NULL && o->report != NULL && !o->rerun)
		return options_refuse(m,
		    "--report describes one run: give it in the comment "
		    "'# netflock:' of a job");
	return 0;
}

/* Copy the word at *TEXT to DST.  Returns its end; NULL: a quote is open. */
static char *
unquote(char *dst, const char **text)
{
	const char *p = *text;
	char quote = '\0';

	for (; *p != '\0' && (quote != '\0' || !strchr(BLANKS, *p)); p++) {
		if (quote == '\0' && (*p == '\'' || *p == '"'))
			quote = *p;
		else if (*p == quote)
			quote = '\0';
		else
			*dst++ = *p;
	}
	*dst++ = '\0';
	*text = p;
	return quote == '\0' ? dst : NULL;
}

/* TEXT as a command line, in one allocation.  NULL with F set if it fails. */
static char **
split(const char *text, int *argc, struct failure *f)
{
	static char program[] = "netflock";
	size_t size = strlen(text) + 1, most = size / 2 + 2;
	char **argv = calloc(1, most * sizeof(*argv) + size), *next;

	if (argv == NULL) {
		failure_set(f, STATUS_OS, "out of memory");
		return NULL;
	}
	argv[0] = program;
	next = (char *)(argv + most);
	for (*argc = 1; next != NULL; next = unquote(next, &text)) {
		text += strspn(text, BLANKS);
		if (*text == '\0' || *text == '#')
			return argv;
		argv[(*argc)++] = next;
	}
	free(argv);
	failure_set(f, STATUS_USAGE, "a quote is not closed");
	return NULL;
}

static int
check_words(const struct options *job, struct options_memory *m)
{
	for (enum options_id id = 0; id < OPTIONS_ROWS; id++) {
		const struct options_row *row = &options_table[id];

		if (m->values[id].turn > 0 &&
		    ((row->group & JOB_GROUPS) == 0 ||
			row->family == OPTIONS_REPETITION ||
			id == OPTION_RERUN || id == OPTION_FALLBACK))
			return options_refuse(m,
			    "%s is not possible for a single job of a crontab",
			    options_table_name(id));
	}
	if (job->name_count > 1)
		return options_refuse(m,
		    "'# netflock:' takes options and one name, but '%.60s' "
		    "follows '%.60s'",
		    job->names[1], job->names[0]);
	if (job->name_count == 1 && job->names[0][0] == '\0')
		return options_refuse(m, "the name of the job is empty");
	return 0;
}

static int
read_job(struct options *job, struct options_memory *m, const struct options *o)
{
	const struct options_memory *all = o->tables;
	struct options_value *with = &m->values[OPTION_WITH];

	for (size_t i = 0; i < o->with_count; i++)
		with->all[with->count++] = o->with[i];
	if (options_words_of_job(job, m) == -1 || check_words(job, m) == -1 ||
	    (m->turns > 0 && options_arguments_read(m) == -1))
		return -1;
	options_files_apply(m, all->values, ~0U);
	m->url = all->url;
	m->url_variable = all->url_variable;
	options_values_take(job, m);
	if (options_check(job, m) == -1 || options_check_with(job, m) == -1)
		return -1;
	options_server_adopt(job, m, o);
	job->name = job->name_count > 0 ? job->names[0] : NULL;
	return 0;
}

int
options_for_job(struct options *job, const struct options *o, const char *text,
    struct failure *f)
{
	struct options_memory *m;
	int argc;
	char **argv = split(text, &argc, f);

	*job = *o;
	job->tables = NULL;
	if (argv == NULL)
		return -1;
	job->tables = m = options_arguments_new(argc, argv, o->with_count);
	if (m == NULL) {
		free(argv);
		return failure_set(f, STATUS_OS, "out of memory");
	}
	m->own_argv = argv;
	if (read_job(job, m, o) == 0)
		return 0;
	*f = m->failure;
	return -1;
}
