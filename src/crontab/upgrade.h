/* SPDX-License-Identifier: MIT */
/*
 * A roster of netflock 1.3.0 has no catalog.  The deployment that upgrades a
 * host may also edit its file, so the counterparts must be found without one.
 */
#ifndef CRONTAB_UPGRADE_H
#define CRONTAB_UPGRADE_H

#include "crontab/member.h"

/*
 * Add to CATALOG the scheduled jobs with generated names that FILE lacks.
 * Returns false if the pass has failed.
 */
bool upgrade_catalog(
    struct member *m, const struct crontab *file, struct text *catalog);

#endif
