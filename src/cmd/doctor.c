/* SPDX-License-Identifier: MIT */
#include "cmd/call/cmd.h"

#include <stdio.h>
#include <string.h>

#include "base/error/status.h"
#include "base/text/utf8.h"
#include "cmd/print/wrap.h"
#include "cmd/flock/doctor_flock.h"
#include "cmd/print/print.h"
#include "cmd/call/query.h"
#include "doctor/doctor.h"
#include "lock/backend.h"
#include "options/options.h"
#include "options/show.h"
#include "redis/session/session.h"
#include "run/workload/platform.h"

#define LEVEL_WIDTH 7
#define VALUE_WIDTH 30
#define FROM_WIDTH 12 /* "command line" */

struct printing {
	const struct options *o; /* whose settings are examined */
	struct query query;
	struct text out;
	size_t shown;
	bool problem; /* some finding was DOCTOR_PROBLEM */
	int status; /* -1, or why printing ended early */
};

static void
print(struct printing *p)
{
	if (p->status == -1)
		print_out(&p->out, &p->status);
	else
		text_empty(&p->out);
}

/* ------------------------------------------------------------------ */

static void
put_finding_json(struct printing *p, const struct doctor_finding *f)
{
	struct json j = print_json_object(&p->out, p->shown++);

	json_string(&j, "check", f->check);
	json_string(&j, "level", doctor_level_word(f->level));
	json_string(&j, "finding", f->text);
	json_string(&j, "advice", f->advice);
	json_close(&j, '{');
}

/* "warning  persistence: none: ...; CONFIG SET ..." */
static void
put_finding(struct printing *p, const struct doctor_finding *f)
{
	struct text line = { 0 };

	text_format(&line, "%-*s  %s: ", LEVEL_WIDTH,
	    doctor_level_word(f->level), f->check);
	PRINT(&line, span_of(f->text), f->advice[0] != '\0' ? "; " : "",
	    span_of(f->advice));
	wrap_line(&p->out, &line, print_width(p->query.caller),
	    LEVEL_WIDTH + 2);
	text_free(&line);
}

/* doctor_run() calls it for each finding, as soon as it is known. */
static void
found(void *arg, const struct doctor_finding *f)
{
	struct printing *p = arg;

	p->problem |= f->level == DOCTOR_PROBLEM;
	if (p->query.quiet)
		return;
	if (p->query.json)
		put_finding_json(p, f);
	else
		put_finding(p, f);
	print(p);
}

static const char *
setting_from(
    const struct options *o, const char *key, struct options_setting *s)
{
	for (size_t i = 0; options_setting(o, i, s); i++) {
		if (strcmp(s->key, key) == 0)
			return s->from;
	}
	return "";
}

static void
report(void *arg, const char *check, enum doctor_level level, const char *text,
    const char *advice)
{
	struct doctor_finding f = { .check = check, .level = level };

	snprintf(f.text, sizeof(f.text), "%s", text);
	snprintf(f.advice, sizeof(f.advice), "%s", advice);
	found(arg, &f);
}

static void
found_warning(void *arg, const char *text, const char *advice)
{
	report(arg, "settings", DOCTOR_WARNING, text, advice);
}

/* Of the fallback, only the proof and what needs attention are shown. */
static void
found_at_fallback(void *arg, const struct doctor_finding *f)
{
	struct doctor_finding renamed = *f;

	if (f->level < DOCTOR_WARNING && strcmp(f->check, "run") != 0)
		return;
	renamed.check = "fallback";
	snprintf(renamed.text, sizeof(renamed.text), "%.20s: %.610s", f->check,
	    f->text);
	found(arg, &renamed);
}

static void
report_drawback(struct printing *p, const struct lock_backend *backend)
{
	const struct lock_request want = {
		.name = p->query.name_count > 0 ? p->query.names[0] : "",
		.endless = options_lease(p->o)->endless };
	const char *text =
	    backend->drawback != NULL ? backend->drawback(backend, &want) : NULL;

	if (text != NULL)
		found_warning(p, text, "");
}

