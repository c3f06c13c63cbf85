/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=crontab limit=120 */
/* A crontab, with the options in its comments. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error/failure.h"
#include "crontab/parse/line.h"
#include "crontab/parse/name.h"
#include "crontab/plan/host.h"
#include "forms.h"
#include "fuzz.h"
#include "options/job.h"
#include "options/options.h"

#define BOM "\xef\xbb\xbf"
#define JOB_NAME_MAX 100
#define NOW INT64_C(1790000001000)

struct parsed {
	struct crontab crontab;
	struct settings_pool *pool;
	struct arena arena;
	int result;
	size_t lines, errors;
	struct text remarks;
};

static const struct options *
command_line(void)
{
	static char words[][32] = { "netflock", "--crontab=FILE",
		"--url=unix:///nonexistent", "--with=db", "-q", "shop" };
	static char *argv[] = { words[0], words[1], words[2], words[3],
		words[4], words[5], NULL };
	static const struct options_call call = {
		.forms = forms, .form = forms, .argc = 6, .argv = argv
	};
	static struct options *o;

	if (o == NULL) {
		setenv("NETFLOCK_CONFIG", "/dev/null", 1);
		setenv("TZ", "UTC0", 1);
		REQUIRE(options_parse(&o, &call) == STATUS_OK);
	}
	return o;
}

/* A comment can change neither the server nor the form of the call. */
static void
check_options(const struct options *o, const struct options *all)
{
	const struct connection *server = options_server(all);
	struct job_spec job = options_job_of_crontab(o);

	REQUIRE(options_form(o) == options_form(all));
	REQUIRE(job.server.backend == server->backend);
	REQUIRE(job.server.url == server->url && job.fallback.url == NULL);
	REQUIRE(strcmp(job.server.prefix, server->prefix) == 0);
	REQUIRE(options_text(o, OPTION_CRONTAB) ==
		options_text(all, OPTION_CRONTAB));
	REQUIRE(!options_flag(o, OPTION_LOOP) &&
		!options_flag(o, OPTION_DRY_RUN) && !job.lock.rerun);
	REQUIRE(
	    options_operands(o)->argv == NULL && options_operands(o)->fd == -1);
	REQUIRE(!options_given(o, OPTION_SCHEDULE));
	REQUIRE(
	    job.lock.with_count > 0 && job.lock.with_count < LOCK_NAMES_MAX);
	REQUIRE(job.lock.attempts >= 1);
	REQUIRE(job.lock.grace_ms >= 0 && job.waiting.jitter_ms >= 0);
	REQUIRE(terms_fit(&job.lock.terms));
	REQUIRE(!(job.policy.wait_all && job.policy.kill_all));
}

/* S may come from another comment, and must agree with O all the same. */
static void
check_settings(const struct settings *s, const struct options *o)
{
	struct job_spec job = options_job_of_crontab(o);

	REQUIRE(s->spec.waiting.skip_succeeds);
	REQUIRE(s->terms.grace_ms == job.lock.grace_ms);
	REQUIRE(s->spec.lock.limit == job.lock.limit);
	REQUIRE(s->spec.lock.with_count == job.lock.with_count);
	for (size_t i = 0; i < job.lock.with_count; i++)
		REQUIRE(strcmp(s->spec.lock.with[i], job.lock.with[i]) == 0);
}

static int
read_directive(void *arg, const char *comment, struct crontab_directive *d,
    struct failure *f)
{
	struct options *job = options_of_comment(command_line(), comment, f);
	const struct parsed *p = arg;
	const struct settings_comment *found =
	    settings_of_comment(p->pool, comment, f);
	const struct options_operands *operands;

	REQUIRE((job == NULL) == (found == NULL));
	if (job == NULL) {
		REQUIRE(
		    f->status == STATUS_USAGE || f->status == STATUS_CONFIG);
		return -1;
	}
	check_options(job, command_line());
	operands = options_operands(job);
	REQUIRE(operands->name_count == 0 || operands->names[0][0] != '\0');
	check_settings(found->settings, job);
	d->settings = found->settings;
	snprintf(d->name, sizeof(d->name), "%s", found->name);
	options_free(job);
	return 0;
}

