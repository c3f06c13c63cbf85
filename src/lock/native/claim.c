/* SPDX-License-Identifier: MIT */
#include "lock/native/claim.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/error/limits.h"
#include "base/error/status.h"
#include "base/text/quote.h"
#include "base/time/duration.h"
#include "lock/lock.h"
#include "lock/native/pauses.h"
#include "lock/native/record.h"
#include "redis/session/reply.h"

/* Places of the words in replies. */
enum { CLAIMED_DUE = 1, CLAIMED_COUNT, CLAIMED_STATUS };
enum { AHEAD_NOW = 1 };
enum { ELSEWHERE_HOST = 1 };
enum { PAUSED_UNTIL = 1, PAUSED_BY };

struct definition {
	int64_t grace_ms;
	char rule[ZONE_TEXT], zone[ZONE_TEXT];
	struct schedule schedule; /* without its zone */
	struct span host;
	int64_t since;	  /* no earlier time is due; -1: any may be */
	int64_t attempts; /* only with "since" */
	struct snapshot_result result;
};

/* A rerun may have any command, and a crontab has one for each name. */
static char *
list_programs(char dst[static PROGRAMS_SIZE], const struct lock_request *want)
{
	dst[0] = '\0';
	if (want->rerun || want->keeps_definition)
		return dst;
	return programs_list(dst, want->argv);
}

void
claim_format(char dst[static CLAIM_ARGUMENT], const struct claim_call *call)
{
	const struct schedule *s = call->schedule;
	char bounds[48] = "";
	size_t len;

	if (s != NULL)
		snprintf(bounds, sizeof(bounds), "/%" PRId64 "/%" PRId64,
		    call->expected_ms,
		    (schedule_latest(s, call->due_ms - 1) + call->due_ms) / 2);
	len = (size_t)snprintf(dst, CLAIM_ARGUMENT, "%" PRId64 "%s %d%s ",
	    call->due_ms, bounds, call->attempts, call->one_host ? "h" : "");
	if (s != NULL)
		len += (size_t)snprintf(dst + len, CLAIM_ARGUMENT - len,
		    "%" PRId64 " %s %s %.*s", call->grace_ms, s->zone.rule,
		    s->zone.name, SPAN_ARGS(s->text));
	snprintf(dst + len, CLAIM_ARGUMENT - len, "\n%.64s\n%s", call->host,
	    call->programs);
}

void
claim_argument(char dst[static CLAIM_ARGUMENT], const struct lock_request *want)
{
	char programs[PROGRAMS_SIZE];
	struct claim_call call = { .due_ms = want->due_ms,
		.grace_ms = want->grace_ms,
		.one_host = want->one_host };

	dst[0] = '\0';
	if (want->schedule == NULL)
		return;
	call.schedule = want->keeps_definition ? NULL : want->schedule;
	call.attempts = want->rerun ? 0 : want->attempts;
	if (call.schedule != NULL)
		call.expected_ms =
		    schedule_next(call.schedule, want->due_ms) + want->grace_ms;
	call.host = want->owner->host;
	call.programs = list_programs(programs, want);
	claim_format(dst, &call);
}

bool
claim_is_refusal(const char *word)
{
	return span_is_listed("claimed paused ahead elsewhere", span_of(word));
}

static void
explain_pause(const char *due, const struct reply *r, struct failure *f)
{
	struct span by = record_at(r, PAUSED_BY);
	char until[SCHEDULE_TIME], who[512];

	schedule_time(until, reply_integer(reply_at(r, PAUSED_UNTIL), 0));
	if (by.len > 0)
		failure_set(f, STATUS_BUSY, "the job is paused until %s%s",
		    until, record_reset_by(who, sizeof(who), by));
	else
		failure_set(f, STATUS_BUSY,
		    "the job was paused at its due time %s", due);
}

