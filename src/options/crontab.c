/* SPDX-License-Identifier: MIT */
/* The options that a comment gives to one job of a crontab. */
#include <string.h>

#include "options/inner.h"
#include "options/job.h"

#define BLANKS " \t"

/* Add the words of TEXT, without their quotes.  False: a quote is open. */
static bool
split(struct strings *words, const char *text)
{
	struct text word = {};
	char quote = '\0';

	while (*(text += strspn(text, BLANKS)) != '\0' && *text != '#') {
		for (; *text != '\0'; text++) {
			if (quote == '\0' && strchr(BLANKS, *text) != nullptr)
				break;
			if (quote == '\0' && (*text == '\'' || *text == '"'))
				quote = *text;
			else if (*text == quote)
				quote = '\0';
			else
				text_add(&word, text, 1);
		}
		strings_add(words, text_string(&word));
		text_empty(&word);
	}
	text_free(&word);
	return quote == '\0';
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
	struct strings words = {};

	strings_add(&words, "netflock");
	bool is_closed = split(&words, comment);
	struct options_call call = { .forms = all->call.forms,
		.form = all->form,
		.argc = (int)words.count,
		.argv = words.all,
		.closed_fds = all->call.closed_fds };
	struct options *job =
	    options_new(&call, (size_t)all->values[OPTION_WITH].count);

	job->own_argv = words;
	if (!is_closed)
		options_refuse(job, "a quote is not closed");
	else if (read_job(job, all) == 0)
		return job;
	*f = job->failure;
	options_free(job);
	return nullptr;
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
	char letter[3];

	text_format(out, "%s%s", out->len > 0 ? " " : "",
	    options_spelling(o, id, letter));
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
