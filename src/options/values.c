/* SPDX-License-Identifier: MIT */
/*
 * What options take: how it is read, what is said about a wrong one, what is
 * in force, and which file is to blame for it.
 */
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/time/duration.h"
#include "base/secrets/mask.h"
#include "base/text/number.h"
#include "base/text/patterns.h"
#include "base/os/signal_names.h"
#include "lock/token.h"
#include "options/inner.h"

#define ECHO_MAX 60 /* of a wrong value in a message */
#define DAY_MS INT64_C(86400000)

/* ------------------------------------------------------------------ */
/* Kinds of values. */

static bool
read_duration(const char *text, int64_t *number)
{
	enum duration_result result = duration_parse(text, number);

	if (result == DURATION_RANGE)
		*number = INT64_MAX;
	return result != DURATION_SYNTAX;
}

/* "none" is -1: without an end. */
static bool
read_lease(const char *text, int64_t *number)
{
	if (strcasecmp(text, "none") != 0)
		return read_duration(text, number);
	*number = -1;
	return true;
}

static bool
read_number(const char *text, int64_t *number)
{
	const char *end = number_leading(text, INT64_MAX, number);

	if (*number == -1)
		*number = INT64_MAX;
	return end != text && *end == '\0';
}

/* "4096", "4k", "4 KiB" */
static bool
read_size(const char *text, int64_t *number)
{
	const char *unit = number_leading(text, INT32_MAX, number);

	if (unit == text)
		return false;
	if (*number == -1)
		*number = INT32_MAX;
	unit += unit[0] == ' ' && unit[1] != '\0';
	if (tolower((unsigned char)*unit) == 'k') {
		*number *= 1024;
		unit += strcasecmp(unit, "kib") == 0 ? 2 : 1;
	}
	return *unit == '\0' || strcasecmp(unit, "b") == 0;
}

static bool
read_status(const char *text, int64_t *number)
{
	return read_number(text, number) && *number <= 255;
}

static bool
read_signal(const char *text, int64_t *number)
{
	*number = signal_number(text);
	return *number > 0;
}

/* "2" or "2:500ms". */
static bool
read_replicas(const char *text, int64_t *number)
{
	const char *end = number_leading(text, INT32_MAX, number);
	int64_t ms;

	return end != text && *number >= 0 &&
	       (*end == '\0' || (*end == ':' && read_duration(end + 1, &ms) &&
				    ms > 0 && ms < INT64_MAX));
}

static bool
read_text(const char *text, int64_t *number)
{
	*number = (int64_t)strlen(text);
	return true;
}

/* "-" would be the standard output, which is the command's alone. */
static bool
read_report(const char *text, int64_t *number)
{
	return read_text(text, number) && strcmp(text, "-") != 0;
}

static bool
read_patterns(const char *text, int64_t *number)
{
	return read_text(text, number) && patterns_are_valid(text);
}

/* 1 to MOST bytes, no control character, and none of WITHOUT. */
static bool
is_plain(const char *text, const char *without, size_t most)
{
	size_t len = strcspn(text, without);

	for (const char *p = text; *p != '\0'; p++) {
		if (iscntrl((unsigned char)*p))
			return false;
	}
	return text[len] == '\0' && len > 0 && len <= most;
}

/* Braces would move the keys to another slot, globs confuse SCAN. */
static bool
read_prefix(const char *text, int64_t *number)
{
	return read_text(text, number) &&
	       is_plain(text, " {}*?[]\\", LIMIT_PREFIX);
}

static bool
read_user(const char *text, int64_t *number)
{
	return read_text(text, number) && is_plain(text, "", 255);
}

/* A name as it stands in certificates: those of addresses are no names. */
static bool
read_host(const char *text, int64_t *number)
{
	size_t len = strspn(text, OPTIONS_LETTERS ".-_");

	*number = (int64_t)len;
	return len <= 253 && text[len] == '\0' &&
	       strspn(text, "0123456789.") != len;
}

