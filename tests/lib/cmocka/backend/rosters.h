/* SPDX-License-Identifier: MIT */
/* A part of backend.h: the requests about crontabs and their jobs. */
#include "cmocka/backend.h"

#ifndef TESTS_BACKEND_ROSTERS_H
#define TESTS_BACKEND_ROSTERS_H

#include <inttypes.h>
#include <stdlib.h>

static inline void
backend_copy_lines(struct strings *copy, const struct strings *lines)
{
	struct text all = { 0 };

	for (size_t i = 0; i < lines->count; i++)
		text_format(&all, "%s\n", lines->all[i]);
	strings_of_lines(copy, span_of(text_string(&all)));
	text_free(&all);
}

static inline void
backend_copy_roster(struct roster *copy, const struct roster *r, bool has_names)
{
	*copy = (struct roster){ .name = copy->name,
		.now = NOW,
		.hosts = calloc(r->host_count, sizeof(*r->hosts)),
		.differs_since = r->differs_since,
		.pause = {
		    .current = r->pause.current, .until = r->pause.until } };
	for (; copy->hosts != nullptr && copy->host_count < r->host_count;
	    copy->host_count++)
		copy->hosts[copy->host_count] = r->hosts[copy->host_count];
	text_put(&copy->pause.by, "ann@web1");
	text_put(&copy->pause.why, "move");
	if (has_names) {
		backend_copy_lines(&copy->names, &r->names);
		backend_copy_lines(&copy->draining, &r->draining);
		text_put(&copy->sources[0], text_string(&r->sources[0]));
	}
}

/* As in "list(a,b)" or "progress+retries". */
static inline void
backend_describe_request(struct text *line, const struct roster_request *q)
{
	static const struct {
		const char *word;
		bool shows_text;
	} kinds[] = { [ROSTER_READ] = { .word = "roster" },
		[ROSTER_READ_NAMES] = { .word = "names" },
		[ROSTER_PAUSE] = { .word = "pause-crontab" },
		[ROSTER_VISIT] = { .word = "visit" },
		[ROSTER_TAKE] = { .word = "take" },
		[ROSTER_LIST] = { .word = "list", .shows_text = true },
		[ROSTER_STORE] = { .word = "store" },
		[ROSTER_SYNCED] = { .word = "synced", .shows_text = true },
		[ROSTER_PROGRESS] = { .word = "progress" },
		[ROSTER_REPORT] = { .word = "report", .shows_text = true },
		[ROSTER_HAND_OVER] = { .word = "hand-over",
		    .shows_text = true },
		[ROSTER_FINDINGS] = { .word = "findings" },
		[ROSTER_GUESSES] = { .word = "guesses" },
		[ROSTER_SOURCES] = { .word = "sources" },
		[ROSTER_LEAVE] = { .word = "leave" } };
	const struct roster_progress *p = &q->progress;
	bool is_heartbeat = q->operation == ROSTER_PROGRESS && !p->dispatched;

	text_put(line, is_heartbeat ? "heartbeat" : kinds[q->operation].word);
	if (kinds[q->operation].shows_text) {
		text_put(line, "(");
		for (const char *c = q->text; *c != '\0'; c++)
			if (*c != '\n' || c[1] != '\0')
				text_add(line, *c == '\n' ? "," : c, 1);
		text_put(line, ")");
	}
	text_format(line, "%s%s%s%s", IF(q->has_extras, "+extras"),
	    IF(p->retries, "+retries"), IF(p->leftovers, "+leftovers"),
	    IF(p->dispatched && p->start_from <= q->minute, "+unstarted"));
}

static inline enum result
backend_roster(struct operator* a, const struct roster_request *q,
    struct roster *roster, struct failure *f)
{
	struct text line = {};
	enum result result;

	backend_describe_request(&line, q);
	if (backend.only_crontab == nullptr ||
	    strcmp(roster->name, backend.only_crontab) != 0)
		text_format(&line, " %s", roster->name);
	if (q->operation == ROSTER_PAUSE)
		text_format(&line, " %" PRId64 " %s", q->ms, q->text);
	result = backend_receive(a, f, "%s", line.data);
	text_free(&line);
	if (result != RESULT_OK)
		return result;
	roster->stale = true;
	for (size_t i = 0; i < 2; i++) {
		const struct roster *r = backend.crontabs[i];

		if (r != nullptr && strcmp(r->name, roster->name) == 0)
			backend_copy_roster(
			    roster, r, q->operation != ROSTER_READ);
	}
	if (backend.fill_roster != nullptr)
		backend.fill_roster(q, roster);
	return RESULT_OK;
}

/* All jobs that have no answer yet are one batch. */
static inline enum result
backend_enlist(struct operator* a, struct roster_jobs *jobs, struct failure *f)
{
	static const char *const actions[] = { "ask", "keep", "amend",
		"replace", "drop", "block", "export", "export-shared", "import",
		"describe", "in-use", "running" };
	struct text line = {};
	enum result result;

	for (size_t i = 0; i < jobs->count; i++)
		if (jobs->all[i].state == ROSTER_UNKNOWN)
			text_format(&line, "%s%s %s", IF(line.len > 0, ", "),
			    actions[jobs->all[i].action], jobs->all[i].name);
	result = backend_receive(a, f, "[%s]", text_string(&line));
	text_free(&line);
	if (result != RESULT_OK)
		return result;
	for (size_t i = 0; i < jobs->count; i++)
		if (jobs->all[i].state == ROSTER_UNKNOWN)
			backend.fill_job(jobs, &jobs->all[i]);
	jobs->on_batch(jobs->arg);
	return RESULT_OK;
}

#endif
