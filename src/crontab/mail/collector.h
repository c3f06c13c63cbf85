/* SPDX-License-Identifier: MIT */
/*
 * The process that reads the pipe of one job, and decides when its output is
 * passed on (design.md: the collector).  It lives until the last writer has
 * closed the pipe.  output.h is the side of the pass and of the job's front.
 */
#ifndef CRONTAB_COLLECTOR_H
#define CRONTAB_COLLECTOR_H

#include "crontab/mail/mail.h"

struct signals;

/* The first byte of a packet from the front. */
enum collector_packet {
	COLLECTOR_MESSAGE = 1, /* a line for the mail follows */
	COLLECTOR_SYNC,	       /* reply when the output so far is logged */
	COLLECTOR_FAILED,      /* the run has a status other than 0 */
	COLLECTOR_END
};

/* Memory that the pass writes, and all its collectors read. */
struct collector_shared {
	_Atomic int64_t stopped_at; /* the beginning of the shutdown, or 0 */
	_Atomic int64_t until;	    /* as for sendmail_run() */
	bool is_init;		    /* no collector outlives the pass */
	bool logs_to_cron; /* somebody may wait for the end of its stderr */
};

struct collector_links {
	int pipe, front;
	/* Readable when the pass waits only for us to close it. */
	int pass;
	const struct collector_shared *shared;
	struct signals *stops;
};

[[noreturn]] void collector_run(
    const struct mail_source *source, struct collector_links links);

#endif
