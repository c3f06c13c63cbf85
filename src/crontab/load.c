/* SPDX-License-Identifier: MIT */
#include "crontab/load.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/failure.h"
#include "base/message.h"
#include "crontab/user.h"
#include "options/job.h"
#include "options/options.h"

#define FILE_MAX ((size_t)1024 * 1024)
/* Cron mails the errors of each pass. */
#define ERRORS_MAX 20

/* The argument of the parser's callbacks. */
struct context {
	const struct load *load;
	const struct caller *caller;
	struct users users;
	struct text errors; /* "LINE: CAUSE" or " CAUSE", each with a NUL */
};

static int
read_open(int fd, bool again, struct text *text, struct failure *f)
{
	char buffer[4096];
	struct stat st;
	ssize_t n = 0;

	if (fstat(fd, &st) == -1)
		return failure_set(f, STATUS_CONFIG, "cannot examine it: %m");
	if (!S_ISREG(st.st_mode) && (again || !S_ISFIFO(st.st_mode)))
		return failure_set(f, STATUS_CONFIG, "not a regular file");
	if ((st.st_mode & S_IWOTH) != 0)
		return failure_set(f, STATUS_CONFIG,
		    "everybody may write to it, and so run commands (chmod "
		    "o-w)");
	while (text->len <= FILE_MAX && !text->failed &&
	       (n = read(fd, buffer, sizeof(buffer))) > 0)
		text_add(text, buffer, (size_t)n);
	if (n == -1)
		return failure_set(f, STATUS_CONFIG, "cannot read it: %m");
	if (text->len > FILE_MAX)
		return failure_set(f, STATUS_CONFIG,
		    "larger than 1 MiB (split it into several crontabs)");
	return text->failed ? failure_set(f, STATUS_OS, "out of memory") : 0;
}

static int
read_file(const struct crontab_call *call, struct text *text, struct failure *f)
{
	int fd = open(call->path,
	    O_RDONLY | O_CLOEXEC | O_NOCTTY | (call->loop ? O_NONBLOCK : 0));
	int result;

	if (fd == -1)
		return failure_set(f, STATUS_CONFIG, "cannot open it: %m");
	result = read_open(fd, call->loop, text, f);
	close(fd);
	return result;
}

static struct due_terms
terms_of(const struct job_spec *spec)
{
	enum job_unreachable unreachable = spec->waiting.if_unreachable;
	struct due_terms terms = { .grace_ms = spec->lock.grace_ms,
		.jitter_ms = spec->waiting.jitter_ms,
		.attempts = spec->lock.attempts,
		.outage = DUE_FAILS };

	if (unreachable == UNREACHABLE_WAIT)
		terms.outage = DUE_WAITS;
	if (unreachable == UNREACHABLE_RUN || spec->fallback.url != NULL)
		terms.outage = DUE_RUNS_UNCLAIMED;
	return terms;
}

static int
find_zone(void *arg, const char *name, struct zone *z, struct failure *f)
{
	const struct context *x = arg;

	if (zone_find(z, name, x->caller->zone_directory) == 0)
		return 0;
	return failure_set(f, STATUS_CONFIG,
	    "unknown time zone '%.60s', so its jobs do not run " ZONE_ADVICE,
	    name);
}

static int
read_directive(void *arg, const char *comment, struct crontab_directive *d,
    struct failure *f)
{
	const struct context *x = arg;
	struct options *job =
	    options_of_comment(x->load->call->options, comment, NULL, f);
	const struct options_operands *operands;
	struct job_spec spec;

	if (job == NULL)
		return -1;
	operands = options_operands(job);
	spec = options_job_of_crontab(job);
	d->terms = terms_of(&spec);
	snprintf(d->name, sizeof(d->name), "%s",
	    operands->name_count > 0 ? operands->names[0] : "");
	options_free(job);
	return 0;
}

static int
take_user(void *arg, struct span *command, const char *path, struct failure *f)
{
	struct context *x = arg;

	return user_take_field(
	    &x->users, command, path != NULL ? path : x->caller->search, f);
}

static void
remark(void *arg, enum crontab_remark kind, unsigned line, const char *text)
{
	struct context *x = arg;

	if (kind == CRONTAB_ERROR)
		text_format(&x->errors, "%u: %s%c", line, text, '\0');
	else if (x->load->notes != NULL)
		text_format(
		    x->load->notes, "Note on line %u: %s.\n", line, text);
}

/* A dry run prints them all, since that is how the user finds the rest. */
static void
print_errors(struct load *l, const struct text *errors)
{
	uint64_t hash = text_hash(TEXT_HASH, errors->data, errors->len);
	size_t limit = l->notes != NULL ? SIZE_MAX : ERRORS_MAX, count = 0;

	for (size_t at = 0; hash != l->reported && at < errors->len;
	     at += strlen(errors->data + at) + 1)
		/* An error of the whole file says why no job runs. */
		if (errors->data[at] == ' ' || ++count <= limit)
			message_always(
			    NULL, "%s:%s", l->call->path, errors->data + at);
	if (count > limit)
		message_always(NULL,
		    "%s: %zu more error%s (--dry-run lists all)", l->call->path,
		    count - limit, count - limit == 1 ? "" : "s");
	l->reported = hash;
}

int
load_crontab(struct load *l, struct crontab *c)
{
	const struct crontab_call *call = l->call;
	const struct caller *caller = &call->defaults.caller;
	struct context x = { .load = l,
		.caller = caller,
		.users = {
		    .login = caller->login, .thorough = l->notes != NULL } };
	/* The operand of a rerun is the whole name of a job. */
	size_t used =
	    call->defaults.lock.rerun ? 0 : strlen(call->name) + strlen("/");
	struct crontab_host host = { .zone = call->zone,
		.terms = terms_of(&call->defaults),
		.name_max = used < LIMIT_NAME ? LIMIT_NAME - used : 0,
		.as_cron = call->as_cron,
		.find_zone = find_zone,
		.read_directive = read_directive,
		.take_user = take_user,
		.remark = remark,
		.arg = &x };
	struct failure f = { .status = STATUS_OK };
	struct text text = { 0 };

	*c = (struct crontab){ 0 };
	if (read_file(call, &text, &f) == -1 ||
	    crontab_parse(c, (struct span){ text_string(&text), text.len },
		&host, &f) == -1)
		text_format(&x.errors, " %s%c", f.text, '\0');
	print_errors(l, &x.errors);
	text_free(&x.errors);
	text_free(&text);
	user_free(&x.users);
	return f.status;
}
