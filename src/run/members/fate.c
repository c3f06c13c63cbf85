/* SPDX-License-Identifier: MIT */
#include "run/members/fate.h"

#define LEAVE FATE_LEAVE
#define KEEP FATE_KEEP
#define STOP FATE_STOP

/* A process that has left, or was dismissed, is left alone. */
static const enum fate fates[ENDING_COUNT][MEMBERSHIP_COUNT] = {
	/* clang-format off */
	/*                           attached detached tied */
	[ENDING_NONE] =            { STOP,    STOP,    STOP }, /* a rehearsal */
	[ENDING_NORMAL] =          { LEAVE,   LEAVE,   LEAVE },
	[ENDING_FAILED] =          { KEEP,    KEEP,    LEAVE },
	[ENDING_INNER_TIMEOUT] =   { KEEP,    KEEP,    LEAVE },
	[ENDING_UNCERTAIN] =       { STOP,    KEEP,    LEAVE },
	[ENDING_INTERRUPTED] =     { STOP,    KEEP,    LEAVE },
	[ENDING_WAIT_ALL] =        { STOP,    STOP,    STOP },
	[ENDING_STOP_ALL] =        { STOP,    STOP,    STOP },
	[ENDING_LINGERING] =       { KEEP,    KEEP,    LEAVE },
	[ENDING_LINGERING_RESET] = { STOP,    STOP,    LEAVE },
	/* clang-format on */
};

enum fate
fate_of(enum ending ending, enum fate_job job, enum membership membership)
{
	/* A command's daemons remain descendants of its keeper. */
	if (job == FATE_COMMAND && membership == MEMBERSHIP_LEFT)
		membership = MEMBERSHIP_TIED;
	return fates[ending][membership];
}

bool
fate_spares_daemons(enum ending ending)
{
	return fate_of(ending, FATE_COMMAND, MEMBERSHIP_LEFT) == FATE_LEAVE;
}
