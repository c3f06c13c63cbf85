/* SPDX-License-Identifier: MIT */
#include "cmd/cmd.h"

#include <stdio.h>
#include <string.h>

#include "base/message.h"
#include "base/status.h"
#include "base/text.h"
#include "base/version.h"
#include "cmd/print.h"
#include "options/form.h"
#include "options/hint.h"
#include "options/options.h"
#include "options/show.h"

/* A subcommand has a status if it takes this option. */
static const struct {
	int number;
	enum options_id option;
	const char *meaning;
} statuses[] = {
	{ STATUS_USAGE, OPTION_HELP, "the command line is wrong" },
	{ STATUS_UNAVAILABLE, OPTION_URL,
	    "the server cannot be reached, or cannot be used now" },
	{ STATUS_INTERNAL, OPTION_URL,
	    "an internal error, or a process of netflock was killed" },
	{ STATUS_OS, OPTION_HELP,
	    "out of system resources (processes, memory, files)" },
	{ STATUS_BUSY, OPTION_CONFLICT,
	    "busy: the lock was not acquired (-E changes it; flock has 1)" },
	{ STATUS_BUSY, OPTION_NOW,
	    "a lock was still held when --wait expired" },
	{ STATUS_LOST, OPTION_CONFLICT,
	    "the lock was lost, or may have been lost" },
	{ STATUS_REFUSED, OPTION_URL,
	    "the password, a permission or a certificate was refused" },
	{ STATUS_CONFIG, OPTION_URL,
	    "the URL or a configuration file is wrong, or a key is not a lock" },
	{ STATUS_TIMEOUT, OPTION_MAX_RUNTIME,
	    "COMMAND was stopped by --max-runtime" },
	{ STATUS_NOEXEC, OPTION_MAX_RUNTIME, "COMMAND cannot be executed" },
	{ STATUS_NOTFOUND, OPTION_MAX_RUNTIME, "COMMAND was not found" },
};

static const char connection[] =
    "\nDUR is a duration: 500ms, 30s, 5m, 1h30m, 2d, 1w, or a number of "
    "seconds.\n"
    "The server is the first of: --url, $NETFLOCK_URL, $REDIS_URL, url in\n"
    "netflock.conf, redis://127.0.0.1:6379.\n";

/* Each line of TEXT: the first one behind LEAD, the others behind NEXT. */
static void
print_lines(const char *text, const char *lead, const char *next)
{
	size_t len;

	for (; *text != '\0'; text += len + (text[len] == '\n'), lead = next) {
		len = strcspn(text, "\n");
		printf("%s%.*s\n", lead, (int)len, text);
	}
}

/* The statuses of form C, and those that come with OPTIONS. */
static void
print_statuses(const struct options_form *c, const enum options_id *options)
{
	bool examines = options_table_has(options, OPTION_SHOW_CONFIG);

	if (c->help.success == NULL)
		puts("\nExit status: that of COMMAND, or");
	else
		printf("\nExit status:\n%5d  %s\n", STATUS_OK, c->help.success);
	if (c->help.no != NULL)
		printf("%5d  %s\n", CMD_NO, c->help.no);
	for (size_t i = 0; i < sizeof(statuses) / sizeof(statuses[0]); i++) {
		int n = statuses[i].number;

		/* For doctor these two are findings, and its status is 1. */
		if (examines && (n == STATUS_UNAVAILABLE || n == STATUS_REFUSED))
			continue;
		if (options_table_has(options, statuses[i].option))
			printf("%5d  %s\n", n, statuses[i].meaning);
	}
}

static void
print_main_options(const struct options_form *c, const struct options_form *run)
{
	puts("\nThe main options ('netflock --help all' shows all options):");
	options_show_list(c->help.main_options, run);
}

/* "netflock --help": RUN, the first of the forms, and a list of the rest. */
static void
print_overview(const struct options_form *run)
{
	print_main_options(run, run);
	puts("\nSubcommands ('netflock help SUBCOMMAND' explains one):");
	for (const struct options_form *c = options_form_next(run); c != NULL;
	     c = options_form_next(c))
		printf("  %-10s %s\n", c->name, c->help.brief);
}

/* "netflock --help all" */
static void
print_all(const struct options_form *run)
{
	options_show_help(run);
	puts("\nThe subcommands take some of these options, and their own:");
	for (const struct options_form *c = options_form_next(run); c != NULL;
	     c = options_form_next(c)) {
		printf("\nnetflock %s\n  %s\n", c->help.synopsis,
		    c->help.brief);
		options_show_beyond(c, run);
	}
}

static int
refuse(const struct options_form *forms, const char *word)
{
	const char *near = options_hint_command(forms, word);

	if (near != NULL)
		message_always(NULL,
		    "unknown subcommand '%s' (did you mean '%s'?)", word,
		    near);
	else
		message_always(NULL, "unknown subcommand '%s'", word);
	return STATUS_USAGE;
}

static int
print_help(const struct options_form *forms, const char *word)
{
	bool all = word != NULL && strcmp(word, OPTIONS_HELP_ALL) == 0;
	const struct options_form *c =
	    word == NULL || all ? forms : options_form_of_topic(forms, word);
	bool is_subcommand;

	if (c == NULL)
		return refuse(forms, word);
	is_subcommand = c->chosen_by == OPTIONS_BY_WORD;
	print_lines(c->help.synopsis, "Usage: netflock ", "   or: netflock ");
	printf("\n%s\n", c->help.brief);
	if (c->help.more != NULL)
		puts(c->help.more);
	if (word == NULL)
		print_overview(c);
	else if (all)
		print_all(c);
	else if (is_subcommand)
		options_show_help(c);
	else
		print_main_options(c, forms);
	if (options_table_has(c->options, OPTION_URL))
		fputs(connection, stdout);
	print_statuses(c, is_subcommand ? c->options : c->help.main_options);
	puts("\nExample:");
	print_lines(c->help.example, "  ", "  ");
	printf("\nThe manual: man %s\n", c->help.manual);
	return STATUS_OK;
}

int
cmd_help(const struct options *o)
{
	const struct options_operands *operands = options_operands(o);
	const struct options_form *forms = options_call(o)->forms;
	bool help = options_flag(o, OPTION_HELP);
	struct text printed = { 0 };
	int status = STATUS_OK;

	cmd_ignore_write_signals();
	if (!help && options_flag(o, OPTION_VERSION))
		fputs(version_text, stdout);
	else if (!help && options_flag(o, OPTION_DUMP))
		options_show_table(forms);
	else
		status = print_help(forms,
		    operands->name_count > 0 ? operands->names[0] : NULL);
	(void)print_out(&printed, &status);
	return status;
}
