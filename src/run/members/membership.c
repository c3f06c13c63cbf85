/* SPDX-License-Identifier: MIT */
#include "run/members/membership.h"

static bool
is_or_follows(const struct membership_facts *f, enum membership membership)
{
	return f->previous == membership || f->guardian == membership;
}

enum membership
membership_decide(const struct membership_facts *f)
{
	bool detached =
	    f->own_session || f->nohup || is_or_follows(f, MEMBERSHIP_DETACHED);

	if (f->essential)
		return MEMBERSHIP_ATTACHED;
	if (is_or_follows(f, MEMBERSHIP_DISMISSED) ||
	    (detached && f->dismissed) || (f->older && f->other_job) ||
	    f->later)
		return MEMBERSHIP_DISMISSED;
	if (is_or_follows(f, MEMBERSHIP_LEFT) || f->older)
		return MEMBERSHIP_LEFT;
	if (f->nested) /* it stands for steps, which must not follow it out */
		return MEMBERSHIP_DETACHED;
	/* design.md: an inner timeout */
	if (f->ending == ENDING_INNER_TIMEOUT &&
	    (detached || f->regrouped || f->descriptor))
		return f->regrouped ? MEMBERSHIP_DETACHED : MEMBERSHIP_LEFT;
	if (detached)
		return f->orphan && f->undisturbed ? MEMBERSHIP_LEFT
						   : MEMBERSHIP_DETACHED;
	/* A new orphan of a lingering job may stem from a detached process. */
	return ending_lingers(f->ending) && f->orphan && f->is_new
		   ? MEMBERSHIP_DETACHED
		   : MEMBERSHIP_ATTACHED;
}
