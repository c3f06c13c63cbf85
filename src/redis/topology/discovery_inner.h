/* SPDX-License-Identifier: MIT */
/*
 * What the files of the discovery share, and nobody else sees:
 *
 *     discovery.c            rounds of questions to all hosts, and the vote
 *     discovery_sentinels.c  what only Sentinels need: epochs and failovers
 */
#ifndef DISCOVERY_INNER_H
#define DISCOVERY_INNER_H

#include <stdint.h>

#include "base/error/failure.h"
#include "base/error/result.h"
#include "base/time/deadline.h"
#include "redis/topology/sentinel.h"
#include "redis/url/url.h"

struct locator;
struct reply;
struct session;

/*
 * Only the Sentinel that leads a failover reports it, so after a majority the
 * others are waited for this long, and for a quarter of the time at most.  A
 * Sentinel that always answers later therefore delays every request.
 */
#define STRAGGLER_NS (250 * DEADLINE_MS)

/* One of the hosts, and what it says. */
struct asked {
	struct url url;
	struct session *session;
	bool ended;
	bool was_tried; /* it led us here the last time */
	bool certain;	/* of a cluster any node will do */
	char host[256]; /* the master, as it says; "" for none */
	char port[6];
	char data[41]; /* what tells a master's data from all others' */
	/* Of a Sentinel: */
	struct sentinel_view view;
	const char *words[3];
	bool address_only;  /* it is being asked GET-MASTER-ADDR-BY-NAME ... */
	bool restricted;    /* ... since SENTINEL MASTER is not permitted */
	bool outdated;	    /* its answer in this round was discarded */
	bool late;	    /* it has yet to answer in an earlier round */
	int64_t skip_until; /* it is not waited for before this */
	int64_t promoting_at; /* when it last reported a promotion */
};

struct discovery {
	bool running;
	bool heard;	 /* one of them has answered */
	bool no_cluster; /* as in the settings */
	bool elsewhere;	 /* whoever led us here was wrong */
	bool comparing;	 /* some are masters: are they the same one? */
	int64_t until;	 /* ... which who has not answered is waited for */
	int64_t began, deadline; /* of this round of questions */
	int64_t repeat_at;	 /* when the next one begins, in a failover */
	int64_t promoting_since; /* 0: the last round showed no promotion */
	int64_t epoch;		 /* of the configuration that "found" is from */
	int epoll;		 /* one descriptor for all their connections */
	int64_t wake_at;
	enum result result; /* why nobody is named, and in words */
	struct failure why;
	struct url found; /* locator->server, once it is known */
	int count;
	struct asked asked[URL_HOSTS_MAX];
};

/* Whether there is a master to fall back on if no Sentinel answers. */
bool discovery_has_fallback(const struct locator *locator);
/* Whether A names the master that was found last. */
bool discovery_is_found(const struct discovery *d, const struct asked *a);

/* As session_begin() and session_step(), for the questions of one round. */
void discovery_ask_sentinel(const struct locator *locator, struct asked *a);
enum result discovery_step_sentinel(const struct discovery *d, struct asked *a,
    struct reply **reply, struct failure *f);
/* Copy the master's address from its REPLY into A.  False if it has none. */
bool discovery_read_address(struct asked *a, const struct reply *reply);
/*
 * Before the vote: drop the answers from an outdated configuration.  Returns
 * how many this round has had.
 */
int discovery_discard_outdated(struct discovery *d);
/*
 * RESULT_OK: the vote counts.  Otherwise a replica is being promoted: PENDING
 * until the next round, or RETRY if there is no time for one.
 */
enum result discovery_end_round(struct locator *locator, struct failure *f);
/* Record what the Sentinels report about the elected master of EPOCH. */
void discovery_adopt(struct locator *locator, int64_t epoch);

#endif
