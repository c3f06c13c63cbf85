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
#include "options/options.h"

#define FILE_MAX ((size_t)1024 * 1024)

/* The argument of the parser's callbacks. */
struct context {
	const struct load *load;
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
read_file(const struct options *o, struct text *text, struct failure *f)
{
	int fd = open(o->crontab,
	    O_RDONLY | O_CLOEXEC | O_NOCTTY | (o->loop ? O_NONBLOCK : 0));
	int result;

	if (fd == -1)
		return failure_set(f, STATUS_CONFIG, "cannot open it: %m");
	result = read_open(fd, o->loop, text, f);
	close(fd);
	return result;
}

static struct due_terms
terms_of(const struct options *o)
{
	struct due_terms terms = { o->grace_ms, o->jitter_ms, o->attempts,
		DUE_FAILS };

	if (o->if_unreachable == UNREACHABLE_WAIT)
		terms.outage = DUE_WAITS;
	if (o->if_unreachable == UNREACHABLE_RUN || o->fallback != NULL)
		terms.outage = DUE_RUNS_UNCLAIMED;
	return terms;
}

static int
find_zone(void *arg, const char *name, struct zone *z, struct failure *f)
{
	const struct context *x = arg;

	if (zone_find(z, name, x->load->o->zone_directory) == 0)
		return 0;
	return failure_set(f, STATUS_CONFIG,
	    "unknown time zone '%.60s', so its jobs do not run " ZONE_ADVICE,
	    name);
}

static int
read_directive(void *arg, const char *options, struct crontab_directive *d,
    struct failure *f)
{
	const struct context *x = arg;
	struct options job;
	int result = options_for_job(&job, x->load->o, options, f);

	if (result == 0) {
		d->terms = terms_of(&job);
		snprintf(d->name, sizeof(d->name), "%s",
		    job.name != NULL ? job.name : "");
	}
	options_free(&job);
	return result;
}

static int
take_user(void *arg, struct span *command, const char *path, struct failure *f)
{
	struct context *x = arg;

	return user_take_field(
	    &x->users, command, path != NULL ? path : x->load->o->search, f);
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

static void
print_errors(struct load *l, const struct text *errors)
{
	uint64_t hash = text_hash(TEXT_HASH, errors->data, errors->len);

	for (size_t at = 0; hash != l->reported && at < errors->len;
	     at += strlen(errors->data + at) + 1)
		message_always(NULL, "%s:%s", l->o->crontab, errors->data + at);
	l->reported = hash;
}

int
load_crontab(struct load *l, struct crontab *c)
{
	const struct options *o = l->o;
	struct context x = { .load = l,
		.users = { .login = o->login, .thorough = l->notes != NULL } };
	/* The operand of a rerun is the whole name of a job. */
	size_t used = o->rerun ? 0 : strlen(o->name) + strlen("/");
	struct crontab_host host = { .zone = o->zone,
		.terms = terms_of(o),
		.name_max = used < LIMIT_NAME ? LIMIT_NAME - used : 0,
		.find_zone = find_zone,
		.read_directive = read_directive,
		.take_user = take_user,
		.remark = remark,
		.arg = &x };
	struct failure f = { .status = STATUS_OK };
	struct text text = { 0 };

	*c = (struct crontab){ 0 };
	if (read_file(o, &text, &f) == -1 ||
	    crontab_parse(c, (struct span){ text_string(&text), text.len },
		&host, &f) == -1)
		text_format(&x.errors, " %s%c", f.text, '\0');
	print_errors(l, &x.errors);
	text_free(&x.errors);
	text_free(&text);
	user_free(&x.users);
	return f.status;
}
