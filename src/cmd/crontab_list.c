/* SPDX-License-Identifier: MIT */
/* netflock --crontab FILE --dry-run */
#include <string.h>

#include "base/mask.h"
#include "base/status.h"
#include "base/table.h"
#include "cmd/cmd.h"
#include "cmd/print.h"
#include "crontab/load.h"

enum { NAME, SCHEDULE, NEXT, COMMAND, COLUMNS };

/* As the shell gets it, so backslashes are not escaped. */
static void
put_command(struct text *out, const char *command)
{
	static char masked[2 * CRONTAB_LINE_MAX];
	struct span rest =
	    span_of(mask_script(masked, sizeof(masked), command));

	for (; rest.len > 0; rest = span_from(rest, 1)) {
		struct span part = span_until(rest, "\\\t", &rest);

		text_escape(out, part.at, part.len);
		if (rest.len > 0)
			text_put(out, rest.at[0] == '\t' ? " " : "\\");
	}
}

static void
put_row(struct table_cell *row, const struct crontab_job *job,
    const struct crontab_call *call)
{
	struct schedule s = crontab_schedule(job);
	int64_t next = schedule_next(&s, deadline_wall_us() / 1000);
	char time[SCHEDULE_TIME];

	PRINT(&row[NAME].text, AS_TEXT(call->name), "/", AS_TEXT(job->name));
	PRINT(&row[SCHEDULE].text, AS_TEXT(s.text.len > 0 ? s.text.at : "-"));
	if (strcmp(s.zone.rule, "UTC0") != 0)
		text_format(&row[SCHEDULE].text, " (%s)", s.zone.name);
	text_put(
	    &row[NEXT].text, next != -1 ? schedule_time(time, next) : "never");
	put_command(&row[COMMAND].text, job->command);
}

/* Returns whether a job has no name of its own. */
static bool
put_jobs(
    struct text *out, const struct crontab *c, const struct crontab_call *call)
{
	static const struct table_column columns[COLUMNS] = {
		{ .title = "NAME" }, { .title = "SCHEDULE" },
		{ .title = "NEXT" }, { .title = "COMMAND" }
	};
	struct table t = { .columns = columns,
		.count = COLUMNS,
		.width = SIZE_MAX,
		.colour = print_colour(&call->defaults.caller),
		.header = true };
	bool unnamed = false;

	for (size_t i = 0; i < c->count && !out->failed; i++) {
		struct table_cell *row;

		if (!crontab_is_runnable(c->jobs[i]))
			continue;
		row = table_row(&t);
		if (row != NULL)
			put_row(row, c->jobs[i], call);
		out->failed = row == NULL;
		unnamed |= !c->jobs[i]->named;
	}
	if (t.used > 0)
		table_write(&t, t.used, out);
	else
		PRINT(out, AS_TEXT(call->path), " has no jobs\n");
	return unnamed;
}

int
cmd_crontab_list(const struct crontab_call *call)
{
	struct text out = { 0 }, notes = { 0 };
	struct load load = { .call = call, .notes = &notes };
	struct crontab c;
	int status = load_crontab(&load, &c);

	cmd_ignore_write_signals();
	if (status == STATUS_OK) {
		if (put_jobs(&out, &c, call))
			text_put(&notes,
			    "Note: editing the command or the variables of an "
			    "unnamed job changes its name.\nTo name a job, put "
			    "'# netflock: NAME' on the line before it.\n");
		PRINT(&out, notes.len > 0 ? "\n" : "", text_string(&notes));
		(void)print_out(&out, &status);
	}
	if (status == STATUS_OK && c.errors > 0)
		status = STATUS_CONFIG;
	crontab_free(&c);
	text_free(&notes);
	text_free(&out);
	return status;
}
