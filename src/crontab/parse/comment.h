/* SPDX-License-Identifier: MIT */
/*
 * The comments of a crontab: the directive "# netflock:", a job that is
 * commented out, and the remarks that may have been meant as either.
 */
#ifndef CRONTAB_COMMENT_H
#define CRONTAB_COMMENT_H

#include "base/text/span.h"

/* Whether LINE is a comment "# netflock: OPTIONS". */
bool comment_is_directive(struct span line, struct span *options);
/* Whether REMARK is a job that is commented out, even one with a mistake. */
bool comment_is_disabled_job(struct span remark);
/* Whether it is a valid job after a label, as in "# off: @daily dump". */
bool comment_is_labelled_job(struct span remark);
/* Whether any words of it resemble a job, as those of some prose do. */
bool comment_mentions_job(struct span remark);
/*
 * Whether REMARK begins almost like a directive, or with an option.  It is a
 * near miss if OPTIONS, which is its rest, is valid too.
 */
bool comment_resembles_directive(struct span remark, struct span *options);
/*
 * Advice if NAME, from the valid OPTIONS of a directive in the crontab called
 * CRONTAB, is probably not the name that was meant.  Otherwise NULL.
 */
const char *comment_doubt_name(
    const char *name, const char *options, const char *crontab);

#endif
