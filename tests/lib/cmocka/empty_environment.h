/* SPDX-License-Identifier: MIT */
#ifndef EMPTY_ENVIRONMENT_H
#define EMPTY_ENVIRONMENT_H

#include <stdlib.h>

#include "cmocka/test.h"

/* cmocka reads its format, which tests/run sets to TAP, for each result. */
static inline void
empty_environment(void)
{
	if (getenv("CMOCKA_MESSAGE_OUTPUT") != NULL)
		cmocka_set_message_output(CM_OUTPUT_TAP);
	clearenv();
}

#endif
