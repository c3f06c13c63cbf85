/* SPDX-License-Identifier: MIT */
#include "redis/session/refusal.h"

#include <string.h>

#include "base/error/failure.h"

/* Locks of different protocols do not exclude each other: hence "all hosts". */
static const struct {
	const char *command, *advice;
} refusals[] = {
	[REFUSAL_TIME] = { "TIME in scripts",
	    "use --protocol redis-py on all hosts" },
	[REFUSAL_SUBSCRIBE] = { "SUBSCRIBE",
	    "run works with -n, or with --protocol redis-py on all hosts; "
	    "portalocker does not" },
	[REFUSAL_SETNAME] = { "CLIENT SETNAME",
	    "no mode works through such a proxy: connect to the server "
	    "itself" },
};

void
refusal_describe(struct failure *f, int status, const char *endpoint,
    enum refusal what, const char *how)
{
	failure_set(f, status, "'%s' refuses %s: %s (%s)", endpoint,
	    refusals[what].command, how, refusals[what].advice);
}

enum refusal
refusal_of(const struct failure *f)
{
	for (size_t i = 1; i < sizeof(refusals) / sizeof(*refusals); i++)
		if (strstr(f->text, refusals[i].advice) != NULL)
			return (enum refusal)i;
	return REFUSAL_NONE;
}
