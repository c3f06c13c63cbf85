/* SPDX-License-Identifier: MIT */
#include "crontab/plan/pairing.h"

#include "base/span.h"

/* One --pause reaches the roster and its jobs at slightly different times. */
#define PAUSE_SKEW_MS 60000

/* The catalog has no commands, but a generated name begins with a program. */
static struct span
program_of(const char *name)
{
	struct span hash;

	return span_before_last(span_of(name), '-', &hash);
}

enum pairing_effect
pairing_judge(const struct pairing_facts *f)
{
	if (span_equal(program_of(f->name), program_of(f->counterpart)))
		return PAIRING_HARMLESS;
	if (f->paused_until > f->crontab_paused_until + PAUSE_SKEW_MS)
		return PAIRING_PAUSES;
	if (!f->is_due || f->crontab_paused_until != 0)
		return PAIRING_HARMLESS;
	if (f->transfer == PAIRING_TRANSFERRED)
		return f->claimed >= f->due ? PAIRING_SKIPS : PAIRING_HARMLESS;
	return f->transfer == PAIRING_POSTPONED ? PAIRING_DELAYS
						: PAIRING_REPLACES;
}
