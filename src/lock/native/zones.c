/* SPDX-License-Identifier: MIT */
#include "lock/native/zones.h"

#include "base/text/span.h"
#include "lock/native/record.h"

struct entry {
	struct span rule;
	struct snapshot_text name, host;
};

/* Take "UNTIL RULE ZONE HOST" off LEFT.  Returns whether it still counts. */
static bool
take_entry(struct entry *e, struct snapshot_text *left, int64_t now_ms)
{
	struct snapshot_text line = record_until(left, '\n');
	int64_t until = record_number(&line);
	struct snapshot_text rule = record_until(&line, ' ');

	e->rule = (struct span){ rule.data, rule.len };
	e->name = record_until(&line, ' ');
	e->host = line;
	return until > now_ms && e->name.len > 0;
}

static struct snapshot_zone
copy_zone(struct snapshot *in, const struct entry *e)
{
	return (struct snapshot_zone){ .host = snapshot_copy(
					   in, e->host.data, e->host.len),
		.name = snapshot_copy(in, e->name.data, e->name.len) };
}

void
zones_apply(struct snapshot *in, struct snapshot_text text)
{
	struct entry first, other;

	if (!take_entry(&first, &text, in->now_ms))
		return;
	while (take_entry(&other, &text, in->now_ms)) {
		if (!span_equal(other.rule, first.rule)) {
			in->schedule.zones[0] = copy_zone(in, &first);
			in->schedule.zones[1] = copy_zone(in, &other);
			return;
		}
	}
}
