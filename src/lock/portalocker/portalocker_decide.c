/* SPDX-License-Identifier: MIT */
#include <string.h>

#include "lock/portalocker/portalocker.h"

/* Two may have chosen the same token. */
static int
compare(
    const struct portalocker_answer *a, const struct portalocker_stand *stand)
{
	int order = strcmp(a->id, stand->id);

	if (order == 0)
		order = strcmp(a->owner.host, stand->owner->host);
	if (order == 0)
		order = strcmp(a->owner.pid, stand->owner->pid);
	return order;
}

void
portalocker_count(struct portalocker_round *round,
    const struct portalocker_stand *stand, const struct portalocker_answer *a)
{
	int order = compare(a, stand);
	bool lower = order < 0;

	round->answers++;
	if (stand->held && order == 0)
		return;
	if (a->mode == PORTALOCKER_PENDING || a->claims) {
		/*
		 * Who is outside lets everybody go first who is about to get
		 * it. Of those inside the lowest id does, as among
		 * portalockers.
		 */
		if (stand->inside ? lower && a->elected : lower || a->elected)
			round->ahead++;
		else if (a->claims)
			round->claims++;
		return;
	}
	if (a->mode == PORTALOCKER_SHARED)
		round->readers++;
	else
		round->holders++;
	if (!round->holder.known)
		round->holder = *a;
}

enum portalocker_advice
portalocker_decide(const struct portalocker_round *round,
    const struct portalocker_stand *stand)
{
	int64_t waiters = round->answers - round->holders - round->readers;

	if (round->others == 0)
		return PORTALOCKER_TAKE;
	if (round->holders > 0 || round->ahead > 0 ||
	    (stand->shared && waiters > 0))
		return PORTALOCKER_WAIT;
	if (round->answers < round->others)
		return PORTALOCKER_UNSURE;
	if (stand->shared)
		return PORTALOCKER_TAKE;
	if (round->readers > 0)
		return PORTALOCKER_QUEUE;
	/*
	 * Others want it as well, come and go, and we would never be alone. But
	 * all of them have heard that we have it.
	 */
	if (!stand->inside || (stand->proven && round->claims == 0))
		return PORTALOCKER_TAKE;
	return PORTALOCKER_UNSURE;
}
