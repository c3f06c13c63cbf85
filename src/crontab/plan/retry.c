/* SPDX-License-Identifier: MIT */
#include "crontab/plan/retry.h"

/* With the default connect timeout, the last attempt ends within the minute. */
#define LAST_ATTEMPT_MS 54000

int64_t
retry_window_ms(const struct retry_facts *f)
{
	bool interactive = f->on_terminal && !f->loop;

	if (interactive || f->sets_timeout || f->elapsed_ms >= LAST_ATTEMPT_MS)
		return 0;
	return LAST_ATTEMPT_MS - f->elapsed_ms;
}
