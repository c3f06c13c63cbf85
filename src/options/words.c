/* SPDX-License-Identifier: MIT */
/* The words of the command line: options, the subcommand, operands. */
#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "base/number.h"
#include "lock/backend.h"
#include "options/inner.h"

#define WORD_SIZE 32

const struct options_command *
options_find_command(const struct options_command *commands, const char *word)
{
	const struct options_command *c;

	for (c = commands; c->word != NULL; c++) {
		if (strcmp(c->word, word) == 0)
			return c;
	}
	return NULL;
}

/* The option that has chosen another form of run, or NULL. */
static const char *
form_option(const struct options_memory *m)
{
	static const enum options_id ids[] = { OPTION_PAUSE, OPTION_RESUME,
		OPTION_CRONTAB };

	for (size_t i = 0; i < sizeof(ids) / sizeof(*ids); i++)
		if (m->values[ids[i]].turn > 0)
			return options_table_name(ids[i]);
	return NULL;
}

static bool
is_crontab_form(const struct options *o)
{
	return o->command == o->commands->with_crontab;
}

static bool
is_option_form(const struct options *o)
{
	return o->command == o->commands->with_pause || is_crontab_form(o);
}

/* There is no OPTION, "-f" or "--frob", of LEN bytes. */
static int
unknown(const struct options *o, struct options_memory *m, const char *option,
    int len)
{
	unsigned groups = m->word != NULL ? o->command->groups : ~0U;
	char name[WORD_SIZE], near[WORD_SIZE];
	bool word = option[1] == '-';

	snprintf(name, sizeof(name), "%.*s", len - 1 - word, option + 1 + word);
	if (word && m->word == NULL && options_find_command(o->commands, name))
		return options_refuse(m,
		    "unknown option '--%s' (did you mean 'netflock %s'?)", name,
		    name);
	/* A letter before a subcommand could be anything. */
	if ((word || m->word != NULL) &&
	    options_hint_option(name, groups, near, sizeof(near)))
		return options_refuse(m,
		    "unknown option '%.*s' (did you mean '--%s'?)", len, option,
		    near);
	/* Perhaps it is that of a command, and the subcommand a lock. */
	if (o->name_count > 0 && !is_option_form(o))
		return options_refuse(m,
		    "unknown option '%.*s'; to run a command under the lock "
		    "'%s': netflock run %s COMMAND",
		    len, option, m->word, m->word);
	return options_refuse(m, "unknown option '%.*s'", len, option);
}

/* "acquire NAME -- COMMAND", "acquire NAME -c 'SHELL COMMAND'" */
static int
refuse_running(const struct options *o, struct options_memory *m)
{
	if (is_crontab_form(o))
		return options_refuse(m,
		    "expected one NAME and no command: a crontab's commands "
		    "come from its lines");
	if (is_option_form(o))
		return options_refuse(m, "%s takes names of jobs, and no command",
		    form_option(m));
	return options_refuse(m,
	    "'%s' runs no command; to run one under the lock '%s': netflock "
	    "run %s -- COMMAND",
	    o->command->word, o->command->word, o->command->word);
}

/* The option as it was written last. */
static const char *
name_option(const struct options_memory *m, enum options_id id)
{
	static char name[] = "-c";

	name[1] = m->values[id].letter;
	return name[1] != '\0' ? name : options_table_name(id);
}

/* An option that there is, written as LETTER, or (0) as a word. */
static int
found(const struct options *o, struct options_memory *m, enum options_id id,
    char letter)
{
	const char *refusal = options_table[id].refusal;

	m->values[id].letter = letter;
	m->values[id].turn = ++m->turns;
	if (refusal == NULL)
		return 0;
	/* "-c" stands nowhere but behind a NAME of run. */
	if (id == OPTION_SHELL && o->command->operands != OPTIONS_COMMAND)
		return refuse_running(o, m);
	return options_refuse(m, "option '%s' %s", name_option(m, id), refusal);
}

/* What is refused comes without its value, so that we get to say why. */
static bool
takes_value(enum options_id id)
{
	return options_table[id].value != NULL &&
	       options_table[id].refusal == NULL;
}

