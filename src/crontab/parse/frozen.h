/* SPDX-License-Identifier: MIT */
/*
 * The tables for generated job names, and for the hashes of commands in the
 * roster.  Servers store both, and hosts with different releases must agree on
 * them, so never add, change or remove an entry.
 *
 * To mask more for display, edit the tables in base/secrets/mask.c or
 * base/text/programs.c.  If a rule needs new code there, enable it by a new
 * table member that stays zero in these tables.
 */
#ifndef CRONTAB_FROZEN_H
#define CRONTAB_FROZEN_H

#include "base/secrets/mask.h"
#include "base/text/programs.h"

extern const struct mask_tables frozen_mask;
extern const struct programs_tables frozen_programs;

#endif
