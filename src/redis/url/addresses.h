/* SPDX-License-Identifier: MIT */
/*
 * The addresses of one server, and the one lookup that refreshes them.
 *
 * The lookup belongs to no request, so it outlives an attempt to connect that
 * times out: if the first name server is dead, glibc answers only after 5 s.  A
 * default connect timeout starts when the name first has addresses, but a
 * timeout or --wait that the user has set includes the lookup.  The old
 * addresses are used if a lookup fails, or takes longer than ADDRESSES_PROMPT.
 *
 * The process remembers its latest answer for each name, and its children
 * inherit that.  Otherwise each new session would wait for a slow name server
 * again.  So only one thread at a time may use this module.
 *
 * Steps of use: zero the struct and set lifetime_ns; addresses_update() before
 * each use of the list; addresses_cancel() at the end.
 */
#ifndef ADDRESSES_H
#define ADDRESSES_H

#include <stdint.h>

#include "base/time/deadline.h"
#include "redis/url/resolve.h"

/* A working name server answers within this time. */
constexpr int64_t ADDRESSES_PROMPT = 100 * DEADLINE_MS;
/* A lookup is abandoned after this time, whatever resolv.conf says. */
constexpr int64_t ADDRESSES_LOOKUP_LIMIT = 60'000 * DEADLINE_MS;

/* Only addresses.c writes to it. */
struct addresses {
	int64_t lifetime_ns;	  /* of an answer */
	struct resolve_list list; /* empty until a lookup has succeeded */
	int64_t fresh_until;	  /* DEADLINE_NEVER: the server has no name */
	struct resolve_helper lookup;
	int64_t lookup_began;
	struct addresses *next; /* in the process's list of lookups */
	const char *error;	/* a static text, once a lookup has failed */
};

/*
 * Take the result of the lookup, or begin one if the list is empty or no longer
 * fresh.  This never waits.  RESULT_PENDING: call again when lookup.fd is
 * readable.  RESULT_BROKEN: the lookup has failed.
 */
enum result addresses_update(struct addresses *a, const struct url *server);
/* When addresses_update() has work, for a caller that cannot poll lookup.fd. */
int64_t addresses_update_at(const struct addresses *a);
/* Make the next addresses_update() look the name up. */
void addresses_expire(struct addresses *a);
/* Start over for another SERVER, with the process's last answer of any age. */
void addresses_switch(struct addresses *a, const struct url *server);
/* End the lookup, and keep the list. */
void addresses_cancel(struct addresses *a);
/*
 * End all lookups of the process.  Call this before it starts a job or exits:
 * otherwise a helper process would become part of the job, or an orphan.
 */
void addresses_cancel_all(void);
/* Whether there are none yet, but a lookup may still bring them. */
bool addresses_are_awaited(const struct addresses *a);
bool addresses_contain(
    const struct addresses *a, const struct resolve_address *address);

/*
 * When a timeout starts that would start at BEGIN if names took no time: at the
 * last moment at which the process had to wait for a name's first addresses,
 * but at most ALLOWANCE_NS after BEGIN.
 */
int64_t addresses_timeout_start(int64_t begin, int64_t allowance_ns);

#endif
