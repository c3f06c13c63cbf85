/* SPDX-License-Identifier: MIT */
#include "crontab/parse/line.h"

#include <stdio.h>
#include <string.h>

#include "base/error/failure.h"
#include "base/time/schedule.h"

#define QUOTES "'\""
#define FIELD_START "0123456789*?"
#define FIELDS 5
#define NO_BREAK_SPACE "\xc2\xa0"

static bool
begins_with(struct span text, const char *set)
{
	return text.len > 0 && strchr(set, text.at[0]) != NULL;
}

struct span
line_take_word(struct span *text)
{
	struct span word = span_until(*text, LINE_BLANKS, text);

	*text = span_trim_start(*text, LINE_BLANKS);
	return word;
}

bool
line_take_token(struct span *text, const char *token)
{
	bool found = span_strip_prefix(text, token);

	*text = span_trim_start(*text, LINE_BLANKS);
	return found;
}

struct span
line_take_expansion(struct span *command)
{
	struct span name;

	(void)span_until(*command, "$", command);
	*command = span_from(*command, 1);
	(void)span_strip_prefix(command, "{");
	name = (struct span){ command->at, 0 };
	while (name.len < command->len &&
	       span_only((struct span){ name.at + name.len, 1 }, "_"))
		name.len++;
	return name;
}

/* Take what is in quotes, or else precedes STOPS.  False if a quote is open. */
static bool
take_quoted(struct span *text, const char *stops, struct span *content)
{
	char quote[2] = "";

	if (begins_with(*text, QUOTES)) {
		quote[0] = text->at[0];
		stops = quote;
	}
	*content = span_until(span_from(*text, strlen(quote)), stops, text);
	return line_take_token(text, quote);
}

int
line_variable(
    struct span line, struct span *name, struct span *value, struct failure *f)
{
	struct span rest = line;
	bool exported =
	    span_is(line_take_word(&rest), "export") && !begins_with(rest, "=");

	if (exported)
		line = rest;
	if (!take_quoted(&line, LINE_BLANKS "=", name) || name->len == 0 ||
	    span_has(*name, '=') || !line_take_token(&line, "="))
		return 0;
	if (exported)
		return failure_set(
		    f, STATUS_CONFIG, "expected NAME=VALUE, without 'export'");
	if (!take_quoted(&line, "", value) || line.len > 0)
		return failure_set(f, STATUS_CONFIG,
		    "the value of %.*s begins with a quote, so the line must "
		    "end with the closing quote",
		    SPAN_ARGS(*name));
	/* cron trims even a quoted value, and removes a second pair. */
	*value = span_trim_end(*value, LINE_BLANKS);
	if (value->len >= 2 && begins_with(*value, QUOTES) &&
	    value->at[value->len - 1] == value->at[0])
		*value = (struct span){ value->at + 1, value->len - 2 };
	return 1;
}

bool
line_is_field(struct span word)
{
	char text[64];
	struct schedule s;

	if (begins_with(word, FIELD_START) &&
	    span_trim(word, FIELD_START ",-/#L").len == 0)
		return true;
	snprintf(text, sizeof(text), "* * * * %.*s", SPAN_ARGS(word));
	return schedule_parse(&s, span_of(text), NULL) == 0;
}

int
line_take_times(struct span *line, char *dst, struct failure *f)
{
	int fields = begins_with(*line, "@") ? 1 : FIELDS;
	struct span rest;
	char *end = dst;

	if (!begins_with(*line, FIELD_START "@"))
		return failure_set(f, STATUS_CONFIG,
		    "expected five time fields and a command, or NAME=VALUE");
	for (int i = 0; i < fields && line->len > 0; i++) {
		struct span word = line_take_word(line);

		if (i > 0)
			*end++ = ' ';
		end = mempcpy(end, word.at, word.len);
	}
	*end = '\0';
	if (strstr(dst, NO_BREAK_SPACE) != NULL)
		return failure_set(f, STATUS_CONFIG,
		    "the times have a no-break space (type the blanks again)");
	if (line->len == 0)
		return failure_set(f, STATUS_CONFIG,
		    "the command or one of the five time fields is missing");
	if (strchr(dst, ';') != NULL)
		return failure_set(f, STATUS_CONFIG,
		    "a time field has a ';' (use one line for each schedule)");
	if (fields == FIELDS &&
	    line_is_field(span_until(*line, LINE_BLANKS, &rest)))
		return failure_set(f, STATUS_CONFIG,
		    "more than five time fields (remove the seconds or the "
		    "year)");
	return 0;
}

bool
line_take_quiet_flag(const char **command)
{
	struct span rest = span_trim_start(span_of(*command), LINE_BLANKS);

	if (!span_is(line_take_word(&rest), "-n") || rest.len == 0)
		return false;
	*command = rest.at;
	return true;
}

/*
 * Unlike in the command, "\\" stays as it is.  Like cron, add a last newline
 * unless only backslashes follow the previous one.
 */
static void
copy_input(char *dst, const char *text)
{
	bool open = false;

	for (; *text != '\0'; text++) {
		if (text[0] == '\\' && text[1] == '%')
			*dst = *++text;
		else
			*dst = *text == '%' ? '\n' : *text;
		if (*dst != '\\')
			open = *dst != '\n';
		dst++;
	}
	if (open)
		*dst++ = '\n';
	*dst = '\0';
}

char *
line_split_input(char *text)
{
	char *dst = text;
	bool has_input;

	for (; *text != '\0' && *text != '%'; text++) {
		if (text[0] == '\\' && (text[1] == '%' || text[1] == '\\'))
			text++;
		*dst++ = *text;
	}
	has_input = *text == '%';
	*dst++ = '\0';
	if (!has_input)
		return NULL;
	copy_input(dst, text + 1);
	return dst;
}
