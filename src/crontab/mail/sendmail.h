/* SPDX-License-Identifier: MIT */
/* Hand one mail to the sendmail program, within a time limit. */
#ifndef CRONTAB_SENDMAIL_H
#define CRONTAB_SENDMAIL_H

#include <stdint.h>

#include "base/text/span.h"

struct failure;
struct mail;

/*
 * Returns 0 if sendmail has read all of M and BODY and has succeeded, or else
 * -1 with F set.  It is killed after 30 seconds without progress, or at the
 * instant *UNTIL, which another process may change.  BODY is the one that M was
 * prepared for, and is encoded here.
 */
int sendmail_run(const struct mail *m, struct span body,
    const _Atomic int64_t *until, struct failure *f);

#endif
