/* SPDX-License-Identifier: MIT */
/*
 * The crontab "shop" as netflock loads it, in a scratch directory.
 * Steps of use: open_shop(); read_shop() any number of times; close_shop().
 */
#ifndef TEST_SHOP_H
#define TEST_SHOP_H

#include <signal.h>
#include <sys/wait.h>

#include "crontab/jobs/children.h"
#include "crontab/load.h"
#include "forms.h"
#include "options/job.h"
#include "options/options.h"

#include "cmocka/empty_environment.h"
#include "cmocka/scratch_directory.h"
#include "output.h"

/* The lines of a named job that is due each minute. */
#define JOB(comment) "# netflock: " comment "\n* * * * * work\n"

static struct options *options;
static struct crontab_call call;
static struct crontab file;

/* Nobody listens at the socket NAME. */
static inline void
configure(const char *name, const char *more)
{
	char text[PATH_MAX + 256];

	snprintf(text, sizeof(text), "url = unix://%s/%s\n%s", scratch_path,
	    name, more);
	scratch_write("conf", 0700, text);
}

/* EXTRA has further options, or is NULL. */
static inline void
open_with_operand(const char *extra, const char *operand)
{
	static char line[256], *argv[16];
	struct options_call words = {
		.forms = forms, .form = forms, .argv = argv
	};
	char *rest = line;

	empty_environment();
	setenv("TZ", "UTC0", 1);
	setenv("PATH", scratch_path, 1);
	setenv("NETFLOCK_CONFIG", "conf", 1);
	configure("one", "");
	snprintf(line, sizeof(line), "netflock -v --crontab shop.cron %s%s%s",
	    extra != NULL ? extra : "", extra != NULL ? " " : "", operand);
	while ((argv[words.argc] = strsep(&rest, " ")) != NULL)
		words.argc++;
	assert_int_equal(options_parse(&options, &words), 0);
	call = (struct crontab_call){ .path = "shop.cron",
		.name = operand,
		.loop = options_flag(options, OPTION_LOOP),
		.as_cron = options_flag(options, OPTION_AS_CRON),
		.makes_passes = true,
		.zone = options_zone(options),
		.defaults = options_job_of_crontab(options),
		.options = options };
	keep_messages();
}

static inline void
open_shop(const char *extra)
{
	open_with_operand(extra, "shop");
}

/* TEXT must have no errors.  Its notes are dropped. */
static inline void
read_shop(const char *text)
{
	struct load load = { .call = &call, .noted = true };

	crontab_free(&file);
	scratch_write(call.path, 0700, text);
	assert_int_equal(load_crontab(&load, &file), 0);
	assert_int_equal(file.errors, 0);
	findings_free(&load.findings);
}

static inline void
close_shop(void)
{
	crontab_free(&file);
	options_free(options);
	options = NULL;
}

/* netflock ignores the signals that it sends to itself. */
static inline void
receive_signal(int number)
{
	pid_t sender = fork();

	if (sender == 0)
		_exit(kill(getppid(), number));
	assert_int_equal(waitpid(sender, NULL, 0), sender);
}

static inline void
reap(struct children *c)
{
	while (children_are_busy(c))
		children_wait(c, DEADLINE_NEVER);
}

/* netflock leaves this to its exit. */
static inline void
close_children(struct children *c)
{
	reap(c);
	text_free(&c->results);
	close(c->starts[0]);
	close(c->starts[1]);
	close(c->all.fd);
	close(c->stops.fd);
	signals_give_back(&c->stops);
}

#endif
