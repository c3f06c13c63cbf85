/* SPDX-License-Identifier: MIT */
/*
 * The command: found before the lock is taken, started by the keeper under it.
 * The only module that execs.  What descends from the keeper belongs to the
 * command; both keeper and front are child subreapers, so that this holds for
 * daemons, too.
 */
#ifndef COMMAND_H
#define COMMAND_H

struct failure;
struct workload_kind;

extern const struct workload_kind command_kind;

/* As search_program(), but F says what is wrong (126 or 127). */
char *command_find(const char *file, const char *search, struct failure *f);

#endif