enum result
claim_refusal(
    const struct lock_request *want, const struct reply *r, struct failure *f)
{
	struct span word = record_at(r, CLAIMED_DUE);
	const char *status = reply_text(reply_at(r, CLAIMED_STATUS));
	int64_t count = reply_integer(reply_at(r, CLAIMED_COUNT), 0);
	int64_t last = record_number(&word);
	char due[SCHEDULE_TIME], other[SCHEDULE_TIME];

	schedule_time(due, want->due_ms);
	if (strcmp(reply_word(r), "ahead") == 0)
		return lock_fail(f, STATUS_USAGE,
		    "the due time %s is %s ahead of the server's clock: "
		    "correct the clock of this host or of the server",
		    due,
		    duration_format(other, sizeof(other),
			want->due_ms -
			    reply_integer(reply_at(r, AHEAD_NOW), 0)));
	if (strcmp(reply_word(r), "paused") == 0)
		explain_pause(due, r, f);
	else if (strcmp(reply_word(r), "elsewhere") == 0)
		failure_set(f, STATUS_BUSY,
		    "the line still runs on host %.64s, where its flock cannot "
		    "see this host",
		    reply_text(reply_at(r, ELSEWHERE_HOST)));
	else if (want->rerun)
		failure_set(f, STATUS_BUSY,
		    "an attempt for the due time %s is running",
		    schedule_time(other, last));
	else if (last < want->due_ms)
		failure_set(f, STATUS_BUSY,
		    "it was due at %s, but a host in another time zone has "
		    "claimed it for %s",
		    due, schedule_time(other, last));
	else if (last > want->due_ms)
		failure_set(f, STATUS_BUSY,
		    "it was due at %s, but the later due time %s is claimed",
		    due, schedule_time(other, last));
	else if (strcmp(status, "0") == 0 || strcmp(status, "-") == 0)
		failure_set(f, STATUS_BUSY,
		    "the due time %s is claimed by a run that has %s", due,
		    *status == '0' ? "succeeded" : "reported no result");
	else
		failure_set(f, STATUS_BUSY,
		    "the due time %s is claimed: its attempt %" PRId64
		    " of %d failed with status %.3s",
		    due, count, want->attempts, status);
	return RESULT_NEEDLESS;
}

/* "HOST", or "HOST since TIME/ATTEMPTS". */
static void
parse_origin(struct definition *d, struct span line)
{
	struct span host, time, attempts;

	d->host = line;
	d->since = -1;
	d->attempts = 0;
	host = span_before_last(d->host, ' ', &time);
	if (!span_strip_suffix(&host, " since"))
		return;
	d->host = host;
	time = span_until(time, "/", &attempts);
	d->since = record_time(&time);
	attempts = span_from(attempts, 1);
	d->attempts = record_number(&attempts);
}

static bool
parse_definition(struct definition *d, struct span text)
{
	struct span line = record_until(&text, '\n');

	parse_origin(d, record_until(&text, '\n'));
	d->result.at = record_time(&text);
	d->result.status = record_number(&text);
	d->grace_ms = record_number(&line);
	record_take(d->rule, sizeof(d->rule), &line, ' ');
	record_take(d->zone, sizeof(d->zone), &line, ' ');
	return d->grace_ms >= 0 &&
	       schedule_parse(&d->schedule, line, NULL) == 0;
}

static bool
has_same_due_times(const struct lock_request *want, const struct definition *d)
{
	const struct zone *z = &want->schedule->zone;
	struct zone_cycle cycle =
	    schedule_cycle(d->schedule.text, SCHEDULE_NO_CYCLE);

	return schedule_same_fields(want->schedule, &d->schedule) &&
	       (strcmp(z->rule, d->rule) == 0 ||
		   zone_fingerprint(z->name, z->rule, cycle, want->due_ms) ==
		       zone_fingerprint(d->zone, d->rule, cycle, want->due_ms));
}

static void
compare_definition(const struct lock_request *want, struct span definition,
    struct failure *warning)
{
	const struct schedule *s = want->schedule;
	char own[ZONE_LABEL], other[ZONE_LABEL];
	struct definition d;

