/* SPDX-License-Identifier: MIT */
/*
 * How long a pass and its runs keep trying to reach the server
 * (rules.md: a short outage).
 */
#ifndef CRONTAB_RETRY_H
#define CRONTAB_RETRY_H

#include <stdbool.h>
#include <stdint.h>

struct retry_facts {
	int64_t elapsed_ms; /* since the minute of the pass began */
	bool loop;
	bool on_terminal;
	bool sets_timeout; /* the user has chosen the connect timeout */
};

/* For how long from now a further attempt may begin; 0: none may. */
int64_t retry_window_ms(const struct retry_facts *f);

#endif