/* C is the server, or the fallback. */
static void
examine(struct printing *p, const struct connection *c)
{
	const struct options_lease *lease = options_lease(p->o);
	bool fallback = c != p->query.server;
	struct session_settings settings =
	    connection_settings(c, lease->terms.io);
	struct options_setting url;
	struct doctor doctor = { .settings = &settings,
		.backend = c->backend,
		.url_from = setting_from(p->o, fallback ? "fallback" : "url", &url),
		.connect_ns = settings.connect_ns,
		.terms = lease->terms,
		.default_ttl = !options_given(p->o, OPTION_TTL),
		.endless = lease->endless,
		.found = fallback ? found_at_fallback : found,
		.arg = p };

	settings.name = p->query.name_count > 0 ? p->query.names[0] : NULL;
	doctor_run(&doctor);
}

static void
found_gap(void *arg, const struct platform_gap *gap)
{
	report(arg, "kernel", gap->fatal ? DOCTOR_PROBLEM : DOCTOR_WARNING,
	    gap->text, gap->advice);
}

static void
examine_all(struct printing *p)
{
	const struct query *q = &p->query;
	const struct connection *fallback = options_fallback(p->o);
	const struct doctor_flock link = {
		.name = q->name_count > 0 ? q->names[0] : "",
		.paths = options_text(p->o, OPTION_FLOCK_PATHS),
		.search = q->caller->search };

	options_warnings(p->o, found_warning, p);
	report_drawback(p, q->server->backend);
	examine(p, q->server);
	if (fallback->url != NULL)
		examine(p, fallback);
	platform_examine(found_gap, p);
	doctor_flock_examine(&link, found, p);
}

/* ------------------------------------------------------------------ */

static void
show_setting(struct printing *p, const struct options_setting *s, size_t width)
{
	size_t room = print_width(p->query.caller), indent = width + 2;
	size_t end = indent + VALUE_WIDTH, columns;
	struct text line = { 0 };

	if (p->query.json) {
		struct json j = print_json_object(&p->out, p->shown++);

		json_string(&j, "key", s->key);
		json_text(&j, "value", s->value, strlen(s->value));
		json_string(&j, "from", s->from);
		if (s->note[0] != '\0')
			json_string(&j, "note", s->note);
		json_close(&j, '{');
		return;
	}
	/* On a narrow terminal the last column moves to the left. */
	if (end + 2 + FROM_WIDTH > room)
		end = room > 2 + FROM_WIDTH ? room - 2 - FROM_WIDTH : 0;
	text_format(&line, "%-*s", (int)indent, s->key);
	text_escape(&line, s->value, strlen(s->value));
	columns = utf8_columns(text_string(&line), line.len);
	text_pad(&line, 2 + (columns < end ? end - columns : 0));
	PRINT(&line, span_of(s->from));
	if (s->note[0] != '\0')
		PRINT(&line, " (", span_of(s->note), ")");
	wrap_line(&p->out, &line, room, indent);
	text_free(&line);
}

static void
show_config(struct printing *p)
{
	struct options_setting s;
	size_t width = 0;

	for (size_t i = 0; options_setting(p->o, i, &s); i++)
		width = strlen(s.key) > width ? strlen(s.key) : width;
	for (size_t i = 0; options_setting(p->o, i, &s); i++)
		show_setting(p, &s, width);
}

int
cmd_doctor(const struct options *o)
{
	struct printing p = { .o = o, .query = query_of(o), .status = -1 };

	cmd_ignore_write_signals();
	if (options_flag(o, OPTION_SHOW_CONFIG))
		show_config(&p);
	else
		examine_all(&p);
	if (p.query.json && !p.query.quiet)
		print_json_last(&p.out, p.shown);
	print(&p);
	text_free(&p.out);
	return p.status != -1 ? p.status : p.problem ? CMD_NO : STATUS_OK;
}