	if (!parse_definition(&d, definition) || has_same_due_times(want, &d))
		return;
	zone_label(own, s->zone.name, s->zone.rule, d.zone);
	zone_label(other, d.zone, d.rule, s->zone.name);
	if (schedule_same_fields(s, &d.schedule))
		failure_set(warning, STATUS_CONFIG,
		    "the time zone is %s here, but host %.*s has used %s; give "
		    "all hosts one zone, or begin the schedule with CRON_TZ",
		    own, SPAN_ARGS(d.host), other);
	else
		failure_set(warning, STATUS_CONFIG,
		    "the schedule is now '%.*s' (%s), but host %.*s has used "
		    "'%.*s' (%s); while hosts disagree, the job runs at the "
		    "times of both",
		    SPAN_ARGS(s->text), s->zone.name, SPAN_ARGS(d.host),
		    SPAN_ARGS(d.schedule.text), d.zone);
}

/*
 * Arguments are not compared, because they may contain a date.  A line that has
 * only gained or lost a program is still the same job.
 */
static void
compare_programs(const struct lock_request *want, struct span claimed,
    struct failure *warning)
{
	char list[PROGRAMS_SIZE], name[QUOTE_SIZE];
	struct span own = span_of(list_programs(list, want));
	struct span ours = programs_missing(own, claimed);
	struct span theirs = programs_missing(claimed, own);

	if (ours.len == 0 || theirs.len == 0)
		return;
	failure_set(warning, STATUS_CONFIG,
	    "this host has claimed the due time for '%.*s', not for '%.*s'; to "
	    "run both in turn, give one of them another NAME and --with %s, "
	    "and give both -w 1h",
	    SPAN_ARGS(theirs), SPAN_ARGS(ours),
	    quote_word(name, want->name, "THIS_NAME"));
}

void
claim_compare(const struct lock_request *want, const struct reply *r,
    struct failure *warning)
{
	size_t count = reply_count(r);
	struct span claimed;

	if (count < 3)
		return;
	compare_definition(want, record_at(r, count - 1), warning);
	claimed = span_of(reply_text(reply_at(r, count - 2)));
	if (claimed.len > 0)
		compare_programs(want, claimed, warning);
}

/* Returns whether it is well formed. */
static bool
take_claim(struct snapshot_claim *c, struct span *left)
{
	struct span id;

	c->due = record_number(left);
	c->count = record_number(left);
	c->status = record_number(left);
	c->fence = record_number(left);
	id = record_until(left, ' ');
	if (c->due < 0 || c->count < 0 || c->fence < 0 || id.len == 0)
		return false;
	(void)record_until(&id, '/');
	c->was_stopped = span_is(id, "stopped");
	c->tolerated_status = record_number(&id);
	return true;
}

bool
claim_is_of_crontab(struct span text)
{
	struct definition d;

	(void)record_until(&text, '\n');
	parse_origin(&d, record_until(&text, '\n'));
	return d.since >= 0;
}

bool
claim_parse(struct snapshot *in, struct span text, struct span pauses)
{
	struct snapshot_schedule *s = &in->schedule;
	struct snapshot_claim last, before;
	struct definition d;
	bool stored = text.len > 0;
	bool valid = take_claim(&last, &text) && take_claim(&before, &text);
	bool may_be_retried = valid && last.count > 0 && last.status != 0;

	/* A retired job has no definition. */
	s->dropped = valid && text.len == 0 && last.fence == in->fence;
	if (!stored || (valid && text.len == 0))
		return false;
	s->known = true;
	if (!valid || !parse_definition(&d, text) ||
	    zone_find_remote(&d.schedule.zone, d.zone, d.rule) == -1)
		return false;
	s->text = snapshot_copy(in, d.schedule.text.at, d.schedule.text.len);
	s->zone = snapshot_string(in, d.zone);
	s->grace_ms = d.grace_ms;
	s->of_crontab = d.since >= 0;
	s->since = d.since;
	s->attempts = d.attempts;
	if (may_be_retried)
		s->superseded_at = schedule_next(&d.schedule, last.due);
	s->last = last;
	s->before = before;
	s->result = d.result;
	/* Before the first claim, the stored time is that of the first call. */
	s->next_due = schedule_next(&d.schedule,
	    d.since > last.due ? d.since - 1 : last.due - (last.count == 0));
	pauses_apply(in, &d.schedule, pauses);
	return may_be_retried ||
	       (d.result.at >= last.fence / 1000 && d.result.status != 0);
}
