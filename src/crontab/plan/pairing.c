/* SPDX-License-Identifier: MIT */
#include "crontab/plan/pairing.h"

#include "crontab/parse/name.h"

/* One --pause reaches the roster and its jobs at slightly different times. */
#define PAUSE_SKEW_MS 60000

enum pairing_effect
pairing_judge(const struct pairing_facts *f)
{
	/*
	 * The catalog has no commands, but these names have the programs.  They
	 * have only the first, without its directory, so "artisan a" in place
	 * of "artisan b" gets no warning.
	 */
	if (span_equal(
		name_without_hash(f->name), name_without_hash(f->counterpart)))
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
