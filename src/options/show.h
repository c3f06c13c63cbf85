/* SPDX-License-Identifier: MIT */
/* The options for help and completions, and the settings for doctor. */
#ifndef OPTIONS_SHOW_H
#define OPTIONS_SHOW_H

#include <stddef.h>

#include "options/table.h"

struct options;
struct options_form;

/*
 * On stdout, under the titles of their groups: the options of FORM that precede
 * those of the connection, and the rest.
 */
void options_show_own(const struct options_form *form);
void options_show_common(const struct options_form *form);
/* Without titles: those in groups that OTHER does not have. */
void options_show_beyond(
    const struct options_form *form, const struct options_form *other);
/* Without titles: the options IDS, as the subcommand FORM describes them. */
void options_show_list(
    const enum options_id *ids, const struct options_form *form);
/* Each meaning of option ID, under the subcommands in which it has that one. */
void options_show_meanings(
    const struct options_form *forms, enum options_id id);
/*
 * All there is, for programs: completions and tests.  A line for each option
 * in each subcommand that takes it, and one for each subcommand; the fields
 * are separated by tabs:
 *     option   -w,--wait  group  subcommand  help  value  what it is  choices
 *     command  its word  how many words it takes (-1: any)  what it does
 */
void options_show_table(const struct options_form *forms);

/* A value that is in effect, and its source; no secrets. */
struct options_setting {
	char key[32];
	char value[600];
	char from[300]; /* "default", "FILE:LINE", "environment NAME", ... */
	char note[300]; /* why it is ignored, or what it overrides; or "" */
};

/* The Nth setting, from 0 on; false if there are no more. */
bool options_setting(
    const struct options *o, size_t n, struct options_setting *s);

/*
 * Call REPORT for each setting of a file that the user may wrongly believe to
 * be in effect.
 */
typedef void options_report(void *arg, const char *text, const char *advice);
void options_warnings(
    const struct options *o, options_report *report, void *arg);

#endif
