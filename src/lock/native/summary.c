/* SPDX-License-Identifier: MIT */
#include "lock/native/summary.h"

#include "base/limits.h"
#include "base/number.h"
#include "base/status.h"
#include "lock/native/record.h"

/* "COUNT AT RAN DETAIL": returns DETAIL. */
static struct snapshot_text
take_event(struct snapshot_event *e, struct snapshot_text *left)
{
	struct snapshot_text detail;

	e->count = record_number(left);
	e->at = record_number(left);
	e->ran_ms = record_number(left);
	detail = record_until(left, ' ');
	e->status = number_parse(detail.data, detail.len, LIMIT_NUMBER);
	if (e->count <= 0 || e->at < 0)
		*e = snapshot_no_event;
	return detail;
}

void
summary_parse(struct snapshot_summary *s, struct snapshot_text text)
{
	(void)take_event(&s->success, &text);
	(void)take_event(&s->failure, &text);
	s->reason = take_event(&s->skip, &text);
	s->host = text;
	s->known = s->success.count + s->failure.count + s->skip.count > 0;
}

bool
summary_add(struct snapshot_summary *s, const struct record *r, int64_t now_ms)
{
	bool released = r->state == 'e';
	int64_t status = released || r->status < 0 ? r->status : STATUS_LOST;
	struct snapshot_event *e = status == 0 ? &s->success : &s->failure;
	const struct snapshot_event *last = snapshot_last_run(s);

	if (r->keep < 0 || r->summary_ms < 0 || !record_has_begun(r))
		return true;
	if (!released && r->ends > now_ms) {
		s->known = s->known || r->summary_ms > 0;
		return true;
	}
	if (r->summary_ms == 0 || now_ms - r->ends >= r->summary_ms)
		return false;
	/* After the clock was set back, an older record has the later end. */
	if (r->ends > now_ms)
		return true;
	/* The stored host may be cut. */
	if (last == NULL || r->ends > last->at ||
	    (e == last && r->ends == e->at))
		s->host = r->owner.host;
	/* A failed start leaves the record of an earlier run in place. */
	if (r->ends <= e->at)
		return status != 0 || last != e;
	*e = (struct snapshot_event){ .count = e->count > 0 ? e->count : 1,
		.at = r->ends,
		.ran_ms = r->ran_ms,
		.status = status };
	s->known = true;
	return status != 0;
}
