/* SPDX-License-Identifier: MIT */
#include "lock/expiry.h"

/*
 * To stop a tree is to wake up, to find it, and to wait until it has ended:
 * its dying took up to so many times as long as finding it.
 */
static constexpr int DYING = 16;
/* One wake-up may be later than another. */
static constexpr int LATENESS = 4;
/* Load explains a walk that takes so many times its processor time. */
static constexpr int SLOWDOWN = 4;
/* Stands for never, but sums with it do not overflow. */
static constexpr int64_t FAR = DEADLINE_NEVER / 2;

void
expiry_init(struct expiry *e, const struct terms *t, int64_t lease_end)
{
	*e = (struct expiry){ .terms = *t, .end = lease_end };
}

int64_t
expiry_end(const struct expiry *e)
{
	return deadline_min(atomic_load(&e->end), FAR);
}

int64_t
expiry_renew_at(const struct expiry *e)
{
	return expiry_end(e) - terms_lease_end(&e->terms, 0) + e->terms.renew;
}

/*
 * How long before the lease's end a command has to be told to stop, if it is to
 * have GRACE before it is killed.  But the last renewal keeps all of its time,
 * even if we wake up as late as we ever did of late.
 */
static int64_t
needed(const struct expiry *e, int64_t grace)
{
	int64_t most = deadline_max(e->terms.kill_after,
	    terms_spare(&e->terms) - LATENESS * atomic_load(&e->late));

	return e->terms.slack +
	       deadline_min(atomic_load(&e->stopping) + grace, most);
}

int64_t
expiry_dead_at(const struct expiry *e)
{
	return e->advisory ? FAR : expiry_end(e);
}

int64_t
expiry_term_at(const struct expiry *e)
{
	return expiry_dead_at(e) - needed(e, e->terms.kill_after);
}

int64_t
expiry_kill_at(const struct expiry *e)
{
	return expiry_dead_at(e) - needed(e, 0);
}

/* The middle one of three, so that one pause of the host does not count. */
static int64_t
usual(int64_t last[2], int64_t now)
{
	int64_t a = last[0], b = last[1];

	last[0] = b;
	last[1] = now;
	return deadline_max(
	    deadline_min(a, b), deadline_min(deadline_max(a, b), now));
}

void
expiry_rehearsed(struct expiry *e, int64_t late, struct expiry_cost found)
{
	/* A pause uses no processor, so a grown tree can count at once. */
	int64_t finding = deadline_max(usual(e->last_found, found.elapsed),
	    deadline_min(found.elapsed, SLOWDOWN * found.used));

	atomic_store(&e->late,
	    deadline_max(late, deadline_max(e->last_late[0], e->last_late[1])));
	atomic_store(&e->stopping,
	    LATENESS * usual(e->last_late, late) + DYING * finding);
}

int64_t
expiry_needs_ttl_ms(const struct expiry *e)
{
	int64_t stopping = atomic_load(&e->stopping);
	int64_t needs_ms =
	    (stopping + LATENESS * atomic_load(&e->late)) / DEADLINE_MS + 1;

	if (needed(e, 0) >= e->terms.slack + stopping)
		return 0;
	/* A longer lease may come with a longer I/O timeout. */
	return deadline_max(terms_smallest_ttl_ms(needs_ms, -1),
	    terms_smallest_ttl_ms(needs_ms, e->terms.io / DEADLINE_MS));
}

bool
expiry_extend(struct expiry *e, int64_t lease_end, int64_t now)
{
	if (now >= expiry_term_at(e))
		return false;
	atomic_fetch_add(&e->extended, lease_end > atomic_load(&e->end));
	expiry_move(e, lease_end);
	return true;
}

void
expiry_move(struct expiry *e, int64_t lease_end)
{
	int64_t old = atomic_load(&e->end);

	while (old < lease_end &&
	       !atomic_compare_exchange_weak(&e->end, &old, lease_end))
		;
}