/* Only one zone exists, so that the input cannot name a file. */
static int
find_zone(void *arg, const char *name, struct zone *z, struct failure *f)
{
	(void)arg;
	if (strcmp(name, "CET") != 0)
		return failure_set(f, STATUS_CONFIG, "unknown zone");
	REQUIRE(zone_find(z, "CET-1CEST,M3.5.0,M10.5.0/3", NULL) == 0);
	return 0;
}

static enum user_field
take_user(void *arg, struct span *command, const char *path, struct failure *f)
{
	struct span rest = *command, user = line_take_word(&rest);

	(void)arg;
	(void)path;
	REQUIRE(user.len > 0);
	if (rest.len == 0 || !span_is(user, "root"))
		return USER_CALLER;
	*command = rest;
	failure_set(f, STATUS_CONFIG, "another user");
	return USER_OTHER;
}

static void
remark(void *arg, enum crontab_remark kind, unsigned line, const char *text)
{
	struct parsed *p = arg;

	REQUIRE(line >= 1 && line <= p->lines);
	REQUIRE(text[0] != '\0' && strchr(text, '\n') == NULL);
	p->errors += kind == CRONTAB_ERROR;
	text_format(&p->remarks, "%d %u %s\n", kind, line, text);
}

/* The jobs must outlive the text, so that is freed at once. */
static void
parse(struct parsed *p, struct span text, bool as_cron)
{
	struct crontab_host host = { .zone = options_zone(command_line()),
		.name = "shop",
		.as_cron = as_cron,
		.wants_notes = true,
		.name_max = JOB_NAME_MAX,
		.find_zone = find_zone,
		.read_directive = read_directive,
		.take_user = take_user,
		.remark = remark,
		.arg = p };
	char *copy = fuzz_copy(text.at, text.len);
	struct failure f;

	*p = (struct parsed){ .lines = 1 };
	p->pool = settings_open(command_line(), &p->arena, NULL);
	host.settings = settings_default(p->pool);
	for (size_t i = 0; i < text.len; i++)
		p->lines += copy[i] == '\n' || copy[i] == '\r';
	p->result = crontab_parse(
	    &p->crontab, (struct span){ copy, text.len }, &host, &f);
	free(copy);
	REQUIRE(p->result == 0 || f.status == STATUS_CONFIG);
	REQUIRE(p->crontab.errors == p->errors);
	REQUIRE(!p->crontab.incomplete || p->errors > 0);
}

static void
discard(struct parsed *p)
{
	crontab_free(&p->crontab);
	settings_close(p->pool);
	arena_free(&p->arena);
	text_free(&p->remarks);
}

static void
check_schedule(const struct crontab_job *job)
{
	struct schedule s = crontab_schedule(job), again;
	struct due due;

	REQUIRE(s.text.len <= SCHEDULE_TEXT_MAX);
	REQUIRE(schedule_parse(&again, s.text, NULL) == 0);
	due = due_find(
	    &s, &job->settings->terms, due_clock(NOW, 0), job->identity);
	REQUIRE(due.time > 0 && due.time <= NOW);
	REQUIRE(due.delay_ms >= 0 && due.delay_ms < DUE_MINUTE);
	REQUIRE(due.delay_ms <= job->settings->terms.jitter_ms);
}

/* Each variable occurs once, and the identity covers exactly these. */
static void
check_variables(const struct crontab_job *job)
{
	uint64_t identity = name_hash_command(job->command, job->input);
	char **list = variables_list(job->variables);
	const char *shell = NULL;

	REQUIRE(list != NULL);
	for (char **entry = list; *entry != NULL; entry++) {
		size_t len = strcspn(*entry, "=");

		REQUIRE(len > 0 && (*entry)[len] == '=');
		for (char **other = list; other < entry; other++)
			REQUIRE(strncmp(*entry, *other, len + 1) != 0);
		if (strncmp(*entry, "SHELL=", len + 1) == 0)
			shell = *entry + len + 1;
		identity += name_hash(*entry);
	}
	REQUIRE(shell != NULL && strcmp(shell, job->shell) == 0);
	/* It also covers a "-n", which is not in the command. */
	REQUIRE((identity == job->identity) != job->mails_only_failure);
	free(list);
}

