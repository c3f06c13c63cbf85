/* SPDX-License-Identifier: MIT */
#include <inttypes.h>

#include "base/schedule.h"
#include "base/table.h"
#include "cmd/print.h"
#include "cmd/state.h"
#include "cmd/status/status.h"
#include "lock/snapshot.h"
#include "options/options.h"

enum column {
	NAME,
	STATE,
	RUNNING,
	RESULT,
	HOST,
	RAN,
	SUCCESS,
	SKIP,
	HEALTH,
	NEXT,
	SCHEDULE,
	COLUMNS
};

static const struct table_column columns[COLUMNS] = {
	[NAME] = PRINT_NAME_COLUMN,
	[STATE] = { .title = "STATE", .yields = 2 },
	[RUNNING] = { .title = "RUNNING",
	    .right = true,
	    .yields = 2,
	    .stays_from = 80,
	    .sparse = true },
	[RESULT] = { .title = "LAST RESULT" },
	[HOST] = { .title = "HOST", .trims = 8, .yields = 5 },
	[RAN] = { .title = "RAN", .right = true, .yields = 6 },
	[SUCCESS] = { .title = "LAST SUCCESS", .right = true },
	[SKIP] = { .title = "LAST SKIP", .yields = 7 },
	[HEALTH] = { .title = "HEALTH", .sparse = true },
	[NEXT] = { .title = "NEXT DUE", .yields = 3, .sparse = true },
	[SCHEDULE] = { .title = "SCHEDULE",
	    .trims = 8,
	    .yields = 4,
	    .sparse = true },
};

const struct table status_job_table = { .columns = columns, .count = COLUMNS };

bool
status_job_is_damaged(const struct snapshot *lock)
{
	return lock->bad_key.len > 0 && !lock->foreign;
}

bool
status_job_is_known(const struct snapshot *lock)
{
	return lock->summary.known || lock->schedule.known ||
	       status_job_is_damaged(lock);
}

/* -1 if there is no such event.  The clock may have been set back since. */
static int64_t
age_ms(const struct snapshot *lock, const struct snapshot_event *e)
{
	if (e->count == 0)
		return -1;
	return lock->now_ms > e->at ? lock->now_ms - e->at : 0;
}

bool
status_job_is_stale(const struct snapshot *lock, const struct options *o)
{
	const struct snapshot_event *success = &lock->summary.success;
	const struct snapshot_schedule *s = &lock->schedule;

	if (o->check)
		return !s->known || s->overdue || s->failed;
	/* A time far ahead, from a wrong clock, proves nothing. */
	return success->count == 0 ||
	       imaxabs(lock->now_ms - success->at) > o->max_age_ms;
}

/* The word for the last result, or NULL. */
static const char *
result_word(const struct snapshot_summary *s)
{
	const struct snapshot_event *run = snapshot_last_run(s);

	if (run == NULL)
		return s->skip.count > 0 ? "skipped" : NULL;
	return run == &s->success ? "success" : "failure";
}

/* "success", "failure 2", "failure, vanished", "skipped" or "-". */
static void
put_result(struct text *out, const struct snapshot_summary *s)
{
	const char *word = result_word(s);

	text_put(out, word != NULL ? word : "-");
	if (snapshot_last_run(s) != &s->failure)
		return;
	if (s->failure.status >= 0)
		text_format(out, " %" PRId64, s->failure.status);
	else
		text_put(out, ", vanished");
}

static const char *
health_word(const struct snapshot_schedule *s)
{
	if (s->problem != NULL)
		return "broken";
	return s->overdue ? "overdue" : s->failed ? "failed" : "ok";
}

static void
put_next_due(struct text *out, const struct snapshot *lock)
{
	int64_t left = lock->schedule.next_due - lock->now_ms;

	if (left > 0)
		PRINT(out, "in ", AS_DURATION(left));
	else
		PRINT(out, AS_DURATION(-left), " ago");
}

static void
put_schedule(struct table_cell *row, const struct snapshot *lock)
{
	const struct snapshot_schedule *s = &lock->schedule;
	struct text *text = &row[SCHEDULE].text;
	size_t len;

	text_put(&row[HEALTH].text, health_word(s));
	row[HEALTH].colour = s->overdue || s->failed ? "31" : "32";
	if (s->next_due < 0)
		return;
	put_next_due(&row[NEXT].text, lock);
	print_text(text, s->text);
	len = text->len;
	PRINT(text, " (", s->zone, ")");
	row[SCHEDULE].optional[0] = (struct table_part){ len, text->len - len };
}

/* How long the oldest command under LOCK has run, if there is one. */
static void
put_running(struct text *out, const struct snapshot *lock)
{
	for (size_t i = 0; i < lock->holder_count && out->len == 0; i++) {
		const struct snapshot_holder *h = &lock->holders[i];

		if (h->kind == SNAPSHOT_COMMAND &&
		    (h->state == SNAPSHOT_HELD || h->state == SNAPSHOT_REVOKED))
			print_text(out, AS_DURATION(h->held_ms));
	}
}

