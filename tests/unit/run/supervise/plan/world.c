/* SPDX-License-Identifier: MIT */
#include "world.h"

struct world
world_new(
    const struct plan_policy *policy, const struct processes_traits *traits)
{
	struct world w = { .policy = policy,
		.traits = traits,
		.now = WORLD_BEGIN,
		.job.wstatus = -1,
		.sent_status = -1,
		.recorded_status = -1,
		.front_alive = true };

	world_renew(&w, false);
	return w;
}

enum server_lock
world_renew(struct world *w, bool stopping)
{
	const struct terms *t = &w->policy->terms;
	int64_t from = w->policy->losable ? w->now : DEADLINE_NEVER / 2;
	int64_t end = terms_lease_end(t, from);
	enum server_lock found =
	    server_renew(&w->server, from + t->ttl, stopping);

	if (found == SERVER_HELD) {
		w->renew_at = from + t->renew;
		w->lease = (struct plan_lease){ terms_term_at(t, end),
			end - t->slack, end };
	}
	return found;
}

bool
world_keeper_works(const struct world *w)
{
	return w->keeper == WORLD_KEEPER_RUNS && !w->in_exec;
}

bool
world_keeper_is_blocked(const struct world *w)
{
	return !world_keeper_works(w) && w->keeper != WORLD_KEEPER_SLOW &&
	       w->keeper != WORLD_KEEPER_GONE;
}
