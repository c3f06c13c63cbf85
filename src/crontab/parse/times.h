/* SPDX-License-Identifier: MIT */
/*
 * Debian's cron accepts some mistakes in a time field (entry.c): it ignores the
 * rest of the field after the list, as in "3#1", and a reversed range is empty.
 */
#ifndef CRONTAB_TIMES_H
#define CRONTAB_TIMES_H

/*
 * If TIMES is invalid only because of such parts, remove them in place.
 * Returns whether it has changed.
 */
bool times_repair(char *times);

#endif
