/* SPDX-License-Identifier: MIT */
#include "renewer.h"

enum plan_lock
renewer_translate(enum server_lock found)
{
	if (found == SERVER_RESET || found == SERVER_RESET_NOW)
		return PLAN_RESET;
	return found == SERVER_TAKEN || found == SERVER_EXPIRED ? PLAN_LOST
								: PLAN_HELD;
}

static struct renewer_news
renew_for_job(struct renewer *r, struct world *w)
{
	bool patient = r->mode == PLAN_RENEW_HOLD && !w->policy->warn_only &&
		       w->policy->stop_timeout != w->policy->terms.kill_after;
	enum server_lock found = SERVER_NO_REPLY;

	if (w->now >= w->renew_at && w->now < w->lease.term_at)
		found = world_renew(w, r->stopping);
	else if (r->mode == PLAN_RENEW_HOLD) /* it is subscribed */
		found = server_inspect(&w->server);
	if (found == SERVER_HELD || found == SERVER_NO_REPLY ||
	    (found == SERVER_RESET && r->stopping))
		return (struct renewer_news){ .kind = PLAN_ON_TIME };
	if (r->confirms)
		patient = found == SERVER_RESET && w->now < w->lease.term_at &&
			  world_renew(w, true) == SERVER_HELD;
	if (patient && !r->stopping && renewer_translate(found) == PLAN_RESET) {
		r->stopping = true;
		return (
		    struct renewer_news){ PLAN_ON_LOSS, PLAN_RESET_PENDING };
	}
	r->running = false;
	if (found == SERVER_RELEASED)
		return (struct renewer_news){ PLAN_ON_RETURNED, PLAN_LOST };
	return (struct renewer_news){ PLAN_ON_LOSS, renewer_translate(found) };
}

static struct renewer_news
renew_for_survivors(struct renewer *r, struct world *w)
{
	enum server_lock found;

	if (r->answered && w->now < w->renew_at)
		return (struct renewer_news){ .kind = PLAN_ON_TIME };
	found = world_renew(w, true);
	if (found == SERVER_NO_REPLY && w->now < w->lease.end) {
		if (r->answered)
			return (struct renewer_news){ .kind = PLAN_ON_TIME };
		found = SERVER_HELD;
	}
	r->answered = true;
	r->running = found == SERVER_HELD;
	return (struct renewer_news){ PLAN_ON_KEEPING,
		r->running ? PLAN_HELD : PLAN_LOST };
}

struct renewer_news
renewer_run(struct renewer *r, struct world *w, enum plan_renewal mode)
{
	if (mode != r->mode && !(r->running && w->renewal_hangs))
		*r = (struct renewer){ .mode = mode,
			.confirms = r->confirms,
			.running = mode != PLAN_RENEW_OFF };
	if (!r->running || w->renewal_hangs)
		return (struct renewer_news){ .kind = PLAN_ON_TIME };
	if (w->sent_status != w->recorded_status && w->now < w->lease.term_at &&
	    world_renew(w, r->stopping) == SERVER_HELD) {
		w->recorded_status = w->sent_status;
		return (struct renewer_news){ .kind = PLAN_ON_RECORDED };
	}
	return mode == PLAN_RENEW_OUTLAST ? renew_for_survivors(r, w)
					  : renew_for_job(r, w);
}

int64_t
renewer_wake_at(const struct renewer *r, const struct world *w)
{
	return r->running && w->renew_at > w->now ? w->renew_at
						  : DEADLINE_NEVER;
}
