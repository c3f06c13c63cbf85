/* SPDX-License-Identifier: MIT */
/*
 * Deliberate faults for reports.bats, selected by $FAULT.  The linker's --wrap
 * inserts them just after the keeper has redirected its stderr to /dev/null.
 */
#include <limits.h>
#include <stdlib.h>
#include <string.h>

void __real_descriptors_null(int count);
void __wrap_descriptors_null(int count);

void
__wrap_descriptors_null(int count)
{
	const char *fault = getenv("FAULT");
	volatile int number = INT_MAX;
	volatile int *volatile past_end = &number + 1;

	__real_descriptors_null(count);
	if (fault == NULL)
		return;
	if (strcmp(fault, "undefined") == 0)
		number++;
	if (strcmp(fault, "address") == 0)
		*past_end = 0;
}
