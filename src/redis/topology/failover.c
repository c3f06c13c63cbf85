/* SPDX-License-Identifier: MIT */
#include "redis/topology/failover.h"

#include <string.h>

#include "base/text/number.h"
#include "redis/session/session_inner.h"

#define SETTING_MAX_MS INT32_MAX

/* The defaults of Redis and Valkey. */
#define DOWN_AFTER_MS 30000
#define NODE_TIMEOUT_MS 15000

/* A ping period, an election and a promotion, then our own retry. */
#define SENTINEL_EXTRA_MS 5000
/* An election, then our own retry. */
#define CLUSTER_EXTRA_MS 2000

static struct failover
from_setting(const char *name, int64_t ms, int64_t default_ms)
{
	bool assumed = ms <= 0 || ms > SETTING_MAX_MS;

	return (struct failover){ .setting = name,
		.setting_ms = assumed ? default_ms : ms,
		.assumed = assumed };
}

struct failover
failover_of_cluster(struct session *s, int64_t deadline)
{
	static const char *const argv[] = { "CONFIG", "GET",
		"cluster-node-timeout" };
	const struct session_request request = { .kind = SESSION_ASK,
		.argc = 3,
		.argv = argv,
		.deadline = deadline };
	struct reply *reply = NULL;
	struct failover f;
	const char *text;
	int64_t ms;

	(void)session_call(s, &request, &reply, NULL);
	text = reply_hello(reply, argv[2]);
	ms = number_parse(text, strlen(text), SETTING_MAX_MS);
	reply_free(reply);
	f = from_setting(argv[2], ms, NODE_TIMEOUT_MS);
	/*
	 * Up to half a timeout passes before a hung node is pinged, and another
	 * half before a majority has heard of the failure.
	 */
	f.outage_ms = 2 * f.setting_ms + CLUSTER_EXTRA_MS;
	/* It pings as late, and refuses writes a timeout after that. */
	f.cut_off_ms = f.setting_ms + f.setting_ms / 2;
	return f;
}

struct failover
failover_estimate(struct session *s, int64_t deadline)
{
	struct failover f = { 0 };

	if (session_has_sentinels(s)) {
		f = from_setting("down-after-milliseconds",
		    s->locator->sentinels.down_after_ms, DOWN_AFTER_MS);
		f.outage_ms = f.setting_ms + SENTINEL_EXTRA_MS;
	} else if (s->locator->cluster) {
		f = failover_of_cluster(s, deadline);
	}
	return f;
}
