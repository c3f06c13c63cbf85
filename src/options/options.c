/* SPDX-License-Identifier: MIT */
#include "options/options.h"

#include <stdlib.h>
#include <string.h>

#include "base/message.h"
#include "options/inner.h"

#define COLUMNS_MAX 10000

/* --help, --version: the command "help" does it, whatever else is given. */
static bool
asks_for_help(struct options *o, const struct options_memory *m)
{
	if (m->values[OPTION_HELP].turn > 0)
		o->show = OPTIONS_SHOW_HELP;
	else if (m->values[OPTION_VERSION].turn > 0)
		o->show = OPTIONS_SHOW_VERSION;
	else if (m->values[OPTION_DUMP].turn > 0)
		o->show = OPTIONS_SHOW_DUMP;
	else
		return false;
	o->subject = m->word;
	if (m->word == NULL && m->at < m->argc &&
	    strcmp(m->argv[m->at], OPTIONS_HELP_ALL) == 0)
		o->subject = OPTIONS_HELP_ALL;
	o->command = options_find_command(o->commands, "help");
	o->name_count = 0;
	return true;
}

static void
set_level(const struct options_memory *m)
{
	if (options_given(m, OPTION_QUIET))
		message_level(MESSAGE_QUIET);
	else if (options_given(m, OPTION_VERBOSE))
		message_level(MESSAGE_VERBOSE);
	else if (options_given(m, OPTION_LOOP))
		message_level(MESSAGE_SERVICE);
	else
		message_level(MESSAGE_NORMAL);
	message_form(
	    m->values[OPTION_LOG].number == 1, options_given(m, OPTION_SYSLOG));
}

/* What the environment says, but about the server. */
static int
read_environment(struct options *o, struct options_memory *m)
{
	const char *chain = options_variable("NETFLOCK_CHAIN");
	const char *columns = options_variable("COLUMNS");
	const char *term = options_variable("TERM");
	long n = columns != NULL ? strtol(columns, NULL, 10) : 0;

	o->chain = chain != NULL ? chain : "";
	if (chain != NULL && !options_value_is_chain(chain))
		return options_refuse(m,
		    "$NETFLOCK_CHAIN: invalid list of tokens '%.60s' (netflock "
		    "sets it for its command)",
		    chain);
	o->login = options_variable("LOGNAME");
	if (o->login == NULL)
		o->login = options_variable("USER");
	o->notify = options_variable("NOTIFY_SOCKET");
	/* See no-color.org, and what ls(1) does about COLUMNS. */
	o->columns = n > 0 && n <= COLUMNS_MAX ? (int)n : 0;
	o->dumb = term == NULL || strcmp(term, "dumb") == 0;
	o->colour = options_variable("NO_COLOR") == NULL && !o->dumb;
	return 0;
}

/* Returns 1 if help is wanted, which a broken configuration must not prevent. */
static int
read_command_line(struct options *o, struct options_memory *m)
{
	if (o->flock.called)
		return options_flock_read(o, m);
	if (options_words_read(o, m) == -1)
		return -1;
	if (asks_for_help(o, m))
		return 1;
	return m->turns > 0 ? options_arguments_read(m) : 0;
}

static int
parse(struct options *o, struct options_memory *m)
{
	int result = read_command_line(o, m);
	bool connects = (o->command->groups & OPTIONS_CONNECTION) != 0 &&
			!options_given(m, OPTION_UNLOCK);

	if (result != 0)
		return result == 1 ? 0 : -1;
	if (connects)
		options_server_find(m);
	if (connects && options_files_read(o, m) == -1)
		return -1;
	set_level(m);
	options_values_take(o, m);
	if (o->flock.called && options_flock_choose(o, m) == -1)
		return -1;
	if (o->flock.local)
		return 0;
	if (options_crontab_check(o, m) == -1 || options_check(o, m) == -1 ||
	    options_words_operands(o, m) == -1 || options_check_with(o, m) == -1)
		return -1;
	if (!connects)
		return 0;
	if (read_environment(o, m) == -1)
		return -1;
	if (o->crontab != NULL && o->dry_run)
		return 0;
	if (options_server_read(o, m) == -1)
		return -1;
	options_ignored_warn(o);
	options_descriptor_warn(o);
	return 0;
}

/*
 * Who wrote the command line sees that it was not run.  A file that somebody
 * else broke stops the jobs of all.
 */
static void
say_why(const struct options *o, const struct failure *f)
{
	struct message_facts facts = { NULL, -1, -1, -1, f->status };
	bool told = f->status == STATUS_CONFIG && o->command != NULL &&
		    o->command->operands == OPTIONS_COMMAND;

	message_tell(MESSAGE_ALWAYS, NULL, &facts, "%s%s", f->text,
	    told ? MESSAGE_NOT_RUN : "");
}

int
options_parse(struct options *o, int argc, char **argv)
{
	struct options_memory *m = options_arguments_new(argc, argv, 0);
	int status;

	if (m == NULL) {
		message_always(NULL, "out of memory");
		return STATUS_OS;
	}
	o->tables = m;
	o->fd = -1;
	o->search = options_variable("PATH");
	if (parse(o, m) == 0)
		return STATUS_OK;

	say_why(o, &m->failure);
	status = m->failure.status;
	if ((o->fd != -1 || o->flock.called) && status == STATUS_CONFIG)
		status = status_unlike(
		    status, (int)m->values[OPTION_CONFLICT].number);
	return options_flock_fall_back(o, m, status) ? STATUS_OK : status;
}

void
options_free(struct options *o)
{
	struct options_memory *m = o->tables;

	if (m == NULL)
		return;
	password_close(&m->password);
	password_close(&m->sentinel_password);
	for (int i = 0; i < m->file_count; i++)
		options_file_free(&m->files[i]);
	if (m->urls.data != NULL)
		explicit_bzero(m->urls.data, m->urls.size);
	text_free(&m->urls);
	options_urls_free(m->servers, m->server_room);
	free(m->servers);
	if (m->fallback != NULL)
		url_free(&m->fallback->url);
	free(m->fallback);
	while (m->paths != NULL) {
		struct options_path *path = m->paths;

		m->paths = path->next;
		free(path);
	}
	free(m->own_argv);
	free(m);
	o->tables = NULL;
}
