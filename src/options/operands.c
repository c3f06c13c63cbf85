/* SPDX-License-Identifier: MIT */
/* The operands of each shape (form.h), and whether they will do. */
#include <stdio.h>
#include <string.h>

#include "base/text/quote.h"
#include "lock/backend.h"
#include "options/hint.h"
#include "options/inner.h"

int
options_operands_check_name(struct options *o, const char *name)
{
	size_t len = strlen(name);
	const char *why = NULL;

	if (len == 0)
		return options_refuse(
		    o, "the NAME of the lock is empty: there is no default");
	if (len > LIMIT_NAME)
		return options_refuse(o,
		    "the NAME of the lock is too long: %zu bytes, at most %d",
		    len, LIMIT_NAME);
	if (o->backend->unfit != NULL)
		why = o->backend->unfit(name);
	if (why != NULL)
		return options_refuse(o,
		    "'%.60s' cannot be a lock of --protocol %s: %s", name,
		    o->backend->name, why);
	return 0;
}

/* NAME TOKEN. */
static int
read_holder(struct options *o)
{
	struct options_operands *operands = &o->operands;
	const char *word = o->form->name;
	size_t count = operands->name_count;

	if (count == 1 && o->dashes)
		return options_usage_command(o);
	if (count < 2)
		return options_refuse(o,
		    "'%s' needs a NAME and a TOKEN, which acquire prints",
		    word);
	if (count == 2 && operands->names[1][0] == '\0')
		return options_refuse(
		    o, "the TOKEN is empty: 'acquire' did not get the lock");
	if (count > 2 || !options_check_token(o, operands->names[1]))
		return options_refuse(o,
		    "'%s' takes a NAME and a TOKEN, not '%.60s'; to run a "
		    "command under the lock '%s': netflock run %s COMMAND",
		    word, operands->names[count > 2 ? 2 : 1], word, word);
	operands->name = operands->names[0];
	operands->token = operands->names[1];
	operands->name_count = 1;
	return options_operands_check_name(o, operands->name);
}

static int
refuse_pattern(struct options *o, const char *name)
{
	char pattern[QUOTE_SIZE + 1], word[QUOTE_SIZE];

	snprintf(pattern, sizeof(pattern), "%s%s", name,
	    strpbrk(name, "*?[") != NULL ? "" : "*");
	return options_refuse(o,
	    "'%s' takes a pattern only with --match: netflock %s --match %s; "
	    "for one lock: netflock reset NAME",
	    o->form->name, o->form->name, quote_word(word, pattern, "PATTERN"));
}

static int
check_names(struct options *o)
{
	const struct options_operands *operands = &o->operands;
	const struct options_form *form = o->form;

	if (operands->name_count < form->least)
		return options_refuse(o, "'%s' needs a NAME",
		    form->chosen_by == OPTIONS_BY_OPTION
			? options_form_selector(o)
			: form->name);
	if (operands->name_count > form->most && form->no_command != NULL)
		return options_usage_command(o);
	if (operands->name_count > 0 && form->most == 0 &&
	    options_table_has(form->options, OPTION_MATCH))
		return refuse_pattern(o, operands->names[0]);
	if (operands->name_count > form->most)
		return options_refuse(o,
		    "'%s' does not take '%.60s'; to run a command under the "
		    "lock '%s': netflock run %s COMMAND",
		    form->name, operands->names[form->most], form->name,
		    form->name);
	for (size_t i = 0; i < operands->name_count; i++)
		if (options_operands_check_name(o, operands->names[i]) == -1)
			return -1;
	return 0;
}

static int
read_descriptor(struct options *o)
{
	if (!options_descriptor_is_open(o))
		return options_refuse(o,
		    "descriptor %d is not open: redirect it to the lock file, "
		    "or give a COMMAND",
		    o->operands.fd);
	if (options_descriptor_name(o, STATUS_USAGE) == -1)
		return -1;
	if (options_flag(o, OPTION_UNLOCK))
		return 0;
	return options_operands_check_name(o, o->operands.name);
}

