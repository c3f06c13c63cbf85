/* SPDX-License-Identifier: MIT */
/* The messages for words that do not belong on a command line. */
#include <stdio.h>

#include "options/hint.h"
#include "options/inner.h"

#define WORD_SIZE 32

int
options_usage_unknown(struct options *o, const char *option, int len)
{
	/* "netflock help --expire" asks about any option. */
	bool is_topic = options_hint_explains_options(o);
	const enum options_id *among =
	    o->word != NULL ? o->form->options : NULL;
	char name[WORD_SIZE], near[WORD_SIZE];
	bool is_long = option[1] == '-', is_clear;

	snprintf(name, sizeof(name), "%.*s", len - 1 - is_long,
	    option + 1 + is_long);
	if (is_long && o->word == NULL &&
	    options_form_of_word(o->call.forms, name) != NULL)
		return options_refuse(o,
		    "unknown option '--%s' (did you mean 'netflock %s'?)", name,
		    name);
	/* A letter before a subcommand could be anything. */
	is_clear = is_long || o->word != NULL ||
		   (options_hint_on_terminal() &&
		       options_hint_foreign(name, among) != OPTIONS_ROWS);
	if (is_topic ? options_hint_topic(name, near, sizeof(near)) != NULL
		     : is_clear && options_hint_option(name, among, true, near,
				       sizeof(near)) != NULL)
		return options_refuse(o,
		    "unknown option '%.*s' (did you mean '--%s'?)", len, option,
		    near);
	/* Perhaps it is that of a command, and the subcommand a lock. */
	if (o->operands.name_count > 0 && o->form->chosen_by == OPTIONS_BY_WORD)
		return options_refuse(o,
		    "unknown option '%.*s'; to run a command under the lock "
		    "'%s': netflock run %s COMMAND",
		    len, option, o->form->name, o->form->name);
	return options_refuse(o, "unknown option '%.*s'", len, option);
}

int
options_usage_command(struct options *o)
{
	const char *name = o->form->name;

	if (o->form->no_command != NULL)
		return options_refuse(o, "%s", o->form->no_command);
	if (o->form->chosen_by == OPTIONS_BY_OPTION)
		return options_refuse(o,
		    "%s takes names of jobs, and no command",
		    options_form_selector(o));
	return options_refuse(o,
	    "'%s' runs no command; to run one under the lock '%s': netflock "
	    "run %s -- COMMAND",
	    name, name, name);
}

int
options_usage_refused(struct options *o, enum options_id id)
{
	char letter[3];

	if (id == OPTION_SHELL && o->form->operands != OPTIONS_COMMAND)
		return options_usage_command(o);
	return options_refuse(o, "option '%s' %s",
	    options_spelling(o, id, letter), options_table[id].refusal);
}

int
options_usage_foreign(struct options *o, enum options_id id)
{
	char letter[3], near[WORD_SIZE];
	const char *name = options_spelling(o, id, letter);
	const char *form = o->form->name;
	bool is_long = name[1] == '-';

	if (o->form->chosen_by == OPTIONS_BY_NUMBER)
		return options_refuse(
		    o, "option '%s' is not possible with a descriptor", name);
	if (o->form->chosen_by == OPTIONS_BY_OPTION)
		return options_refuse(o, "option '%s' is not possible with %s",
		    name, options_form_selector(o));
	/* A mere letter must not lead to an option that does harm. */
	if (options_hint_option(name + 1 + is_long, o->form->options, is_long,
		near, sizeof(near)))
		return options_refuse(o,
		    "'%s' takes no option '%s' (did you mean '--%s'?)", form,
		    name, near);
	return options_refuse(o,
	    "'%s' takes no option '%s', see netflock help %s", form, name,
	    form);
}
