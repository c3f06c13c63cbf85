/* SPDX-License-Identifier: MIT */
/* history --output: print what --keep-output has stored. */
#ifndef OUTPUT_H
#define OUTPUT_H

struct snapshot_runs;

/*
 * Print the output of the latest failure in RUNS of NAME.  If there is none,
 * print that of the latest run that kept any; with ONLY_FAILED, of a failed
 * one. The output goes to stdout, escaped on a terminal; a line on stderr names
 * the run.  Returns the exit status, which is 0 even if no output is kept.
 */
int output_print(
    const char *name, bool only_failed, const struct snapshot_runs *runs);

#endif
