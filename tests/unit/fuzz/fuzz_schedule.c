/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=schedule limit=120 */
/*
 * Schedules and zones, from a user and from a server.  The input is the lines
 * SECONDS, ZONE and SCHEDULE, and then the text that the server has stored.  A
 * form feed separates its schedule from its pauses.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error/failure.h"
#include "base/time/schedule.h"
#include "cmd/health/view.h"
#include "cmd/status/status.h"
#include "fuzz.h"
#include "lock/connection.h"
#include "lock/native/claim.h"
#include "lock/native/record.h"

#define DAY 86400
#define MINUTE_MS 60000
/* Since 1980, no zone is off by seconds. */
#define FIRST_MS INT64_C(315532800000)

/* The search may miss a day with two clock changes, which no real zone has. */
static bool
changes_twice(const struct zone *zone, int64_t ms)
{
	char **environment = zone_enter(zone);
	int changes = 0;

	for (int64_t at = ms / 1000 - DAY; at < ms / 1000 + DAY; at += 60)
		changes += zone_offset(at) != zone_offset(at + 60);
	zone_leave(environment);
	return changes > 1;
}

static bool
agree(const struct schedule *s, int64_t one, int64_t other)
{
	return one == other || changes_twice(&s->zone, one) ||
	       changes_twice(&s->zone, other);
}

static void
check_due_times(const struct schedule *s, int64_t now)
{
	int64_t latest = schedule_latest(s, now), next = schedule_next(s, now);

	/* One expression that was never due makes the schedule invalid. */
	if (latest == -1 && span_has(s->text, ';'))
		return;
	if (latest != -1) {
		REQUIRE(latest >= 0 && latest <= now);
		REQUIRE(latest % MINUTE_MS == 0);
		REQUIRE(schedule_latest(s, latest) == latest);
		REQUIRE(schedule_next(s, latest - 1) == latest || latest == 0);
	}
	if (next != -1) {
		REQUIRE(next > now && next % MINUTE_MS == 0);
		REQUIRE(schedule_latest(s, next) == next);
	}
	/* Both directions agree that nothing lies between the two. */
	if (latest != -1 && next != -1) {
		REQUIRE(agree(s, schedule_next(s, latest), next));
		REQUIRE(agree(s, schedule_latest(s, next - 1), latest));
	}
}

static void
check_fields(const struct schedule *s)
{
	struct schedule again;

	REQUIRE(schedule_parse(&again, s->text, NULL) == 0);
	REQUIRE(schedule_same_fields(s, &again));
}

/* The stored text separates its words with blanks. */
static bool
is_word(const char *text)
{
	return *text != '\0' && strchr(text, ' ') == NULL &&
	       fuzz_is_printable(text, strlen(text), false);
}

/* A host that watches the job finds the due times of the host that runs it. */
static void
check_stored(const struct schedule *s, int64_t now)
{
	char text[CLAIM_ARGUMENT];
	struct snapshot in;

	REQUIRE(is_word(s->zone.name) && is_word(s->zone.rule));
	/* No option can have these values. */
	if (s->text.len > SCHEDULE_TEXT_MAX ||
	    memchr(s->text.at, '\0', s->text.len) != NULL)
		return;
	snprintf(text, sizeof(text),
	    "%" PRId64 " 1 0 7 id 0 0 - 0 - 300000 %s %s %.*s\nhost", now,
	    s->zone.rule, s->zone.name, SPAN_ARGS(s->text));
	snapshot_begin(&in, "job");
	in.now_ms = now;
	REQUIRE(!claim_parse(
	    &in, snapshot_string(&in, text), snapshot_string(&in, "")));
	REQUIRE(in.schedule.known && !view_of(&in).failed);
	REQUIRE(in.schedule.last.due == now);
	REQUIRE(in.schedule.next_due == schedule_next(s, now));
	snapshot_free(&in);
}

static void
check_hostile(struct span text, int64_t now)
{
	struct snapshot in;
	const struct snapshot_schedule *s = &in.schedule;
	struct span claims = record_until(&text, '\f');
	struct view view;
	struct text out = { 0 };
	struct json json = { .out = &out };

	snapshot_begin(&in, "job");
	in.now_ms = now;
	(void)claim_parse(&in, claims, text);
	view = view_of(&in);
	REQUIRE(s->known || (!view.overdue && !view.failed));
	if (s->known) {
		REQUIRE(s->next_due == -1 ||
			s->next_due > s->last.due - (s->last.count == 0));
		REQUIRE(view.overdue ==
			(s->next_due >= 0 && s->next_due + s->grace_ms < now));
		/* What cannot be read must not look healthy. */
		REQUIRE(s->text.len > 0 || view.failed);
	}
	json_open(&json, NULL, '{');
	status_lock_json(&json, &view);
	json_close(&json, '{');
	REQUIRE(fuzz_is_json(out.data, out.len));
	text_empty(&out);
	status_lock_details(&out, &(struct connection){ 0 }, &view, false);
	REQUIRE(fuzz_is_printable(out.data, out.len, true));
	text_free(&out);
	snapshot_free(&in);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct fuzz_input in = { data, size };
	size_t len;
	char *seconds = fuzz_word(&in, '\n', &len);
	char *zone = fuzz_word(&in, '\n', &len);
	char *word = fuzz_word(&in, '\n', &len), *text = fuzz_copy(word, len);
	int64_t now = (int64_t)(uint32_t)strtoull(seconds, NULL, 10) * 1000;
	struct failure f = { 0 };
	struct schedule s;

	now += now < FIRST_MS ? FIRST_MS : 0;
	if (schedule_parse(&s, (struct span){ text, len }, &f) == -1) {
		REQUIRE(f.status == STATUS_USAGE && f.text[0] != '\0');
	} else {
		check_fields(&s);
		/* The fuzzer must not open files outside of tzdata. */
		if (zone[strspn(zone, ":")] != '/' &&
		    zone_find(&s.zone, zone, NULL) == 0) {
			check_due_times(&s, now);
			check_stored(&s, now);
		}
	}
	check_hostile((struct span){ (const char *)in.data, in.size }, now);
	free(seconds);
	free(zone);
	free(word);
	free(text);
	return 0;
}
