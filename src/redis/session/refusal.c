/* SPDX-License-Identifier: MIT */
#include "redis/session/refusal.h"

#include <stddef.h>

/* Locks of different protocols do not exclude each other: hence "all hosts". */
static const struct {
	const char *command, *advice;
} refusals[] = {
	[FAILURE_NO_TIME] = { "TIME in scripts",
	    "use --protocol redis-py on all hosts" },
	[FAILURE_NO_SUBSCRIBE] = { "SUBSCRIBE",
	    "run works with -n, or with --protocol redis-py on all hosts; "
	    "portalocker does not" },
	[FAILURE_NO_SETNAME] = { "CLIENT SETNAME",
	    "no mode works through such a proxy: connect to the server "
	    "itself" },
};

bool
refusal_is_cause(enum failure_cause cause)
{
	return (size_t)cause < sizeof(refusals) / sizeof(*refusals) &&
	       refusals[cause].command != nullptr;
}

void
refusal_describe(struct failure *f, int status, const char *endpoint,
    enum failure_cause cause, const char *how)
{
	failure_set_caused(f, status, cause, "'%s' refuses %s: %s (%s)",
	    endpoint, refusals[cause].command, how, refusals[cause].advice);
}
