/* SPDX-License-Identifier: MIT */
/*
 * Under --as-cron, each job has a pipe for its output, and a collector that
 * reads it (collector.h).  Without the option, these functions do nothing.
 *
 * Steps of use in a pass or loop: output_open(); output_start() before the fork
 * of each front, and output_close() after it; output_finish() when all fronts
 * have ended.  In the front: output_attach(), the run, and output_end().
 */
#ifndef CRONTAB_OUTPUT_H
#define CRONTAB_OUTPUT_H

#include "crontab/mail/collector.h"

struct start;

/* The collectors of a pass or loop. */
struct outputs {
	struct collector_shared *shared; /* NULL: without --as-cron */
	int link[2];			 /* our end, and that of them all */
	struct signals *stops;
	struct mail_source own; /* of the messages of the pass itself */
	struct text held;	/* those that are not yet printed or mailed */
	int64_t mail_at;
};

/* The ends that lead to one collector; both are -1 without --as-cron. */
struct output {
	int pipe, channel;
	struct mail_source source;
};

/* Returns 0, or -1 (errno).  ALL must not move. */
int output_open(struct outputs *all, const struct crontab_call *call,
    struct signals *stops);
/* RESERVE is as for process_limit_fork().  Returns 0, or -1 (errno). */
int output_start(struct outputs *all, struct output *o, const struct start *s,
    size_t reserve);
void output_close(struct output *o);
/*
 * Cron mails the messages of a pass only after its last job.  So they are held,
 * and this mails them if they have waited too long; output_finish() prints the
 * rest.  Returns the instant by which to call it again.
 */
int64_t output_mail_held(struct outputs *all);
/* A shutdown has begun. */
void output_stop(struct outputs *all);
/* Wait until the output is passed on.  Returns a stop signal, or 0. */
int output_finish(struct outputs *all);

/* From now on, the errors and warnings of this process go into O's mail. */
void output_attach(struct outputs *all, struct output *o);
/* The run has a status other than 0, even if that raises no alarm. */
void output_fail(const struct output *o);
/* Without this call, the collector takes the front to have been killed. */
void output_end(const struct output *o);

#endif
