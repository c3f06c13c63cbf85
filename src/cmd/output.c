/* SPDX-License-Identifier: MIT */
#include "cmd/output.h"

#include <inttypes.h>
#include <unistd.h>

#include "base/error/status.h"
#include "base/message.h"
#include "base/text/text.h"
#include "cmd/print/print.h"
#include "lock/snapshot.h"

enum filter { ANY = 0, FAILED = 1, WITH_OUTPUT = 2 };

/* The finished run that passes FILTER and has ended last; or NULL. */
static const struct snapshot_run *
latest(const struct snapshot_runs *runs, unsigned filter)
{
	const struct snapshot_run *found = NULL;

	for (size_t i = 0; i < runs->count; i++) {
		const struct snapshot_run *run = &runs->runs[i];
		unsigned is = (snapshot_run_failed(run) ? FAILED : 0) |
			      (run->has_output ? WITH_OUTPUT : 0);

		if (run->end != SNAPSHOT_RUNNING && (filter & ~is) == 0 &&
		    (found == NULL || run->ended > found->ended))
			found = run;
	}
	return found;
}

/* A terminal gets no control characters but newlines and tabs. */
static void
escape(struct text *out, struct span output)
{
	const char *at = output.at, *end = at + output.len;

	for (const char *p = at; p < end; p++) {
		if (*p != '\n' && *p != '\t')
			continue;
		text_escape(out, at, (size_t)(p - at));
		text_add(out, p, 1);
		at = p + 1;
	}
	text_escape(out, at, (size_t)(end - at));
	text_put(out, output.len > 0 && end[-1] != '\n' ? "\n" : "");
}

/* Why the run that the user asks about has no output. */
static const char *
explain_absence(const struct snapshot_runs *runs, bool only_failed)
{
	const struct snapshot_run *run =
	    latest(runs, only_failed ? FAILED : ANY);

	if (latest(runs, ANY) == NULL)
		return "no job of exactly this name has a finished run";
	if (run == NULL)
		return "no run has failed";
	if (run->end == SNAPSHOT_VANISHED)
		return "the run vanished, and output is stored only when a run "
		       "reports its end";
	return "run the job with --keep-output 4k";
}

int
output_print(
    const char *name, bool only_failed, const struct snapshot_runs *runs)
{
	const struct snapshot_run *failure = latest(runs, FAILED),
				  *run = failure;
	struct text out = { 0 };
	char ended[PRINT_ROOM];
	int status = STATUS_OK;

	if (run == NULL || !run->has_output)
		run = latest(runs, WITH_OUTPUT | (only_failed ? FAILED : ANY));
	if (run == NULL) {
		message_say(MESSAGE_WARNING, name, "no output is kept (%s)",
		    explain_absence(runs, only_failed));
		return status;
	}
	message_say(MESSAGE_WARNING, name,
	    "output of %s: status %" PRId64 " on %.*s at %s UTC%s",
	    run == failure	       ? "the latest failure"
	    : run == latest(runs, ANY) ? "the latest run"
				       : "an earlier run",
	    run->status, SPAN_ARGS(run->owner.host),
	    print_time(ended, run->ended),
	    failure != NULL && run != failure ? "; the last failure kept none"
					      : "");
	if (isatty(STDOUT_FILENO))
		escape(&out, run->output);
	else
		text_add(&out, run->output.at, run->output.len);
	(void)print_out(&out, &status);
	text_free(&out);
	return status;
}
