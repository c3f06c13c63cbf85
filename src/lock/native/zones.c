/* SPDX-License-Identifier: MIT */
#include "lock/native/zones.h"

#include <string.h>

#include "base/time/schedule.h"
#include "lock/native/record.h"

struct entry {
	char rule[ZONE_TEXT], name[ZONE_TEXT];
	struct span host;
};

/* Take "UNTIL RULE ZONE HOST" off LEFT.  Returns whether it still counts. */
static bool
take_entry(struct entry *e, struct span *left, int64_t now_ms)
{
	struct span line = record_until(left, '\n');
	int64_t until = record_number(&line);

	record_take(e->rule, sizeof(e->rule), &line, ' ');
	record_take(e->name, sizeof(e->name), &line, ' ');
	e->host = line;
	return until > now_ms && e->name[0] != '\0';
}

static struct snapshot_zone
describe(struct snapshot *in, const struct entry *e, const struct entry *other)
{
	char label[ZONE_LABEL];

	zone_label(label, e->name, e->rule, other->name);
	return (struct snapshot_zone){
		.host = snapshot_copy(in, e->host.at, e->host.len),
		.name = snapshot_string(in, label),
	};
}

static uint64_t
fingerprint_of(const struct snapshot *in, const struct entry *e)
{
	return zone_fingerprint(e->name, e->rule,
	    schedule_cycle(in->schedule.text, SCHEDULE_NO_CYCLE), in->now_ms);
}

void
zones_apply(struct snapshot *in, struct span text)
{
	struct entry first, other;
	char equivalent[ZONE_TEXT] = "";
	uint64_t fingerprint = 0; /* of the first, once it is needed */

	if (!take_entry(&first, &text, in->now_ms))
		return;
	while (take_entry(&other, &text, in->now_ms)) {
		if (strcmp(other.rule, first.rule) == 0 ||
		    strcmp(other.rule, equivalent) == 0)
			continue;
		if (fingerprint == 0)
			fingerprint = fingerprint_of(in, &first);
		if (fingerprint_of(in, &other) != fingerprint) {
			in->schedule.zones[0] = describe(in, &first, &other);
			in->schedule.zones[1] = describe(in, &other, &first);
			return;
		}
		memcpy(equivalent, other.rule, sizeof(equivalent));
	}
}
