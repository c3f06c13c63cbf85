/* SPDX-License-Identifier: MIT */
#include "cmd/cmd.h"

#include <stdio.h>
#include <string.h>

#include "base/message.h"
#include "base/status.h"
#include "base/text.h"
#include "base/version.h"
#include "cmd/print.h"

/* A subcommand has a status if it takes one of these GROUPS of options. */
static const struct {
	int number;
	unsigned groups;
	const char *meaning;
} statuses[] = {
	{ STATUS_USAGE, OPTIONS_MESSAGES, "the command line is wrong" },
	{ STATUS_UNAVAILABLE, OPTIONS_CONNECTION,
	    "the server cannot be reached, or cannot be used now" },
	{ STATUS_INTERNAL, OPTIONS_CONNECTION,
	    "an internal error, or a process of netflock was killed" },
	{ STATUS_OS, OPTIONS_MESSAGES,
	    "out of system resources (processes, memory, files)" },
	{ STATUS_BUSY, OPTIONS_GETTING,
	    "busy: the lock was not acquired (-E changes it; flock has 1)" },
	{ STATUS_BUSY, OPTIONS_TAKING,
	    "a lock was still held when --wait expired" },
	{ STATUS_LOST, OPTIONS_GETTING,
	    "the lock was lost, or may have been lost" },
	{ STATUS_REFUSED, OPTIONS_CONNECTION,
	    "the password, a permission or a certificate was refused" },
	{ STATUS_CONFIG, OPTIONS_CONNECTION,
	    "the URL or a configuration file is wrong, or a key is not a lock" },
	{ STATUS_TIMEOUT, OPTIONS_RUNNING,
	    "COMMAND was stopped by --max-runtime" },
	{ STATUS_NOEXEC, OPTIONS_RUNNING, "COMMAND cannot be executed" },
	{ STATUS_NOTFOUND, OPTIONS_RUNNING, "COMMAND was not found" },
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

static void
print_statuses(const struct options_command *c)
{
	bool examines = (c->groups & OPTIONS_EXAMINING) != 0;

	if (c->success == NULL)
		puts("\nExit status: that of COMMAND, or");
	else
		printf("\nExit status:\n%5d  %s\n", STATUS_OK, c->success);
	if (c->no != NULL)
		printf("%5d  %s\n", CMD_NO, c->no);
	for (size_t i = 0; i < sizeof(statuses) / sizeof(statuses[0]); i++) {
		int n = statuses[i].number;

		/* For doctor these two are findings, and its status is 1. */
		if (examines && (n == STATUS_UNAVAILABLE || n == STATUS_REFUSED))
			continue;
		if ((statuses[i].groups & c->groups) != 0)
			printf("%5d  %s\n", n, statuses[i].meaning);
	}
}

/* "netflock --help": RUN, the first of the commands, and a list of the rest. */
static void
print_overview(const struct options_command *run)
{
	puts("\nThe main options ('netflock --help all' shows all options):");
	options_show_main(run);
	puts("\nSubcommands ('netflock help SUBCOMMAND' explains one):");
	for (const struct options_command *c = run + 1; c->word != NULL; c++)
		printf("  %-10s %s\n", c->word, c->brief);
}

/* "netflock --help all" */
static void
print_all(const struct options_command *run)
{
	options_show_help(run);
	puts("\nThe subcommands take some of these options, and their own:");
	for (const struct options_command *c = run + 1; c->word != NULL; c++) {
		printf("\nnetflock %s\n  %s\n", c->synopsis, c->brief);
		options_show_groups(c, c->groups & ~run->groups);
	}
}

static int
refuse(const struct options_command *commands, const char *word)
{
	const char *near = options_hint_command(commands, word);

	if (near != NULL)
		message_always(NULL,
		    "unknown subcommand '%s' (did you mean '%s'?)", word,
		    near);
	else
		message_always(NULL, "unknown subcommand '%s'", word);
	return STATUS_USAGE;
}

static int
print_help(const struct options *o)
{
	const char *word = o->name_count > 0 ? o->names[0] : o->subject;
	bool all = word != NULL && strcmp(word, OPTIONS_HELP_ALL) == 0;
	const struct options_command *c = o->commands;

	if (word != NULL && !all && (c = options_find_command(c, word)) == NULL)
		return refuse(o->commands, word);
	print_lines(c->synopsis, "Usage: netflock ", "   or: netflock ");
	printf("\n%s\n", c->brief);
	if (c->more != NULL)
		puts(c->more);
	if (word == NULL)
		print_overview(c);
	else if (all)
		print_all(c);
	else
		options_show_help(c);
	if ((c->groups & OPTIONS_CONNECTION) != 0)
		fputs(connection, stdout);
	print_statuses(c);
	puts("\nExample:");
	print_lines(c->example, "  ", "  ");
	printf("\nThe manual: man %s\n", c->manual);
	return STATUS_OK;
}

int
cmd_help(const struct options *o)
{
	struct text printed = { 0 };
	int status = STATUS_OK;

	cmd_ignore_write_signals();
	if (o->show == OPTIONS_SHOW_HELP)
		status = print_help(o);
	else if (o->show == OPTIONS_SHOW_VERSION)
		fputs(version_text, stdout);
	else
		options_show_table(o->commands);
	(void)print_out(&printed, &status);
	return status;
}