/* The value behind an option: in the same word (VALUE), or in the next one. */
static bool
has_value(struct options_memory *m, const char *value)
{
	if (value == NULL && m->at < m->argc)
		value = m->argv[m->at++];
	return value != NULL && *value != '\0';
}

/* "--wait=5".  No abbreviations: a later option would change what they mean. */
static int
read_word(const struct options *o, struct options_memory *m, const char *word)
{
	int len = (int)strcspn(word, "=");
	enum options_id id = options_table_word(word + 2, (size_t)len - 2);

	if (id == OPTIONS_ROWS)
		return unknown(o, m, word, len);
	if (!takes_value(id) && word[len] == '=')
		return options_refuse(
		    m, "option '%.*s' takes no value", len, word);
	if (takes_value(id) &&
	    !has_value(m, word[len] == '=' ? word + len + 1 : NULL))
		return options_refuse(
		    m, "option '%.*s' requires a value", len, word);
	return found(o, m, id, '\0');
}

/* "-nw5": the first letter that takes a value has the rest of the word. */
static int
read_letters(
    const struct options *o, struct options_memory *m, const char *word)
{
	for (const char *p = word + 1; *p != '\0'; p++) {
		enum options_id id = options_table_letter(*p);
		char option[] = { '-', *p, '\0' };

		if (id == OPTIONS_ROWS)
			return isgraph((unsigned char)*p)
				   ? unknown(o, m, option, 2)
				   : unknown(o, m, word, (int)strlen(word));
		if (takes_value(id) &&
		    !has_value(m, p[1] != '\0' ? p + 1 : NULL))
			return options_refuse(
			    m, "option '-%c' requires a value", *p);
		if (found(o, m, id, *p) == -1)
			return -1;
		if (takes_value(id))
			break;
	}
	return 0;
}

/* The options up to the next operand, which is the next word then. */
static int
read_options(const struct options *o, struct options_memory *m)
{
	m->dashes = false;
	while (m->at < m->argc) {
		int begin = m->at;
		const char *word = m->argv[begin];

		if (word[0] != '-' || word[1] == '\0')
			break;
		m->at++;
		m->dashes = strcmp(word, "--") == 0;
		if (m->dashes)
			break;
		if ((word[1] == '-' ? read_word(o, m, word)
				    : read_letters(o, m, word)) == -1)
			return -1;
		while (begin < m->at)
			m->options[m->option_count++] = m->argv[begin++];
	}
	return 0;
}

/* Options, then perhaps a subcommand, then its options. */
static int
read_command(struct options *o, struct options_memory *m)
{
	const struct options_command *c = NULL;

	o->command = o->commands;
	if (read_options(o, m) == -1)
		return -1;
	if (m->at < m->argc && !m->dashes && form_option(m) == NULL)
		c = options_find_command(o->commands, m->argv[m->at]);
	if (c == NULL)
		return 0;
	o->command = c;
	m->word = c->word;
	m->at++;
	return read_options(o, m);
}

/* Operands of a subcommand that takes words, with options between them. */
static int
read_names(struct options *o, struct options_memory *m)
{
	bool dashes = m->dashes;

	o->names = m->names;
	while (m->at < m->argc) {
		o->names[o->name_count++] = m->argv[m->at++];
		if (dashes)
			continue;
		if (read_options(o, m) == -1)
			return -1;
		/* "--" that is not needed for a name: that of a command. */
		dashes = m->dashes;
		if (dashes && m->at < m->argc && m->argv[m->at][0] != '-')
			return refuse_running(o, m);
	}
	return 0;
}