bool
options_operands_is_shell(const char *word)
{
	return strcmp(word, "-c") == 0 || strcmp(word, "--command") == 0;
}

int
options_operands_shell(struct options *o, const char *shell)
{
	static char option[] = "-c";
	int left = o->call.argc - o->at;

	if (left < 2)
		return options_refuse(
		    o, "option '%s' requires a value", o->call.argv[o->at]);
	if (left > 2)
		return options_refuse(o,
		    "option '%s' takes exactly one argument, but '%.60s' "
		    "follows: quote the whole shell command",
		    o->call.argv[o->at], o->call.argv[o->at + 2]);
	o->shell_argv[0] =
	    (char *)(uintptr_t)(shell != NULL ? shell : "/bin/sh");
	o->shell_argv[1] = option;
	o->shell_argv[2] = o->call.argv[o->at + 1];
	o->operands.argv = o->shell_argv;
	o->operands.separated = true;
	return 0;
}

/* How much of an option is quoted: its value may be a secret. */
static int
shown(const char *option)
{
	size_t len = option[1] == '-' ? strcspn(option, "=") : 2;

	return (int)(len < 60 ? len : 60);
}

/* WORD stands where COMMAND is expected, and cannot be one. */
static int
refuse_command(struct options *o, const char *word)
{
	struct options_typed run = options_typed(o);
	char hint[OPTIONS_HINT_SIZE];

	options_hint(&run, STATUS_USAGE, hint);
	if (word != NULL)
		return options_refuse(o,
		    "option '%.*s' comes after NAME, where COMMAND is "
		    "expected: options go before NAME%s",
		    shown(word), word, hint);
	return options_refuse(o, "no COMMAND to run under the lock '%.60s'%s",
	    o->operands.name,
	    hint[0] != '\0' ? hint : ": netflock NAME COMMAND");
}

/* NAME [--] COMMAND [ARG]... or NAME -c STRING. */
static int
read_run(struct options *o)
{
	char **next;

	if (options_flag(o, OPTION_UNLOCK))
		return options_refuse(o,
		    "option '--unlock' needs a descriptor: netflock --unlock "
		    "FD; to take a lock away from others: netflock reset NAME");
	if (options_given(o, OPTION_NAME))
		return options_refuse(o,
		    "option '--name' needs a descriptor: netflock --name NAME "
		    "FD; with a command: netflock NAME COMMAND");
	if (o->at >= o->call.argc)
		return options_refuse(
		    o, "the NAME of the lock is missing, see netflock --help");
	o->operands.name = o->call.argv[o->at++];
	if (options_operands_check_name(o, o->operands.name) == -1)
		return -1;
	next = o->call.argv + o->at;
	if (*next == NULL)
		return refuse_command(o, NULL);
	/* As flock has it. */
	if (options_operands_is_shell(*next))
		return options_operands_shell(o, NULL);
	o->operands.argv = next;
	if (strcmp(*next, "--") == 0) {
		o->operands.argv++;
		o->operands.separated = true;
	} else if (strncmp(*next, "-c", 2) == 0) {
		return options_refuse(o,
		    "option '-c' and its value are two words: netflock NAME -c "
		    "'SHELL COMMAND'");
	} else if ((*next)[0] == '-' && (*next)[1] != '\0') {
		/* No command begins so: perhaps it goes before NAME. */
		return refuse_command(o, *next);
	}
	return *o->operands.argv != NULL ? 0 : refuse_command(o, NULL);
}

int
options_operands_read(struct options *o)
{
	switch (o->form->operands) {
	case OPTIONS_COMMAND:
		return read_run(o);
	case OPTIONS_FD:
		return read_descriptor(o);
	case OPTIONS_HOLDER:
		return read_holder(o);
	case OPTIONS_NAME:
		o->operands.name = o->operands.names[0];
		return check_names(o);
	default:
		return check_names(o);
	}
}
