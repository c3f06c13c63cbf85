/* SPDX-License-Identifier: MIT */
#include "cmd/health/health.h"

#include <inttypes.h>

#include "base/time/schedule.h"
#include "cmd/health/retry.h"
#include "cmd/health/view.h"
#include "cmd/print/print.h"

static const struct {
	const char *word, *colour;
} healths[] = {
	[VIEW_UNSCHEDULED] = { NULL, NULL },
	[VIEW_OK] = { "ok", "32" },
	[VIEW_FAILED] = { "failed", "31" },
	[VIEW_OVERDUE] = { "overdue", "31" },
	[VIEW_PAUSED] = { "paused", "33" },
	[VIEW_BROKEN] = { "broken", "31" },
};

const char *
health_word(const struct view *v)
{
	return healths[v->health].word;
}

const char *
health_colour(const struct view *v)
{
	return healths[v->health].colour;
}

void
health_defect(struct text *out, const struct view *v)
{
	const struct snapshot_zone *zones = v->lock->schedule.zones;

	switch (v->defect) {
	case VIEW_SOUND:
		break;
	case VIEW_LOCK_DAMAGED:
		print_problem(out, v->lock);
		break;
	case VIEW_KEY_DAMAGED:
		PRINT(out, "its stored ", v->lock->damaged, " cannot be read");
		break;
	case VIEW_SCHEDULE_UNREADABLE:
		text_put(out, "its stored schedule cannot be read");
		break;
	case VIEW_CLAIM_AHEAD:
		text_put(
		    out, "its last due time is ahead of the server's clock");
		break;
	case VIEW_ZONES_DIFFER:
		PRINT(out, "the time zones of ", zones[0].host, " (",
		    zones[0].name, ") and ");
		PRINT(out, zones[1].host, " (", zones[1].name, ") differ");
		break;
	}
}

void
health_pause(struct text *out, const struct snapshot_pause *p)
{
	PRINT(out, "until ", AS_TIME(p->until), " UTC by ", p->by);
	if (p->why.len > 0)
		PRINT(out, " (", p->why, ")");
}

void
health_next_due(struct text *out, const struct view *v)
{
	int64_t left = v->lock->schedule.next_due - v->lock->now_ms;

	if (left > 0)
		PRINT(out, "in ", AS_DURATION(left));
	else
		PRINT(out, AS_DURATION(-left), " ago");
}

/* "2026-11-21 03:15 UTC, in 3h" */
static void
put_due_time(struct text *out, const struct view *v)
{
	char due[SCHEDULE_TIME];

	PRINT(out, schedule_time(due, v->lock->schedule.next_due), ", ");
	health_next_due(out, v);
}

void
health_explain(struct text *out, const struct view *v, bool in_colour)
{
	text_colour(out, in_colour ? health_colour(v) : NULL, health_word(v));
	switch (v->health) {
	case VIEW_UNSCHEDULED:
	case VIEW_OK:
		break;
	case VIEW_FAILED:
		if (v->lock->piled_up > 0)
			text_format(
			    out, ": " SNAPSHOT_PILE_FORMAT, v->lock->piled_up);
		else if (v->status < 0)
			text_put(out, ": its last attempt vanished");
		else
			text_format(out, " with status %" PRId64, v->status);
		break;
	case VIEW_OVERDUE:
		text_put(out, ": due at ");
		put_due_time(out, v);
		break;
	case VIEW_PAUSED:
		text_put(out, " ");
		health_pause(out, &v->lock->schedule.pause);
		break;
	case VIEW_BROKEN:
		text_put(out, ": ");
		health_defect(out, v);
		break;
	}
}

void
health_details(struct text *out, const struct view *v, bool in_colour)
{
	const struct snapshot_schedule *s = &v->lock->schedule;

	/* The state of a damaged lock says the same. */
	if (v->health == VIEW_UNSCHEDULED || v->defect == VIEW_LOCK_DAMAGED)
		return;
	text_put(out, "  health   ");
	health_explain(out, v, in_colour);
	text_put(out, "\n");
	if (v->source.file != NULL) {
		text_put(out, "  line     ");
		sources_describe(out, &v->source);
		text_put(out, "\n");
	}
	if (s->next_due < 0)
		return;
	PRINT(out, "  schedule ", s->text, " (", s->zone, ")\n  next due ");
	put_due_time(out, v);
	text_put(out, "\n");
}

void
health_pause_json(struct json *j, const struct snapshot_pause *p)
{
	if (!p->current) {
		json_null(j, "pause");
		return;
	}
	json_open(j, "pause", '{');
	print_json_text(j, "by", p->by);
	print_json_text(j, "reason", p->why);
	json_time(j, "until", p->until);
	json_close(j, '{');
}

void
health_json(struct json *j, const struct view *v)
{
	const struct snapshot_schedule *s = &v->lock->schedule;
	int64_t attempts_left = retry_attempts_left(v);

	json_string(j, "health", health_word(v));
	print_json_text(j, "schedule", s->text);
	print_json_text(j, "zone", s->zone);
	json_number(j, "grace_ms", s->grace_ms);
	json_time(j, "last_due", s->last.count > 0 ? s->last.due : -1);
	json_time(j, "next_due", s->next_due);
	health_pause_json(j, &s->pause);
	if (attempts_left > 0)
		json_number(j, "attempts_left", attempts_left);
	sources_json(j, &v->source);
}
