/* SPDX-License-Identifier: MIT */
/*
 * Read the configuration files again, for a call with --loop.  The options of
 * options_parse() must outlive all that replace them.
 */
#ifndef OPTIONS_RELOAD_H
#define OPTIONS_RELOAD_H

struct failure;
struct options;

/*
 * Returns the options that replace CURRENT, for options_free(); messages obey
 * them from now on.  NULL if CURRENT stays: F's status is then 0 if the files
 * are unchanged or can be read only once.  With FORCE, files count as changed.
 */
struct options *options_reload(
    const struct options *current, bool force, struct failure *f);

#endif
