/* SPDX-License-Identifier: MIT */
#include "redis/topology/sentinel.h"

#include <string.h>

#include "base/error/limits.h"
#include "base/text/number.h"
#include "base/time/deadline.h"
#include "redis/session/reply.h"

/* An age must not overflow in nanoseconds. */
#define AGE_MAX_MS INT32_MAX

static int64_t
number_field(const struct reply *reply, const char *name)
{
	const char *text = reply_hello(reply, name);

	return number_parse(text, strlen(text), LIMIT_NUMBER);
}

struct sentinel_view
sentinel_read(const struct reply *reply)
{
	const char *state = reply_hello(reply, "failover-state");
	int64_t age_ms = number_field(reply, "role-reported-time");
	struct sentinel_view view = { .failover = SENTINEL_STABLE,
		.epoch = number_field(reply, "config-epoch"),
		.down_after_ms = number_field(reply, "down-after-milliseconds"),
		.replicas = number_field(reply, "num-slaves") };

	if (strcmp(state, "reconf_slaves") == 0 ||
	    strcmp(state, "update_config") == 0)
		view.failover = SENTINEL_PROMOTED;
	else if (strstr(reply_hello(reply, "flags"), "failover_in_progress"))
		view.failover = SENTINEL_PROMOTING;
	else if (age_ms > 0) /* in a failover it is that of the old master */
		view.age_ms = deadline_min(age_ms, AGE_MAX_MS);
	return view;
}

bool
sentinel_address(
    const struct reply *reply, const char **host, const char **port)
{
	bool pair = reply_count(reply) == 2;

	*host = pair ? reply_word(reply) : reply_hello(reply, "ip");
	if (**host == '\0')
		return false;
	*port =
	    pair ? reply_text(reply_at(reply, 1)) : reply_hello(reply, "port");
	return true;
}
