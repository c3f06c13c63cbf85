/* SPDX-License-Identifier: MIT */
#include "options/options.h"

#include <stdlib.h>
#include <string.h>

#include "base/error/memory.h"
#include "base/message.h"
#include "base/secrets/secret.h"
#include "options/inner.h"

#define COLUMNS_MAX 10000

static struct caller
read_caller(unsigned closed_fds)
{
	const char *chain = options_variable("NETFLOCK_CHAIN");
	const char *login = options_variable("LOGNAME");
	const char *columns = options_variable("COLUMNS");
	const char *term = options_variable("TERM");
	long n = columns != NULL ? strtol(columns, NULL, 10) : 0;
	bool dumb = term == NULL || strcmp(term, "dumb") == 0;

	return (struct caller){ .closed_fds = closed_fds,
		.chain = chain != NULL ? chain : "",
		.home = options_variable("HOME"),
		.login = login != NULL ? login : options_variable("USER"),
		.search = options_variable("PATH"),
		.notify = options_variable("NOTIFY_SOCKET"),
		.zone_directory = options_variable("TZDIR"),
		/* See no-color.org, and what ls(1) does about COLUMNS. */
		.columns = n > 0 && n <= COLUMNS_MAX ? (int)n : 0,
		.dumb = dumb,
		.colour = options_variable("NO_COLOR") == NULL && !dumb };
}

struct options *
options_new(const struct options_call *call, size_t more)
{
	size_t room = (size_t)call->argc + more + 1;
	struct options *o =
	    memory_zeroed(1, sizeof(*o) + 4 * room * sizeof(o->lists[0]));

	o->call = *call;
	o->form = call->form;
	o->caller = read_caller(call->closed_fds);
	o->at = 1;
	o->operands.fd = -1;
	o->operands.names = o->lists;
	options_values_begin(o->values);
	o->values[OPTION_WITH].all = o->lists + room;
	o->values[OPTION_URL].all = o->lists + 2 * room;
	o->values[OPTION_SCHEDULE].all = o->lists + 3 * room;
	return o;
}

void
options_set_level(const struct options *o)
{
	if (options_given(o, OPTION_QUIET))
		message_level(MESSAGE_QUIET);
	else if (options_given(o, OPTION_VERBOSE))
		message_level(MESSAGE_VERBOSE);
	else if (options_given(o, OPTION_LOOP))
		message_level(MESSAGE_SERVICE);
	else
		message_level(MESSAGE_NORMAL);
	message_form(
	    o->values[OPTION_LOG].number == 1, options_given(o, OPTION_SYSLOG));
	if (options_given(o, OPTION_AS_CRON) && options_given(o, OPTION_LOOP))
		message_prefer_journal(options_variable("JOURNAL_STREAM"));
}

/* Returns 1 for help, which a broken configuration must not prevent. */
static int
read_command_line(struct options *o)
{
	return o->form->chosen_by == OPTIONS_BY_PROGRAM ? options_flock_read(o)
							: options_words_read(o);
}

/* An unlock must not depend on the configuration. */
int
options_read_configuration(struct options *o)
{
	if (!options_table_has(options_form_settings(o->form), OPTION_URL) ||
	    options_flag(o, OPTION_UNLOCK))
		return 0;
	options_server_find(o);
	return options_files_read(o);
}

int
options_settle(struct options *o)
{
	options_set_level(o);
	options_values_settle(o);
	o->backend = options_server_backend(o, OPTION_URL);
	return o->form->check(o);
}

static int
parse(struct options *o)
{
	int result = read_command_line(o);

	if (result != 0)
		return result == 1 ? 0 : -1;
	/* A reload needs the words with the passwords that a check hides. */
	if (options_flag(o, OPTION_LOOP))
		for (int i = 0; i < o->call.argc; i++)
			strings_add(&o->own_argv, o->call.argv[i]);
	return options_read_configuration(o) == -1 ? -1 : options_settle(o);
}

/*
 * Print the failure, and return its exit status.  Who wrote the command line
 * sees that it was not run.  A file that somebody else broke stops the jobs of
 * all.
 */
static int
say_why(const struct options *o)
{
	const struct failure *f = &o->failure;
	struct message_facts facts = { NULL, -1, -1, -1, f->status };
	bool broken = f->status == STATUS_CONFIG;

	message_tell(MESSAGE_ALWAYS, NULL, &facts, "%s%s", f->text,
	    broken && o->form->operands == OPTIONS_COMMAND ? MESSAGE_NOT_RUN
							   : "");
	if (broken && o->form->operands == OPTIONS_FD)
		return status_unlike(
		    f->status, (int)options_number(o, OPTION_CONFLICT));
	return f->status;
}

int
options_parse(struct options **o, const struct options_call *call)
{
	int status;

	*o = options_new(call, 0);
	if (parse(*o) == 0)
		return STATUS_OK;
	status = say_why(*o);
	return options_flock_fall_back(*o, status) ? STATUS_OK : status;
}

void
options_free(struct options *o)
{
	if (o == NULL)
		return;
	password_close(&o->password);
	password_close(&o->sentinel_password);
	for (int i = 0; i < o->file_count; i++)
		options_file_free(&o->files[i]);
	secret_free(o->urls);
	text_free(&o->schedules);
	text_free(&o->repeated.server);
	text_free(&o->repeated.fallback);
	text_free(&o->repeated.lock);
	options_urls_free(o->servers, o->server_room);
	free(o->servers);
	options_urls_free(o->fallback_url, o->fallback_url != NULL);
	free(o->fallback_url);
	strings_free(&o->paths);
	strings_free(&o->own_argv);
	free(o);
}

const struct options_form *
options_form(const struct options *o)
{
	return o->form;
}

const struct options_call *
options_call(const struct options *o)
{
	return &o->call;
}

const struct options_operands *
options_operands(const struct options *o)
{
	return &o->operands;
}

const struct options_lease *
options_lease(const struct options *o)
{
	return &o->lease;
}

const struct caller *
options_caller(const struct options *o)
{
	return &o->caller;
}

const struct connection *
options_server(const struct options *o)
{
	return &o->server;
}

const struct connection *
options_fallback(const struct options *o)
{
	return &o->fallback;
}

const struct zone *
options_zone(const struct options *o)
{
	return &o->schedule.zone;
}