static const struct {
	const char *noun; /* "duration": --wait: invalid duration '5x' */
	/*
	 * Whether TEXT is one; *NUMBER is its length unless it is a number.
	 * NULL: it is one of the row's choices, and their place is the number.
	 */
	bool (*read)(const char *text, int64_t *number);
	const char *use; /* what is right; NULL: the choices, or the limits */
} kinds[] = {
	[OPTIONS_KIND_DURATION] = { "duration", read_duration,
	    "use w, d, h, m, s or ms, as in 1h30m" },
	[OPTIONS_KIND_LEASE] = { "duration", read_lease,
	    "use w, d, h, m, s or ms, as in 1h30m" },
	[OPTIONS_KIND_NUMBER] = { "number", read_number, NULL },
	[OPTIONS_KIND_SIZE] = { "size", read_size,
	    "use a number of bytes, or 1k to 64k" },
	[OPTIONS_KIND_STATUS] = { "exit status", read_status, "use 0 to 255" },
	[OPTIONS_KIND_SIGNAL] = { "signal", read_signal,
	    "use a name or a number, e.g. TERM, INT, 15" },
	[OPTIONS_KIND_PROCESS] = { "process", read_number,
	    "use a process ID, e.g. $$ in a shell" },
	[OPTIONS_KIND_REPLICAS] = { "number of replicas", read_replicas,
	    "use a number, or with a time: 1:500ms" },
	[OPTIONS_KIND_ACTION] = { "action", NULL, NULL },
	[OPTIONS_KIND_FORM] = { "form", NULL, NULL },
	[OPTIONS_KIND_PROTOCOL] = { "protocol", NULL, NULL },
	[OPTIONS_KIND_NAME] = { "name of a lock", read_text, NULL },
	/* Which are right depends on the kind of lock: options_check_token(). */
	[OPTIONS_KIND_TOKEN] = { "token", read_text, NULL },
	[OPTIONS_KIND_PREFIX] = { "prefix", read_prefix,
	    "use 1 to 64 bytes without braces, spaces or glob characters" },
	[OPTIONS_KIND_USER] = { "user", read_user,
	    "use 1 to 255 bytes without control characters" },
	[OPTIONS_KIND_HOST] = { "host name", read_host,
	    "use 1 to 253 of A-Z a-z 0-9 . - _, not an IP address" },
	[OPTIONS_KIND_REPORT] = { "path", read_report,
	    "use a file path; write ./- for a file named -" },
	[OPTIONS_KIND_PATH] = { "path", read_text, NULL },
	[OPTIONS_KIND_PATTERNS] = { "list of patterns", read_patterns,
	    "begin each with / or *, and write a space in one as '\\ '" },
	[OPTIONS_KIND_URL] = { "URL", read_text, NULL },
	[OPTIONS_KIND_TEXT] = { "text", read_text, NULL },
};

const char *
options_value_noun(enum options_id id)
{
	return kinds[options_table[id].kind].noun;
}

bool
options_value_is_chain(const char *text)
{
	size_t len;

	for (; text[len = strcspn(text, ",")] != '\0'; text += len + 1)
		if (!token_is_plain(text, len))
			return false;
	return token_is_plain(text, len);
}

/* What to write instead: "use fail, wait or run", "use 1 to 10000". */
static const char *
say_right(enum options_id id, char *dst, size_t size)
{
	const struct options_row *row = &options_table[id];
	const char *choice;

	if (kinds[row->kind].use != NULL)
		return kinds[row->kind].use;
	snprintf(dst, size, "use %lld to %lld", (long long)row->least,
	    (long long)row->most);
	if (kinds[row->kind].read != NULL)
		return dst;
	snprintf(dst, size, "use %s", options_table_choice(id, 0));
	for (size_t n = 1; (choice = options_table_choice(id, n)); n++)
		snprintf(dst + strlen(dst), size - strlen(dst), "%s%s",
		    options_table_choice(id, n + 1) ? ", " : " or ", choice);
	return dst;
}

/* "at most 365d", "above 0, at most 365d", "1 to 10000", "above 0" */
static const char *
say_limits(const struct options_row *row, char *dst, size_t size)
{
	long long least = row->least, most = row->most;

	if (row->kind == OPTIONS_KIND_PROCESS)
		return "above 0";
	if (row->kind == OPTIONS_KIND_DURATION ||
	    row->kind == OPTIONS_KIND_LEASE)
		snprintf(dst, size, "%sat most %lldd",
		    least > 0 ? "above 0, " : "", most / DAY_MS);
	else if (least > 0)
		snprintf(dst, size, "%lld to %lld", least, most);
	else
		snprintf(dst, size, "at most %lld%s", most,
		    row->kind == OPTIONS_KIND_NUMBER ||
			    row->kind == OPTIONS_KIND_REPLICAS
			? ""
			: " bytes");
	return dst;
}

/* The place of TEXT among the choices of ID; false: it is none of them. */
static bool
choose(enum options_id id, const char *text, int64_t *number)
{
	const char *choice;

	for (size_t n = 0; (choice = options_table_choice(id, n)); n++) {
		*number = (int64_t)n;
		if (strcmp(choice, text) == 0)
			return true;
	}
	return false;
}

