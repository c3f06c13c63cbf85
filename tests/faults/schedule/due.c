/* SPDX-License-Identifier: MIT */
/*
 * The due times of src/base/time/schedule.c, for compare.py.  Answers each line
 * "MS ZONE SCHEDULE" with "LATEST NEXT" in ms, or with "invalid".
 */
#include <inttypes.h>
#include <stdio.h>

#include "base/text/number.h"
#include "base/time/schedule.h"

static int
answer(struct span line)
{
	struct span time = span_take_word(&line), zone = span_take_word(&line);
	int64_t ms = number_parse(time.at, time.len, INT64_MAX / 2);
	char name[ZONE_TEXT];
	struct schedule s;

	snprintf(name, sizeof(name), "%.*s", SPAN_ARGS(zone));
	if (ms < 0 || zone_find(&s.zone, name, NULL) == -1) {
		fprintf(stderr, "bad time, or unknown zone '%s'\n", name);
		return -1;
	}
	if (schedule_parse(&s, line, NULL) == -1)
		puts("invalid");
	else
		printf("%" PRId64 " %" PRId64 "\n", schedule_latest(&s, ms),
		    schedule_next(&s, ms));
	return 0;
}

int
main(void)
{
	char line[2 * SCHEDULE_TEXT_MAX];

	while (fgets(line, sizeof(line), stdin) != NULL)
		if (answer(span_of(line)) == -1)
			return 1;
	return 0;
}
