/* SPDX-License-Identifier: MIT */
#include "crontab/parse/notes.h"

#include <stdio.h>
#include <string.h>

#include "base/error/failure.h"
#include "crontab/parse/comment.h"
#include "crontab/parse/line.h"

#define SEARCH_START_MS INT64_C(1767225600000) /* any time will do */
#define SEARCH_STEPS 16

void
notes_add(const struct crontab_host *host, unsigned line, const char *text)
{
	if (host->wants_notes)
		host->remark(host->arg, CRONTAB_NOTE, line, text);
}

void
notes_on_variable(
    const struct crontab_host *host, unsigned line, struct span name)
{
	static const struct {
		const char *name, *text;
		bool always; /* even with --as-cron */
	} notes[] = {
		{ .name = "MAILTO",
		    .text = "MAILTO has no effect here: netflock sends mail "
			    "only with --as-cron" },
		{ .name = "MAILFROM",
		    .text = "MAILFROM has no effect here: netflock sends mail "
			    "only with --as-cron" },
		{ .name = "HOME",
		    .text = "jobs run in netflock's directory, but cron would "
			    "run them in HOME: use --as-cron" },
		{ .name = "TZ",
		    .text = "TZ applies only to the commands: CRON_TZ sets the "
			    "zone of the schedules",
		    .always = true },
		{ .name = "LOGNAME",
		    .text = "LOGNAME is ignored, as it is by cron",
		    .always = true },
	};

	for (size_t i = 0; i < sizeof(notes) / sizeof(*notes); i++)
		if (span_is(name, notes[i].name) &&
		    (notes[i].always || !host->as_cron))
			notes_add(host, line, notes[i].text);
}

void
notes_on_name(const struct crontab_host *host, unsigned line, const char *name,
    const char *options)
{
	const char *advice = comment_doubt_name(name, options, host->name);
	char text[LIMIT_NAME + 256];

	if (advice == NULL)
		return;
	snprintf(
	    text, sizeof(text), "this names the job '%s': %s", name, advice);
	notes_add(host, line, text);
}

bool
notes_is_near_miss(const struct crontab_host *host, struct span remark)
{
	struct crontab_directive d;
	struct span options;
	struct failure f;
	char text[1024];

	if (!host->wants_notes ||
	    !comment_resembles_directive(remark, &options))
		return false;
	snprintf(text, sizeof(text), "%.*s", SPAN_ARGS(options));
	return host->read_directive(host->arg, text, &d, &f) == 0;
}

static bool
has_trailing_directive(const struct crontab_host *host, const char *command)
{
	struct span rest = span_of(command);

	(void)span_until(rest, "#", &rest);
	while (rest.len > 0)
		if (notes_is_near_miss(
			host, span_until(span_from(rest, 1), "#", &rest)))
			return true;
	return false;
}

/* ------------------------------------------------------------------ */
/* What differs from cron. */

/* Take a simple command off SCRIPT, up to an operator that is not nested. */
static struct span
take_command(struct span *script)
{
	struct span command = { script->at, 0 };
	char quote = '\0';
	int depth = 0;

	for (; command.len < script->len; command.len++) {
		char c = command.at[command.len];
		struct span pair = { command.at + command.len,
			command.len + 1 < script->len ? 2 : 1 };

		if (quote != '\0')
			quote = c == quote ? '\0' : quote;
		else if (strchr("'\"`", c) != NULL)
			quote = c;
		else if (c == '(' || c == ')')
			depth += c == '(' ? 1 : -1;
		else if (span_is_listed("\\; >& &>", pair))
			command.len++;
		else if (depth == 0 && strchr(";&|", c) != NULL)
			break;
	}
	*script = span_from(*script, command.len);
	return span_trim_start(command, LINE_BLANKS);
}

/* Whether a test or a filter can give SCRIPT its exit status. */
static bool
ends_with_test(struct span script)
{
	bool found = false;

	script = span_trim_end(script, ";" LINE_BLANKS);
	while (script.len > 0) {
		struct span command = take_command(&script), program;
		bool tests;

		(void)span_before_last(line_take_word(&command), '/', &program);
		tests =
		    span_is_listed("[ [[ test grep egrep fgrep pgrep", program);
		if (script.len == 0 || line_take_token(&script, "&&")) {
			found |= tests;
		} else if (line_take_token(&script, "||") ||
			   !line_take_token(&script, "|")) {
			found = false;
			script = span_trim_start(script, ";&");
		}
	}
	return found;
}

/* Each call of these runs only the tasks of its own minute. */
static bool
is_scheduler(const char *command)
{
	return strstr(command, "schedule:run") != NULL || /* Laravel, Crunz */
	       strstr(command, "schedule/run") != NULL || /* Yii */
	       strstr(command, "cron:run") != NULL;	  /* Magento */
}

/* Whether the last line of JOB shares a due time with an earlier line. */
static bool
is_repeated(const struct crontab_job *job)
{
	struct schedule earlier = { span_of(text_string(&job->schedule)),
		*job->zone };
	struct schedule last = earlier;
	int64_t time = SEARCH_START_MS;

	last.text = span_of(job->last_line->times);
	for (int i = 0; i < SEARCH_STEPS && earlier.text.len > 0 && time > 0;
	    i++) {
		int64_t due = schedule_next(&last, time - 1);

		time = due > 0 ? schedule_next(&earlier, due - 1) : 0;
		if (time == due)
			return true;
	}
	return false;
}

static void
add_difference(const struct crontab_host *host, const struct crontab_job *job,
    const char *difference)
{
	char text[256];

	snprintf(text, sizeof(text), "%s: use --as-cron%s", difference,
	    *job->options != '\0' ? ", and remove the job's comment" : "");
	notes_add(host, job->last_line->number, text);
}

void
notes_on_job(const struct crontab_host *host, const struct crontab_job *job)
{
	unsigned line = job->last_line->number;

	if (!host->wants_notes)
		return;
	if (has_trailing_directive(host, job->command))
		notes_add(host, line,
		    "a comment after the command has no effect: put '# "
		    "netflock:' on its own line before the job");
	if (host->as_cron)
		return;
	if (job->mails_only_failure)
		notes_add(host, line,
		    "-n has no effect here: netflock sends mail only with "
		    "--as-cron");
	if (is_repeated(job))
		add_difference(host, job,
		    "an earlier line has this command at the same time, and it "
		    "starts only once, unlike under cron");
	if (ends_with_test(span_of(job->command)))
		add_difference(host, job,
		    "a test or grep can end this command with status 1, which "
		    "counts as a failure, unlike under cron");
	if (is_scheduler(job->command) && !job->settings->overlaps)
		add_difference(host, job,
		    "this scheduler can lose tasks after a slow one, because "
		    "its runs do not overlap as under cron");
}