int
status_job_row(struct table *t, const struct snapshot *lock)
{
	const struct snapshot_summary *s = &lock->summary;
	const struct snapshot_event *run = snapshot_last_run(s);
	struct table_cell *row = status_lock_begin_row(t, lock);

	if (row == NULL)
		return -1;
	put_running(&row[RUNNING].text, lock);
	put_result(&row[RESULT].text, s);
	if (run != NULL)
		row[RESULT].colour = run == &s->success ? "32" : "31";
	print_host_cell(&row[HOST], s->host);
	if (run != NULL)
		print_text(&row[RAN].text, AS_DURATION(run->ran_ms));
	if (s->success.count > 0)
		PRINT(&row[SUCCESS].text,
		    AS_DURATION(age_ms(lock, &s->success)), " ago");
	else if (s->known)
		text_put(&row[SUCCESS].text, "never");
	if (s->skip.count > 0)
		PRINT(&row[SKIP].text, AS_DURATION(age_ms(lock, &s->skip)),
		    " ago (", s->reason, ")");
	if (lock->schedule.known)
		put_schedule(row, lock);
	for (size_t i = 0; i < COLUMNS; i++) {
		if (row[i].text.len == 0)
			text_put(&row[i].text, "-");
	}
	return 0;
}

/* Why LOCK fails --check, before what the summary adds. */
static void
put_check(struct text *out, const struct snapshot *lock)
{
	const struct snapshot_schedule *s = &lock->schedule;
	char due[SCHEDULE_TIME];

	if (!s->known) {
		text_put(
		    out, lock->summary.known ? "it has no schedule; " : "");
	} else if (s->problem != NULL) {
		text_format(out, "%s; ", s->problem);
	} else if (s->overdue) {
		text_format(out, "overdue: due at %s, ",
		    schedule_time(due, s->next_due));
		put_next_due(out, lock);
		text_put(out, "; ");
	} else if (s->status < 0) {
		text_put(out, "failed: its last attempt vanished; ");
	} else {
		text_format(out, "failed with status %" PRId64 "; ", s->status);
	}
}

void
status_job_stale(
    struct text *out, const struct snapshot *lock, const struct options *o)
{
	const struct snapshot_summary *s = &lock->summary;
	char state[48];

	PRINT(out, AS_NAME(lock), ": ");
	if (o->check)
		put_check(out, lock);
	if (lock->bad_key.len > 0)
		print_problem(out, lock);
	else if (s->success.count > 0)
		PRINT(out, "last success ",
		    AS_DURATION(age_ms(lock, &s->success)), " ago");
	else
		text_put(out, status_job_is_known(lock) ? "no success is known"
							: "unknown job");
	if (snapshot_last_run(s) == &s->failure) {
		text_put(out, "; ");
		put_result(out, s);
		PRINT(out, " on ", s->host, " ",
		    AS_DURATION(age_ms(lock, &s->failure)), " ago");
	}
	if (s->skip.at > s->success.at)
		PRINT(out, "; skipped ", AS_DURATION(age_ms(lock, &s->skip)),
		    " ago (", s->reason, ")");
	if (snapshot_is_held(lock))
		text_format(
		    out, "; now %s", state_text(state, sizeof(state), lock));
	text_put(out, "\n");
}

static void
json_event(struct json *j, const char *key, const struct snapshot *lock,
    const struct snapshot_event *e)
{
	if (e->count == 0) {
		json_null(j, key);
		return;
	}
	json_open(j, key, '{');
	json_time(j, "time", e->at);
	json_number(j, "epoch", e->at / 1000);
	json_number(j, "age_ms", age_ms(lock, e));
	if (e == &lock->summary.skip) {
		print_json_text(j, "reason", lock->summary.reason);
	} else {
		json_number(j, "ran_ms", e->ran_ms);
		json_number(j, "status", e->status);
	}
	json_close(j, '{');
}

static void
json_schedule(struct json *j, const struct snapshot_schedule *s)
{
	json_string(j, "health", s->known ? health_word(s) : NULL);
	s = s->known ? s : &snapshot_no_schedule;
	print_json_text(j, "schedule", s->text);
	print_json_text(j, "zone", s->zone);
	json_number(j, "grace_ms", s->grace_ms);
	json_time(j, "last_due", s->claimed);
	json_time(j, "next_due", s->next_due);
}

void
status_job_json(struct json *j, const struct snapshot *lock)
{
	const struct snapshot_summary *s = &lock->summary;
	const struct snapshot_event *run = snapshot_last_run(s);

	json_text(j, "name", lock->name, lock->name_len);
	json_hex(j, "name_hex", lock->name, lock->name_len);
	json_string(j, "state", state_word(lock));
	json_number(j, "holder_count", lock->holder_total);
	json_number(j, "waiters", lock->waiting);
	json_string(j, "last_result", result_word(s));
	print_json_text(j, "host", s->host);
	json_number(j, "ran_ms", run != NULL ? run->ran_ms : -1);
	json_number(j, "status", run != NULL ? run->status : -1);
	json_event(j, "last_success", lock, &s->success);
	json_event(j, "last_failure", lock, &s->failure);
	json_event(j, "last_skip", lock, &s->skip);
	json_number(j, "successes", s->success.count);
	json_number(j, "failures", s->failure.count);
	json_number(j, "skips", s->skip.count);
	json_schedule(j, &lock->schedule);
}
