/* SPDX-License-Identifier: MIT */
#include "crontab/parse/times.h"

#include <ctype.h>
#include <string.h>

#include "base/text/number.h"
#include "base/text/text.h"
#include "base/time/schedule.h"

static const char *
skip_value(const char *p)
{
	while (isalnum((unsigned char)*p))
		p++;
	return p;
}

/* Add the range at START to the list in OUT.  Returns the end of that range. */
static const char *
copy_range(struct text *out, const char *start)
{
	const char *end = *start == '*' ? start + 1 : skip_value(start);
	bool reversed = false;
	bool is_first = out->len == 0 || out->data[out->len - 1] == ' ';

	if (*start != '*' && *end == '-') {
		const char *to = end + 1;
		int64_t first = number_parse(start, (size_t)(end - start), 59),
			last;

		end = skip_value(to);
		last = number_parse(to, (size_t)(end - to), 59);
		reversed = last >= 0 && first > last;
	}
	if (*end == '/')
		end = skip_value(end + 1);
	if (!reversed)
		text_format(out, "%s%.*s", is_first ? "" : ",",
		    (int)(end - start), start);
	return end;
}

bool
times_repair(char *times)
{
	struct text out = { 0 };
	struct schedule s;
	bool valid;

	if (schedule_parse(&s, span_of(times), NULL) == 0)
		return false;
	for (const char *p = times; *p != '\0'; p += *p != '\0') {
		const char *start = p;

		p = copy_range(&out, start);
		if (p == start)
			break;
		if (*p != ',')
			p += strcspn(p, " ");
		if (*p == ' ')
			text_put(&out, " ");
	}
	valid = schedule_parse(&s, span_of(text_string(&out)), NULL) == 0;
	if (valid)
		memcpy(times, text_string(&out), out.len + 1);
	text_free(&out);
	return valid;
}