/* How much of a wrong value to show.  A misplaced URL may have a password. */
static int
measure_echo(const char *text)
{
	const char *url = strstr(text, "://");
	size_t len = url != NULL ? (size_t)(url - text) + 3 : strlen(text);

	return len < ECHO_MAX ? (int)len : ECHO_MAX;
}

int
options_value_read(enum options_id id, const char *name, const char *text,
    int64_t *number, struct failure *f)
{
	const struct options_row *row = &options_table[id];
	char advice[200] = "";
	int64_t n = 0;
	int shown = measure_echo(text);
	bool right = kinds[row->kind].read != NULL
			 ? kinds[row->kind].read(text, &n)
			 : choose(id, text, &n);

	if (right && n >= row->least && (row->most == 0 || n <= row->most)) {
		*number = n;
		return 0;
	}
	if (kinds[row->kind].read == read_text)
		return failure_set(f, STATUS_USAGE,
		    "%s: the %s is too long: %lld bytes, at most %lld", name,
		    kinds[row->kind].noun, (long long)n, (long long)row->most);
	return failure_set(f, STATUS_USAGE, "%s: %s %s '%.*s%s' (%s)", name,
	    right ? "out-of-range" : "invalid", kinds[row->kind].noun, shown,
	    text, text[shown] != '\0' ? "..." : "",
	    right ? say_limits(row, advice, sizeof(advice))
		  : say_right(id, advice, sizeof(advice)));
}

/* ------------------------------------------------------------------ */
/* What is in force. */

void
options_values_begin(struct options_value values[static OPTIONS_ROWS])
{
	for (enum options_id id = 0; id < OPTIONS_ROWS; id++) {
		struct options_value *v = &values[id];

		v->text = options_table_default(id);
		if (v->text != NULL && options_table[id].value != NULL &&
		    options_value_read(id, "", v->text, &v->number, NULL) == -1)
			v->number = -1;
	}
}

void
options_value_add(struct options *o, enum options_id id, const char *text)
{
	struct options_value *v = &o->values[id];
	struct failure *f = o->failure.status == 0 ? &o->failure : NULL;
	int64_t before = v->number;

	if (v->all != NULL)
		v->all[v->count] = text;
	v->count++;
	v->turn = ++o->turns;
	v->text = text != NULL ? text : "yes";
	v->number = 1;
	if (text != NULL &&
	    options_value_read(id, options_table_name(id), text, &v->number,
		f) == 0)
		v->changed |= v->count > 1 && v->number != before;
}

void
options_values_settle(struct options *o)
{
	const char *reason = options_text(o, OPTION_REASON);

	if (reason != NULL)
		(void)mask_text(o->reason, sizeof(o->reason), reason);
	o->lease.io_ms = options_number(o, OPTION_IO_TIMEOUT);
}

const char *
options_reason(const struct options *o)
{
	return options_given(o, OPTION_REASON) ? o->reason : NULL;
}

bool
options_flag(const struct options *o, enum options_id id)
{
	return o->values[id].number != 0;
}

int64_t
options_number(const struct options *o, enum options_id id)
{
	return o->values[id].number;
}

const char *
options_spelling(
    const struct options *o, enum options_id id, char dst[static 3])
{
	snprintf(dst, 3, "-%c", o->values[id].letter);
	return dst[1] != '\0' ? dst : options_table_name(id);
}

const char *
options_text(const struct options *o, enum options_id id)
{
	return o->values[id].text;
}

bool
options_given(const struct options *o, enum options_id id)
{
	return o->values[id].count > 0;
}

bool
options_given_here(const struct options *o, enum options_id id)
{
	return options_given(o, id) && o->values[id].file == NULL;
}

unsigned
options_given_families(const struct options *o)
{
	unsigned families = 0;

	for (enum options_id id = 0; id < OPTIONS_ROWS; id++)
		if (options_given(o, id))
			families |= options_table[id].family;
	return families;
}

const char *
options_raw_variable(const char *name)
{
	return getenv(name);
}

const char *
options_variable(const char *name)
{
	const char *value = options_raw_variable(name);

	return value != NULL && value[0] != '\0' ? value : NULL;
}

int
options_blame(struct options *o, const enum options_id *ids)
{
	const struct options_value *v, *from = NULL;
	int status = STATUS_CONFIG;

	for (; *ids != OPTIONS_ROWS; ids++) {
		v = &o->values[*ids];
		if (v->count > 0 && v->file == NULL)
			status = o->failure.status;
		else if (v->count > 0 && from == NULL)
			from = v;
	}
	if (from == NULL)
		return -1;
	return failure_set(&o->failure, status, "%.200s:%u: %s", from->file,
	    from->line, o->failure.text);
}
