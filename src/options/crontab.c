/* SPDX-License-Identifier: MIT */
/* The options that a comment gives to one job of a crontab. */
#include <stdlib.h>
#include <string.h>

#include "options/inner.h"
#include "options/job.h"

#define BLANKS " \t"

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
read_words(struct options *job)
{
	const struct options_operands *operands = &job->operands;
	enum options_id stranger;

	if (options_arguments_read(job) == -1 || options_words_names(job) == -1)
		return -1;
	stranger = options_words_stranger(job, OPTIONS_LIST(OPTIONS_OF_JOB));
	if (stranger != OPTIONS_ROWS)
		return options_refuse(job,
		    "%s is not possible for a single job of a crontab",
		    options_table_name(stranger));
	if (operands->name_count > 1)
		return options_refuse(job,
		    "'# netflock:' takes options and one name, but '%.60s' "
		    "follows '%.60s'",
		    operands->names[1], operands->names[0]);
	if (operands->name_count == 1 && operands->names[0][0] == '\0')
		return options_refuse(job, "the name of the job is empty");
	/* Only now does a bad value count: see options_value_add(). */
	return job->failure.status != 0 ? -1 : 0;
}

static int
read_job(struct options *job, const struct options *all)
{
	const struct options_value *common = &all->values[OPTION_WITH];
	struct options_value *with = &job->values[OPTION_WITH];

	job->backend = all->backend;
	job->operands.name = all->operands.name;
	for (; with->count < common->count; with->count++)
		with->all[with->count] = common->all[with->count];
	if (read_words(job) == -1)
		return -1;
	options_files_apply(job, all->values, NULL);
	options_values_settle(job);
	if (options_check_comment(job) == -1)
		return -1;
	options_server_adopt(job, all);
	return 0;
}

struct options *
options_of_comment(
    const struct options *all, const char *comment, struct failure *f)
{
	struct options_call call = { .forms = all->call.forms,
		.form = all->form,
		.closed_fds = all->call.closed_fds };
	struct options *job;

	call.argv = split(comment, &call.argc, f);
	if (call.argv == NULL)
		return NULL;
	job = options_new(&call, (size_t)all->values[OPTION_WITH].count);
	if (job == NULL) {
		free(call.argv);
		failure_set(f, STATUS_OS, "out of memory");
		return NULL;
	}
	job->own_argv = call.argv;
	if (read_job(job, all) == -1) {
		*f = job->failure;
		options_free(job);
		return NULL;
	}
	return job;
}

void
options_comment_key(struct text *key, const struct options *job)
{
	const char *name =
	    job->operands.name_count > 0 ? job->operands.names[0] : NULL;

	for (int i = 1; i < job->call.argc; i++)
		if (job->call.argv[i] != name)
			text_format(key, "%s\n", job->call.argv[i]);
}

static void
put_option(struct text *out, const struct options *o, enum options_id id,
    const char *value)
{
	const char letter[] = { '-', options_letter(o, id), '\0' };

	text_format(out, "%s%s", out->len > 0 ? " " : "",
	    letter[1] != '\0' ? letter : options_table_name(id));
	if (options_table[id].value != NULL)
		text_format(out,
		    strpbrk(value, BLANKS) != NULL ? " '%s'" : " %s", value);
}

void
options_comment_describe(struct text *out, const struct options *job)
{
	const enum options_id *id = OPTIONS_LIST(OPTIONS_OF_JOB);
	const struct options_value *with = &job->values[OPTION_WITH];

	for (; *id != OPTIONS_ROWS; id++)
		if (*id != OPTION_WITH && options_given_here(job, *id))
			put_option(out, job, *id, options_text(job, *id));
	for (int i = 0; i < with->count; i++)
		put_option(out, job, OPTION_WITH, with->all[i]);
}
