/* SPDX-License-Identifier: MIT */
#include "redis/sentinel.h"

#include <string.h>

#include "base/limits.h"
#include "base/number.h"
#include "redis/reply.h"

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
	struct sentinel_view view = { SENTINEL_STABLE,
		number_field(reply, "config-epoch"),
		number_field(reply, "down-after-milliseconds") };

	if (strcmp(state, "reconf_slaves") == 0 ||
	    strcmp(state, "update_config") == 0)
		view.failover = SENTINEL_PROMOTED;
	else if (strstr(reply_hello(reply, "flags"), "failover_in_progress"))
		view.failover = SENTINEL_PROMOTING;
	return view;
}

bool
sentinel_address(
    const struct reply *reply, const char **host, const char **port)
{
	bool pair = reply_count(reply) == 2;

	*host = pair ? reply_word(reply) : reply_hello(reply, "ip");
	*port =
	    pair ? reply_text(reply_at(reply, 1)) : reply_hello(reply, "port");
	return **host != '\0';
}
