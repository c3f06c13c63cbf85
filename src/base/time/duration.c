/* SPDX-License-Identifier: MIT */
#include "base/time/duration.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/text/number.h"
#include "base/text/span.h"
#include "base/text/utf8.h"

#define SPELLINGS 2

struct unit {
	const char *name;
	int64_t ms;
	const char *words[SPELLINGS]; /* each also with a plural "s" */
};

/* In falling order, which is the order they must come in. */
static const struct unit units[] = {
	{ "w", 604800000, { "wk", "week" } },
	{ "d", 86400000, { "day" } },
	{ "h", 3600000, { "hr", "hour" } },
	{ "m", 60000, { "min", "minute" } },
	{ "s", 1000, { "sec", "second" } },
	{ "ms", 1, { "msec", "millisecond" } },
};

#define UNITS (sizeof(units) / sizeof(units[0]))
#define DAYS 1	  /* index of "d": the largest that is written */
#define SECONDS 4 /* index of "s" */

/* "12.5": the fraction in billionths, for no double is exact. */
struct amount {
	int64_t whole; /* -1: far too many */
	int64_t billionths;
};

/* Returns what follows the amount, or NULL if there is none. */
static const char *
parse_amount(const char *p, struct amount *n)
{
	memset(n, 0, sizeof(*n));
	if (isdigit((unsigned char)*p))
		p = number_leading(p, DURATION_MAX_MS, &n->whole);
	else if (*p != '.')
		return NULL;
	if (*p != '.')
		return p;
	p++;
	if (!isdigit((unsigned char)*p))
		return NULL;
	for (int64_t place = 100000000; isdigit((unsigned char)*p); place /= 10)
		n->billionths += place * (*p++ - '0');
	return p;
}

/* Whether WORD is a spelling of UNIT. */
static bool
is_unit(const struct unit *unit, struct span word)
{
	struct span singular = word;

	(void)span_strip_suffix(&singular, "s");
	for (size_t i = 0; i < SPELLINGS && unit->words[i] != NULL; i++) {
		if (span_is_like(singular, unit->words[i]))
			return true;
	}
	return span_is_like(word, unit->name);
}

/* Set *UNIT to the index of the unit at P.  Returns what follows, or NULL. */
static const char *
parse_unit(const char *p, size_t *unit)
{
	size_t len = 0;

	p += utf8_spaces(p);
	while (isalpha((unsigned char)p[len]))
		len++;
	/* systemd reads "M" as months, others as minutes. */
	if (len == 0 || (len == 1 && *p == 'M'))
		return NULL;
	for (*unit = 0; *unit < UNITS; ++*unit) {
		if (is_unit(&units[*unit], (struct span){ p, len }))
			return p + len;
	}
	return NULL;
}

/* Skip the " ", ", " or " and " between two parts. */
static const char *
skip_separator(const char *p)
{
	if (*p == ',' && utf8_spaces(p + 1) > 0)
		p++;
	p += utf8_spaces(p);
	if (strncasecmp(p, "and", 3) == 0)
		p += 3;
	return p + utf8_spaces(p);
}

enum duration_result
duration_parse(const char *text, int64_t *ms)
{
	const char *p = text;
	struct amount n;
	int64_t total = 0;
	size_t unit = SECONDS, next = 0;
	bool range = false;

	do {
		p = parse_amount(next > 0 ? skip_separator(p) : p, &n);
		/* Only a number that stands alone may go without a unit. */
		if (p != NULL && (*p != '\0' || next > 0))
			p = parse_unit(p, &unit);
		if (p == NULL || unit < next)
			return DURATION_SYNTAX;
		next = unit + 1;

		if (n.whole < 0 || n.whole > DURATION_MAX_MS / units[unit].ms)
			range = true;
		else
			total += n.whole * units[unit].ms +
				 n.billionths * units[unit].ms / 1000000000;
		range = range || total > DURATION_MAX_MS;
	} while (*p != '\0');

	if (range)
		return DURATION_RANGE;
	*ms = total == 0 && strpbrk(text, "123456789") != NULL ? 1 : total;
	return DURATION_OK;
}

char *
duration_format(char *dst, size_t size, int64_t ms)
{
	int64_t rest;
	size_t i = DAYS;

	if (ms <= 0) {
		snprintf(dst, size, "0s");
		return dst;
	}
	while (ms < units[i].ms)
		i++;
	rest = ms % units[i].ms;
	if (i == SECONDS && ms < 10000 && rest > 0) { /* 1 s to 10 s: "1.25s" */
		int digits = 3;

		for (; rest % 10 == 0; rest /= 10)
			digits--;
		snprintf(dst, size, "%d.%0*ds", (int)(ms / 1000), digits,
		    (int)rest);
	} else if (i < SECONDS && rest >= units[i + 1].ms) {
		snprintf(dst, size, "%" PRId64 "%s%" PRId64 "%s",
		    ms / units[i].ms, units[i].name, rest / units[i + 1].ms,
		    units[i + 1].name);
	} else {
		snprintf(dst, size, "%" PRId64 "%s", ms / units[i].ms,
		    units[i].name);
	}
	return dst;
}
