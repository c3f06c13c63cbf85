/* SPDX-License-Identifier: MIT */
/* history --output: print what --keep-output has stored. */
#ifndef OUTPUT_H
#define OUTPUT_H

struct options;
struct snapshot_runs;

/* The output goes to stdout, and whose it is to stderr.  Returns the status. */
int output_print(const struct options *o, const struct snapshot_runs *runs);

#endif
