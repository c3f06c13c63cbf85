/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=options limit=120 */
/* The command line and the environment, as anybody may give them. */
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/message.h"
#include "base/error/status.h"
#include "forms.h"
#include "fuzz.h"
#include "lock/backend.h"
#include "options/job.h"
#include "options/options.h"
#include "redis/url/url.h"

#define WORDS_MOST 40

static char said[8192];

void
message_level(enum message_level level)
{
	(void)level;
}

void
message_prefer_journal(const char *stream)
{
	(void)stream;
}

void
message_form(bool json, bool to_syslog)
{
	(void)json;
	(void)to_syslog;
}

/* What is refused, instead of on stderr; a warning is not. */
void
message_tell(enum message_event event, const char *name,
    const struct message_facts *facts, const char *format, ...)
{
	va_list args;

	(void)name;
	(void)facts;
	if (event != MESSAGE_ALWAYS)
		return;
	va_start(args, format);
	vsnprintf(said, sizeof(said), format, args);
	va_end(args);
}

bool
message_verbose(void)
{
	return false;
}

void
message_show_choices(void)
{
}

/* The entry points of the forms use these, but are not called. */
#define UNUSED(result, declaration) \
	result declaration { abort(); }
UNUSED(bool, message_is_shown(enum message_event event __attribute__((unused))))
UNUSED(bool, message_live(const char *text __attribute__((unused))))
UNUSED(void, message_erase_live(void))
UNUSED(bool, message_plain(void))
UNUSED(bool, message_blocked(void))
UNUSED(bool, message_in_foreground(void))
UNUSED(bool, message_is_json(void))
UNUSED(bool, message_is_mailed(void))
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wunused-parameter"
UNUSED(bool, message_is_problem(enum message_event event))
UNUSED(void, message_divert(
    bool (*take)(void *, enum message_event, const char *), void *arg))
UNUSED(size_t, message_format_output(char line[static MESSAGE_LINE],
    const char *name, const char *data, size_t *len))
#pragma GCC diagnostic pop

static void
check_job(const struct job_spec *job)
{
	REQUIRE(job->lock.name != NULL && job->lock.name[0] != '\0');
	REQUIRE(strlen(job->lock.name) <= 512);
	REQUIRE(terms_fit(&job->lock.terms));
	REQUIRE(job->waiting.conflict_status >= 0 &&
	    job->waiting.conflict_status <= 255);
	REQUIRE(job->policy.stop_signal >= 1 &&
	    job->policy.stop_signal <= SIGRTMAX);
	REQUIRE(job->waiting.wait_ms >= -1 && job->policy.max_runtime >= 0);
	REQUIRE(job->lock.min_hold_ms >= 0 && job->waiting.jitter_ms >= 0);
	REQUIRE(job->waiting.nonblock || job->waiting.wait_ms != 0);
	REQUIRE(!(job->policy.wait_all && job->policy.kill_all));
}

static void
check_run(const struct options *o)
{
	struct job_spec job = options_job_of_command(o);

	check_job(&job);
	REQUIRE(job.program.argv != NULL && job.program.argv[0] != NULL);
	REQUIRE(job.lock.terms.ttl == options_lease(o)->ttl_ms * DEADLINE_MS);
}

static void
check_script(const struct options *o)
{
	struct job_spec job = options_job_of_script(o);

	check_job(&job);
	REQUIRE(job.lock.name == options_operands(o)->names[0]);
	REQUIRE(job.program.argv == NULL && job.waiting.conflict_status != 0);
	REQUIRE(job.program.pid != 1 || job.policy.warn_only);
}

static void
check_holder(const struct options *o)
{
	const struct options_operands *operands = options_operands(o);
	bool any = (options_server(o)->backend->can & LOCK_HAS_ANY_TOKEN) != 0;

	REQUIRE(operands->name == operands->names[0]);
	REQUIRE(operands->token[0] != '\0');
	REQUIRE(any || strpbrk(operands->token, " /,\n") == NULL);
}

static void
check_server(const struct connection *server)
{
	const struct url *url = server->url;

	REQUIRE(server->prefix[0] != '\0' || server->backend != &lock_netflock);
	REQUIRE(strpbrk(server->prefix, "{}*?[]\\") == NULL);
	REQUIRE(server->connect_ms > 0);
	REQUIRE((url->host[0] != '\0') + url->unix_socket +
	    (url->directory[0] != '\0') == 1);
}

static void
check(const struct options *o)
{
	const struct options_form *form = options_form(o);
	const struct options_operands *operands = options_operands(o);

	REQUIRE(operands->name_count <= form->most);
	for (size_t i = 0; i < operands->name_count; i++)
		REQUIRE(operands->names[i][0] != '\0');
	if (form->check == options_check_command)
		check_run(o);
	if (form->check == options_check_acquire)
		check_script(o);
	if (form->operands == OPTIONS_HOLDER)
		check_holder(o);
	if (options_flag(o, OPTION_SHOW_CONFIG))
		return;
	if (options_server(o)->url != NULL)
		check_server(options_server(o));
	else
		REQUIRE(form->check == options_check_help ||
		    options_flag(o, OPTION_UNLOCK) ||
		    options_flag(o, OPTION_DRY_RUN));
}

static void
set(const char *name, const char *value)
{
	if (*value != '\0')
		setenv(name, value, 1);
	else
		unsetenv(name);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct fuzz_input in = { data, size };
	struct options *o;
	char program[] = "netflock", *words[WORDS_MOST + 2] = { program };
	char *copies[WORDS_MOST + 2] = { NULL };
	int argc = 1, status;
	size_t len;
	char *url = fuzz_word(&in, '\n', &len);
	char *chain = fuzz_word(&in, '\n', &len);

	set("NETFLOCK_CONFIG", "/dev/null");
	set("NETFLOCK_URL", url);
	set("NETFLOCK_CHAIN", chain);
	for (; in.size > 0 && argc <= WORDS_MOST; argc++)
		words[argc] = copies[argc] = fuzz_word(&in, '\0', &len);
	said[0] = '\0';
	status = options_parse(&o, &(struct options_call){ .forms = forms,
	    .form = forms, .argc = argc, .argv = words });
	if (status == STATUS_OK) {
		check(o);
		REQUIRE(said[0] == '\0');
	} else {
		/* With a descriptor, -E 78 displaces that status. */
		REQUIRE(status == STATUS_USAGE || status == STATUS_CONFIG ||
		    (status == STATUS_INTERNAL &&
			options_number(o, OPTION_CONFLICT) == STATUS_CONFIG));
		REQUIRE(said[0] != '\0' && strlen(said) < 1000);
	}
	options_free(o);
	for (int i = 1; i < argc; i++)
		free(copies[i]);
	free(url);
	free(chain);
	return 0;
}