/* Without quoting, tabs between the words give the same name. */
static void
check_tabs(const struct crontab_job *job)
{
	char name[NAME_SIZE], original[NAME_SIZE], *command;

	if (job->named || strpbrk(job->command, "'\"`\\") != NULL)
		return;
	command = fuzz_copy(job->command, strlen(job->command) + 1);
	for (char *p = command; (p = strchr(p, ' ')) != NULL;)
		*p = '\t';
	REQUIRE(name_hash_command(command, "") ==
		name_hash_command(job->command, ""));
	REQUIRE(strcmp(name_make(name, command, 0),
		    name_make(original, job->command, 0)) == 0);
	free(command);
}

static void
check_job(const struct crontab *c, size_t index)
{
	const struct crontab_job *job = c->jobs[index];
	struct span name = span_of(job->name);

	REQUIRE(name.len > 0 && name.len <= JOB_NAME_MAX);
	REQUIRE(!span_has(name, '\n')); /* the roster has one name per line */
	REQUIRE(job->named || (span_only(name, "._-") && name.at[0] != '-'));
	REQUIRE(crontab_find(c, job->name) == job);
	for (size_t i = 0; i < index; i++) {
		REQUIRE(strcmp(c->jobs[i]->name, job->name) != 0);
		REQUIRE(c->jobs[i]->line < job->line);
	}
	REQUIRE(!job->has_bad_line || c->errors > 0);
	check_tabs(job);
	check_variables(job);
	if (job->schedule.len > 0)
		check_schedule(job);
}

static void
describe(struct text *t, const struct parsed *p)
{
	const struct crontab_call own = { .path = "",
		.zone = options_zone(command_line()) };
	const struct roster_host self = host_describe(&p->crontab, &own);

	text_put(t, self.version);
	text_put(t, text_string(&p->remarks));
	host_list_jobs(t, &p->crontab);
	for (size_t i = 0; i < p->crontab.count; i++) {
		const struct crontab_job *job = p->crontab.jobs[i];

		text_format(t, "%u %llx %s\n%s\n%s\n%s\n%s\n", job->line,
		    (unsigned long long)job->identity, job->name,
		    text_string(&job->schedule), job->options, job->command,
		    job->input);
	}
}

/* Rewrite TEXT with a BOM, with NEWLINE between lines, and with a SUFFIX. */
static void
check_spelling(const char *expected, struct span text, const char *newline,
    const char *suffix)
{
	char separator = span_has(text, '\n') ? '\n' : '\r';
	struct text file = { 0 }, found = { 0 };
	struct parsed p;

	(void)span_strip_prefix(&text, BOM);
	text_put(&file, BOM);
	for (size_t i = 0; i < text.len; i++) {
		if (text.at[i] == separator)
			text_put(&file, newline);
		else
			text_add(&file, &text.at[i], 1);
	}
	text_put(&file, suffix);
	parse(&p, (struct span){ text_string(&file), file.len }, false);
	describe(&found, &p);
	REQUIRE(p.result == 0 && strcmp(text_string(&found), expected) == 0);
	discard(&p);
	text_free(&file);
	text_free(&found);
}

/* Hosts with and without --as-cron must claim the same names. */
static void
check_as_cron(const struct crontab *c, struct span text)
{
	struct parsed p;

	parse(&p, text, true);
	REQUIRE(p.result == 0 && p.crontab.count == c->count);
	for (size_t i = 0; i < c->count; i++)
		REQUIRE(strcmp(p.crontab.jobs[i]->name, c->jobs[i]->name) == 0);
	discard(&p);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct span text = { (const char *)data, size };
	struct text expected = { 0 };
	struct parsed p;

	parse(&p, text, false);
	if (p.result == 0) {
		for (size_t i = 0; i < p.crontab.count; i++)
			check_job(&p.crontab, i);
		check_as_cron(&p.crontab, text);
		describe(&expected, &p);
		check_spelling(expected.data, text, "\n", "\n");
		check_spelling(expected.data, text, "\r\n", "");
	}
	discard(&p);
	text_free(&expected);
	return 0;
}