/* An option of other commands; perhaps one of this command was meant. */
static int
refuse_option(
    const struct options *o, struct options_memory *m, enum options_id id)
{
	char near[WORD_SIZE];
	const char *name = name_option(m, id), *word = name + 1;
	unsigned among = o->command->groups;

	if (o->command->operands == OPTIONS_FD)
		return options_refuse(
		    m, "option '%s' is not possible with a descriptor", name);
	if (is_option_form(o))
		return options_refuse(m, "option '%s' is not possible with %s",
		    name, form_option(m));
	/* A letter leads to nothing that does harm. */
	if (*word != '-')
		among &= ~(unsigned)OPTIONS_TAKING;
	word += *word == '-';
	if (options_hint_option(word, among, near, sizeof(near)))
		return options_refuse(m,
		    "'%s' takes no option '%s' (did you mean '--%s'?)",
		    o->command->word, name, near);
	return options_refuse(m,
	    "'%s' takes no option '%s', see netflock help %s", o->command->word,
	    name, o->command->word);
}

/* Whether each option exists in the command that was chosen. */
static int
check_groups(const struct options *o, struct options_memory *m)
{
	for (enum options_id id = 0; id < OPTIONS_ROWS; id++) {
		if (m->values[id].turn > 0 &&
		    (options_table[id].group & o->command->groups) == 0)
			return refuse_option(o, m, id);
	}
	return 0;
}

static int
check_name(const struct options *o, struct options_memory *m, const char *name)
{
	size_t len = strlen(name);
	const char *why = NULL;

	if (len == 0)
		return options_refuse(
		    m, "the NAME of the lock is empty: there is no default");
	if (len > LIMIT_NAME)
		return options_refuse(m,
		    "the NAME of the lock is too long: %zu bytes, at most %d",
		    len, LIMIT_NAME);
	if (o->backend->unfit != NULL)
		why = o->backend->unfit(name);
	if (why != NULL)
		return options_refuse(m,
		    "'%.60s' cannot be a lock of --protocol %s: %s", name,
		    o->backend->name, why);
	return 0;
}

/* NAME TOKEN. */
static int
check_holder(const struct options *o, struct options_memory *m)
{
	const char *word = o->command->word;

	if (o->name_count == 1 && m->dashes)
		return refuse_running(o, m);
	if (o->name_count < 2)
		return options_refuse(m,
		    "'%s' needs a NAME and a TOKEN, which acquire prints",
		    word);
	if (o->name_count == 2 && o->names[1][0] == '\0')
		return options_refuse(
		    m, "the TOKEN is empty: 'acquire' did not get the lock");
	if (o->name_count > 2 ||
	    !options_check_token(o, o->names[1]))
		return options_refuse(m,
		    "'%s' takes a NAME and a TOKEN, not '%.60s'; to run a "
		    "command under the lock '%s': netflock run %s COMMAND",
		    word, o->names[o->name_count > 2 ? 2 : 1], word, word);
	return check_name(o, m, o->names[0]);
}

static int
check_names(const struct options *o, struct options_memory *m)
{
	const struct options_command *c = o->command;

	if (c->operands == OPTIONS_HOLDER)
		return check_holder(o, m);
	if (o->name_count < c->least)
		return options_refuse(m, "'%s' needs a NAME",
		    is_option_form(o) ? form_option(m) : c->word);
	if (o->name_count > c->most && is_crontab_form(o))
		return refuse_running(o, m);
	if (o->name_count > c->most)
		return options_refuse(m,
		    "'%s' does not take '%.60s'; to run a command under the "
		    "lock '%s': netflock run %s COMMAND",
		    c->word, o->names[c->most], c->word, c->word);
	for (size_t i = 0; i < o->name_count; i++) {
		if (check_name(o, m, o->names[i]) == -1)
			return -1;
	}
	return 0;
}

bool
options_words_is_shell(const char *word)
{
	return strcmp(word, "-c") == 0 || strcmp(word, "--command") == 0;
}

int
options_words_shell(
    struct options *o, struct options_memory *m, const char *shell)
{
	static char option[] = "-c";
	int left = m->argc - m->at;

