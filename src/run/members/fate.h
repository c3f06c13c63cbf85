/* SPDX-License-Identifier: MIT */
/* What becomes of each process of a job.  One table in fate.c decides that. */
#ifndef FATE_H
#define FATE_H

#include "run/members/ending.h"
#include "run/members/membership.h"

enum fate {
	FATE_LEAVE, /* it runs on without the lock */
	FATE_KEEP,  /* it runs on, and keeps the lock after the call returns */
	FATE_STOP   /* it must end before the release; the plan says by when */
};

enum fate_job { FATE_COMMAND, FATE_BACKGROUND_JOB };

enum fate fate_of(
    enum ending ending, enum fate_job job, enum membership membership);
/* Whether ENDING spares even a command's daemons, which must then be found. */
bool fate_spares_daemons(enum ending ending);

#endif
