/* SPDX-License-Identifier: MIT */
/* The health and the schedule of a job, in words and as JSON. */
#ifndef HEALTH_H
#define HEALTH_H

struct json;
struct snapshot_pause;
struct text;
struct view;

/* "ok", "failed", ..., and its SGR colour; NULL without a schedule. */
const char *health_word(const struct view *v);
const char *health_colour(const struct view *v);
/* The word and its cause: "failed with status 3".  V must have a word. */
void health_explain(struct text *out, const struct view *v, bool in_colour);
/* What is broken; nothing if the job is not. */
void health_defect(struct text *out, const struct view *v);
/* "until 2026-11-21 05:00:00 UTC by ann@web1 (why)".  P must be current. */
void health_pause(struct text *out, const struct snapshot_pause *p);
/* "in 3h" or "2d ago".  V must have a next due time. */
void health_next_due(struct text *out, const struct view *v);

/* The lines of "status NAME"; none without a schedule. */
void health_details(struct text *out, const struct view *v, bool in_colour);
/* Members of an object that is open. */
void health_json(struct json *j, const struct view *v);
/* Only the member "pause", which is null unless P is current. */
void health_pause_json(struct json *j, const struct snapshot_pause *p);

#endif