	if (left < 2)
		return options_refuse(
		    m, "option '%s' requires a value", m->argv[m->at]);
	if (left > 2)
		return options_refuse(m,
		    "option '%s' takes exactly one argument, but '%.60s' "
		    "follows: quote the whole shell command",
		    m->argv[m->at], m->argv[m->at + 2]);
	m->shell_argv[0] = (char *)(uintptr_t)(shell != NULL ? shell : "/bin/sh");
	m->shell_argv[1] = option;
	m->shell_argv[2] = m->argv[m->at + 1];
	o->argv = m->shell_argv;
	o->separated = true;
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
refuse_command(struct options *o, struct options_memory *m, const char *word)
{
	char hint[256];

	options_hint(o, STATUS_USAGE, hint, sizeof(hint));
	if (word != NULL)
		return options_refuse(m,
		    "option '%.*s' comes after NAME, where COMMAND is "
		    "expected: options go before NAME%s",
		    shown(word), word, hint);
	return options_refuse(m, "no COMMAND to run under the lock '%.60s'%s",
	    o->name, hint[0] != '\0' ? hint : ": netflock NAME COMMAND");
}

/* NAME [--] COMMAND [ARG]... or NAME -c STRING. */
static int
read_run(struct options *o, struct options_memory *m)
{
	char **next;

	if (o->unlock)
		return options_refuse(m,
		    "option '--unlock' needs a descriptor: netflock --unlock "
		    "FD; to take a lock away from others: netflock reset NAME");
	if (o->name != NULL)
		return options_refuse(m,
		    "option '--name' needs a descriptor: netflock --name NAME "
		    "FD; with a command: netflock NAME COMMAND");
	if (m->at >= m->argc)
		return options_refuse(
		    m, "the NAME of the lock is missing, see netflock --help");
	o->name = m->argv[m->at++];
	if (check_name(o, m, o->name) == -1)
		return -1;
	next = m->argv + m->at;
	if (*next == NULL)
		return refuse_command(o, m, NULL);
	/* As flock has it. */
	if (options_words_is_shell(*next))
		return options_words_shell(o, m, NULL);
	o->argv = next;
	if (strcmp(*next, "--") == 0) {
		o->argv++;
		o->separated = true;
	} else if (strncmp(*next, "-c", 2) == 0) {
		return options_refuse(m,
		    "option '-c' and its value are two words: netflock NAME -c "
		    "'SHELL COMMAND'");
	} else if ((*next)[0] == '-' && (*next)[1] != '\0') {
		/* No command begins so: perhaps it goes before NAME. */
		return refuse_command(o, m, *next);
	}
	return *o->argv != NULL ? 0 : refuse_command(o, m, NULL);
}

int
options_words_read(struct options *o, struct options_memory *m)
{
	if (read_command(o, m) == -1)
		return -1;
	if (o->command->with_pause != NULL &&
	    m->values[OPTION_PAUSE].turn + m->values[OPTION_RESUME].turn > 0)
		o->command = o->command->with_pause;
	if (o->command->with_crontab != NULL &&
	    m->values[OPTION_CRONTAB].turn > 0)
		o->command = o->command->with_crontab;
	if (o->command->operands != OPTIONS_COMMAND && read_names(o, m) == -1)
		return -1;
	/* The only operand of run may be a number. */
	if (o->command->with_fd != NULL && m->at == m->argc - 1)
		o->fd = (int)number_parse(
		    m->argv[m->at], strlen(m->argv[m->at]), INT_MAX);
	if (o->fd != -1)
		o->command = o->command->with_fd;
	return check_groups(o, m);
}

int
options_words_of_job(struct options *o, struct options_memory *m)
{
	o->name_count = 0;
	return read_options(o, m) == -1 ? -1 : read_names(o, m);
}

int
options_words_operands(struct options *o, struct options_memory *m)
{
	if (o->command->operands == OPTIONS_COMMAND)
		return read_run(o, m);
	if (o->command->operands == OPTIONS_FD)
		return options_descriptor_check(o, m) == -1 ? -1
		    : o->unlock ? 0 : check_name(o, m, o->name);
	if (check_names(o, m) == -1)
		return -1;
	if (o->command->operands != OPTIONS_NAMES)
		o->name = o->names[0];
	if (o->command->operands == OPTIONS_HOLDER)
		o->token = o->names[1];
	return 0;
}
