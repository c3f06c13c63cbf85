/* SPDX-License-Identifier: MIT */
#include "cmd/health/repair.h"

#include <stdio.h>
#include <string.h>

#include "base/text/quote.h"
#include "cmd/health/view.h"
#include "cmd/print/print.h"
#include "lock/advice.h"

#define INDENT "           "
#define NEEDS_RERUN "a run by hand ends the alarm only with --rerun"

/* Such a run does not count (history/settings.lua). */
static bool
has_succeeded_by_hand(const struct view *v)
{
	const struct snapshot_run *run = &v->lock->last;

	return run->known && run->due < 0 && !snapshot_run_failed(run) &&
	       run->ended >= v->lock->summary.failure.at;
}

/* An overdue job usually lacks its calls, which no rerun brings back. */
static bool
needs_rerun(const struct view *v)
{
	const struct snapshot *lock = v->lock;

	if (v->attempt != VIEW_ATTEMPT_OVER || lock->piled_up > 0)
		return false;
	if (v->health == VIEW_OVERDUE)
		return has_succeeded_by_hand(v) &&
		       lock->last.ended >= lock->schedule.next_due;
	return v->health == VIEW_FAILED;
}

/* Such a name leads to another file in each process. */
static bool
names_descriptor(const char *path)
{
	return strcmp(path, "/dev/stdin") == 0 ||
	       strncmp(path, "/dev/fd/", strlen("/dev/fd/")) == 0 ||
	       strncmp(path, "/proc/", strlen("/proc/")) == 0;
}

static void
put_crontab_rerun(
    struct text *out, const struct connection *server, const struct view *v)
{
	const struct job_source *source = &v->source;
	char file[QUOTE_SIZE], words[QUOTE_SIZE + 32], call[ADVICE_SIZE];

	snprintf(words, sizeof(words), "--crontab %s%s --rerun",
	    names_descriptor(source->file)
		? "FILE"
		: quote_word(file, source->file, "FILE"),
	    source->as_cron ? " --as-cron" : "");
	PRINT(out, "as ", span_of(source->user), " on ", span_of(source->host),
	    ", use\n" INDENT,
	    span_of(advice_command(call, server, words, v->lock->name)), "\n");
}

void
repair_details(
    struct text *out, const struct connection *server, const struct view *v)
{
	if (!needs_rerun(v))
		return;
	text_put(out, "  repair   " NEEDS_RERUN ":\n" INDENT);
	if (v->source.file != nullptr)
		put_crontab_rerun(out, server, v);
	else if (v->lock->schedule.of_crontab)
		text_put(out, "add it to the crontab's netflock call, with "
			      "this job as NAME\n");
	else
		text_put(out, "add it to the job's netflock call\n");
}

/* A walk reads the last run only of a job that has failed. */
void
repair_remark(struct text *out, const struct view *v)
{
	if (v->health == VIEW_FAILED && needs_rerun(v) &&
	    has_succeeded_by_hand(v))
		text_put(out, "; " NEEDS_RERUN);
}
