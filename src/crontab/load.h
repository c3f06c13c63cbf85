/* SPDX-License-Identifier: MIT */
/* Read and parse the file of --crontab, and print its errors. */
#ifndef CRONTAB_LOAD_H
#define CRONTAB_LOAD_H

#include "crontab/findings.h"
#include "crontab/parse/call.h"

struct load {
	const struct crontab_call *call;
	struct text *notes; /* of a dry run: gets a line for each */
	bool noted;	    /* a loop has logged them, at its start */
	uint64_t reported;  /* the errors with this hash are not repeated */
	/* What is left for findings_print_once().  The caller frees it. */
	struct findings findings;
};

/*
 * Returns 0 even if lines are bad, else an exit status.  C points into the
 * options of the call, so crontab_free(C) before those are reloaded.
 */
int load_crontab(struct load *l, struct crontab *c);

#endif
