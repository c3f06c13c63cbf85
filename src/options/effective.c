/* SPDX-License-Identifier: MIT */
/* What follows from several values, for the checks and for their result. */
#include <string.h>

#include "base/time/duration.h"
#include "options/inner.h"

struct options_patience
options_patience(const struct options *o)
{
	int64_t wait_ms = options_number(o, OPTION_WAIT);
	/* As flock: waiting for no time at all is not waiting. */
	bool nonblock = options_flag(o, OPTION_NONBLOCK) || wait_ms == 0;
	bool here = options_given_here(o, OPTION_NONBLOCK) ||
		    options_given_here(o, OPTION_WAIT);

	/* --replace has to wait, whatever a file says. */
	if (options_flag(o, OPTION_REPLACE) && nonblock && !here)
		return (struct options_patience){ .wait_ms = -1 };
	return (struct options_patience){ nonblock, wait_ms };
}

/* As flock: the last of -s and -x counts.  Lines of a file have no order. */
static bool
is_shared(const struct options *o)
{
	const struct options_value *x = &o->values[OPTION_EXCLUSIVE],
				   *s = &o->values[OPTION_SHARED];

	return s->count > 0 &&
	       (x->count == 0 || x->file != NULL || s->turn > x->turn);
}

int
options_limit(const struct options *o)
{
	if (is_shared(o))
		return 0;
	return options_given(o, OPTION_SLOTS)
		   ? (int)options_number(o, OPTION_SLOTS)
		   : 1;
}

int64_t
options_replicas_ms(const struct options *o)
{
	const char *text = options_text(o, OPTION_WAIT_REPLICAS);
	const char *time = text != NULL ? strchr(text, ':') : NULL;
	int64_t ms = INT64_MAX;

	if (time != NULL)
		(void)duration_parse(time + 1, &ms);
	return ms;
}

bool
options_replicas_fit(const struct options *o, int64_t io_ms)
{
	int64_t ms = options_replicas_ms(o);

	return ms == INT64_MAX || ms <= io_ms / 2;
}
