/* SPDX-License-Identifier: MIT */
/* The words of the command line: which form they are, and its operands. */
#include <string.h>

#include "base/text/number.h"
#include "options/inner.h"

/* The next word if it is a subcommand, else NULL. */
static const struct options_form *
find_subcommand(const struct options *o)
{
	if (o->at >= o->call.argc || o->dashes ||
	    options_form_of_selectors(o) != NULL)
		return NULL;
	return options_form_of_word(o->call.forms, o->call.argv[o->at]);
}

/* What the default form becomes, once its options have been read. */
static const struct options_form *
refine_default(struct options *o)
{
	const struct options_form *form = options_form_of_selectors(o);

	if (form == NULL && o->at == o->call.argc - 1) {
		const char *only = o->call.argv[o->at];

		o->operands.fd = (int)number_parse(only, strlen(only), INT_MAX);
		if (o->operands.fd != -1)
			form = options_form_of_number(o->call.forms);
	}
	return form != NULL ? form : o->form;
}

/* In "help --ttl", the option is an operand.  --help and --version act. */
static void
take_option_as_topic(struct options *o)
{
	const char *word = o->call.argv[o->at];
	enum options_id id;

	if (o->at != o->call.argc - 1 || word[0] != '-' ||
	    !options_hint_explains_options(o))
		return;
	id = options_table_spelled(word);
	if (id == OPTIONS_ROWS || id == OPTION_HELP || id == OPTION_VERSION)
		return;
	o->operands.names[o->operands.name_count++] = word;
	o->at++;
}

/* Options, then perhaps a subcommand, then its options. */
static int
choose_form(struct options *o)
{
	const struct options_form *subcommand;

	if (options_arguments_read(o) == -1)
		return -1;
	subcommand = find_subcommand(o);
	if (subcommand != NULL) {
		o->form = subcommand;
		o->word = o->call.argv[o->at++];
		take_option_as_topic(o);
		if (options_arguments_read(o) == -1)
			return -1;
	}
	if (o->form == o->call.forms)
		o->form = refine_default(o);
	return 0;
}

int
options_words_names(struct options *o)
{
	struct options_operands *operands = &o->operands;
	char **argv = o->call.argv;
	bool dashes = o->dashes;

	while (o->at < o->call.argc) {
		operands->names[operands->name_count++] = argv[o->at++];
		if (dashes)
			continue;
		if (options_arguments_read(o) == -1)
			return -1;
		/* "--" that is not needed for a name: that of a command. */
		dashes = o->dashes;
		if (dashes && o->at < o->call.argc && argv[o->at][0] != '-')
			return options_usage_command(o);
	}
	return 0;
}

enum options_id
options_words_stranger(const struct options *o, const enum options_id *taken)
{
	enum options_id id = 0;

	while (id < OPTIONS_ROWS &&
	       (o->values[id].turn == 0 || options_table_has(taken, id)))
		id++;
	return id;
}

/* --help, --version: the form "help" does it, whatever else is given. */
static void
turn_to_help(struct options *o)
{
	const char *next = o->at < o->call.argc ? o->call.argv[o->at] : "";
	const char *subject = o->word;

	if (subject == NULL && strcmp(next, OPTIONS_HELP_ALL) == 0)
		subject = OPTIONS_HELP_ALL;
	o->operands.names[0] = subject;
	o->operands.name_count = subject != NULL;
	o->form = options_form_of_word(o->call.forms, "help");
}

int
options_words_read(struct options *o)
{
	enum options_id stranger;

	if (choose_form(o) == -1)
		return -1;
	if (o->form->operands != OPTIONS_COMMAND &&
	    o->form->operands != OPTIONS_FD && options_words_names(o) == -1)
		return -1;
	stranger = options_words_stranger(o, o->form->options);
	if (stranger != OPTIONS_ROWS)
		return options_usage_foreign(o, stranger);
	if (options_given(o, OPTION_HELP) || options_given(o, OPTION_VERSION) ||
	    options_given(o, OPTION_DUMP)) {
		turn_to_help(o);
		return 1;
	}
	/* Only now does a bad value count: see options_value_add(). */
	return o->failure.status != 0 ? -1 : 0;
}
