/* SPDX-License-Identifier: MIT */
#include "crontab/parse/comment.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "base/text/utf8.h"
#include "base/time/duration.h"
#include "base/time/schedule.h"
#include "crontab/parse/line.h"

#define KEYWORD "netflock"
/* This bounds the search in a very long remark. */
#define LABEL_MAX 256
#define LABEL_SEPARATORS LINE_BLANKS "#:,-![]()0123456789"

bool
comment_is_directive(struct span line, struct span *options)
{
	*options = span_trim_end(line, LINE_BLANKS);
	return line_take_token(options, "#") &&
	       line_take_token(options, KEYWORD) &&
	       line_take_token(options, ":");
}

/* TEXT without the leading bytes that are in SET or not ASCII. */
static struct span
skip(struct span text, const char *set)
{
	while (text.len > 0 &&
	       (!isascii(text.at[0]) || strchr(set, text.at[0]) != NULL))
		text = span_from(text, 1);
	return text;
}

static bool
is_month(struct span word)
{
	char text[64];
	struct schedule s;

	snprintf(text, sizeof(text), "* * * %.*s *", SPAN_ARGS(word));
	return schedule_parse(&s, span_of(text), NULL) == 0;
}

bool
comment_is_disabled_job(struct span remark)
{
	struct span rest = skip(remark, "#" LINE_BLANKS);
	struct span word = line_take_word(&rest);
	struct schedule s;
	int fields = 0;

	if (span_is_like(word, "@reboot") || span_is_like(word, "@every") ||
	    schedule_parse(&s, word, NULL) == 0)
		return rest.len > 0;
	/* A job may lack a field, or have those for seconds and years. */
	for (; fields < 7 && (line_is_field(word) || is_month(word)); fields++)
		word = line_take_word(&rest);
	return fields >= 4 && word.len > 0;
}

bool
comment_mentions_job(struct span remark)
{
	while (remark.len > 0 && !comment_is_disabled_job(remark)) {
		remark = skip(remark, "#" LINE_BLANKS);
		(void)line_take_word(&remark);
	}
	return remark.len > 0;
}

static bool
switches_off(struct span word)
{
	static const char *const labels[] = { "broken", "deprecated", "fixme",
		"hold", "inactive", "obsolete", "off", "paused", "removed",
		"skipped", "stopped", "suspended", "temporarily", "unused" };

	for (size_t i = 0; i < sizeof(labels) / sizeof(*labels); i++)
		if (span_is_like(word, labels[i]))
			return true;
	return false;
}

/*
 * Whether TEXT, which precedes a job in a remark, switches that job off.  In
 * doubt it is prose, as "was:" is.  A comment that reaches the wrong job gets a
 * note, or makes it fail, but a job that loses its comment fails silently.
 */
static bool
is_label(struct span text)
{
	struct span rest, last;
	struct span words =
	    span_trim_end(skip(text, LABEL_SEPARATORS), LABEL_SEPARATORS);
	struct span first = span_until(words, LABEL_SEPARATORS, &rest);
	bool in_capitals = skip(text, "#" LINE_BLANKS).len > 0;

	(void)span_before_last(words, ' ', &last);
	if (switches_off(first) || switches_off(last) ||
	    span_is_like(last, "skip"))
		return true;
	for (rest = text; rest.len > 0; rest = span_from(rest, 1)) {
		if (span_strip_prefix(&rest, "disable") ||
		    span_strip_prefix(&rest, "deactivate"))
			return true;
		in_capitals &= !islower((unsigned char)rest.at[0]);
	}
	return in_capitals && !span_is_listed("A NOTE", first);
}

/* Whether TEXT, which follows times, continues a sentence about them. */
static bool
continues_sentence(struct span text)
{
	return span_is_listed(
	    "and before but in instead is means or was will would",
	    line_take_word(&text));
}

/* Remove valid times from the beginning of TEXT.  False if there are none. */
static bool
take_times(struct span *text)
{
	struct span times = *text;
	struct schedule s;

	if (!span_has(span_of("0123456789*@"), times.at[0]))
		return false;
	for (int words = times.at[0] == '@' ? 1 : 5; words > 0; words--)
		(void)line_take_word(text);
	times.len -= text->len;
	times = span_trim_end(times, LINE_BLANKS);
	return span_is_like(times, "@reboot") ||
	       schedule_parse(&s, times, NULL) == 0;
}

/* The label need not end with a blank, as in "#OFF#0 3 * * * dump". */
bool
comment_is_labelled_job(struct span remark)
{
	for (size_t at = 0; at < remark.len && at < LABEL_MAX; at++) {
		struct span rest = span_from(remark, at);

		if (take_times(&rest) && rest.len > 0)
			return is_label((struct span){ remark.at, at }) &&
			       !continues_sentence(rest);
	}
	return false;
}

/* Whether WORD is the keyword, except for two adjacent letters within it. */
static bool
resembles_keyword(struct span word)
{
	size_t len = strlen(KEYWORD), head = 0, tail = 0;

	if (word.len < len - 1 || word.len > len + 1)
		return false;
	while (head < len - 1 &&
	       tolower((unsigned char)word.at[head]) == KEYWORD[head])
		head++;
	while (tail < len - 1 &&
	       tolower((unsigned char)word.at[word.len - 1 - tail]) ==
		   KEYWORD[len - 1 - tail])
		tail++;
	return tail > 0 && head + tail >= len - 2;
}

bool
comment_resembles_directive(struct span remark, struct span *options)
{
	struct span text = skip(remark, "#!@" LINE_BLANKS),
		    word = { text.at, 0 };

	while (word.len < text.len &&
	       span_only((struct span){ text.at + word.len, 1 }, "-_./'"))
		word.len++;
	if (word.len > 0 && word.at[0] == '-') {
		*options = text;
		return span_trim(word, "-").len > 0;
	}
	*options = skip(span_from(text, word.len), ":;=," LINE_BLANKS);
	return options->len > 0 && resembles_keyword(word);
}

/* Word processors and web pages put in such spaces, dashes and quotes. */
static bool
has_typography(const char *name)
{
	uint32_t c;

	for (; *name != '\0'; name++) {
		if (isascii(*name) || utf8_decode(name, strlen(name), &c) == 0)
			continue;
		if (utf8_spaces(name) > 0 || utf8_hidden(c) ||
		    (c >= U'‐' && c <= U'‟') || c == U'−' || c == U'«')
			return true;
	}
	return false;
}

static bool
is_unit(const char *word)
{
	char text[32];
	int64_t ms;

	snprintf(text, sizeof(text), "1%s", word);
	return duration_parse(text, &ms) == DURATION_OK ||
	       span_is_listed(
		   "k K kb kB KB KiB M MB MiB bytes times", span_of(word));
}

/* As in "-T 2 hours", "-T 1h 30m" and "-s 3". */
static bool
continues_value(const char *name, const char *options)
{
	struct span rest = span_of(options), previous = line_take_word(&rest);

	while (rest.len > 0) {
		struct span word = line_take_word(&rest);
		bool follows_number =
		    isdigit((unsigned char)previous.at[previous.len - 1]);

		if (span_is(word, name))
			return is_unit(name) &&
			       (follows_number ||
				   isdigit((unsigned char)*name));
		previous = word;
	}
	return false;
}

const char *
comment_doubt_name(const char *name, const char *options, const char *crontab)
{
	struct span rest = span_of(name);

	if (has_typography(name) || !utf8_is_valid(rest.at, rest.len))
		return "it has a special space, dash or quote, so type it "
		       "again";
	if (continues_value(name, options))
		return "if that belongs to an option, write its value as one "
		       "word, as in '-T 1h30m'";
	if (span_has(rest, '=') ||
	    span_is_listed("shared exclusive nonblock", rest))
		return "if that is an option, begin it with '--'";
	if (strpbrk(name, "#,;`") != NULL ||
	    span_trim(rest, ":.").len < rest.len)
		return "the punctuation is part of that name";
	if (span_strip_prefix(&rest, crontab) && span_strip_prefix(&rest, "/"))
		return "leave out the crontab's name, which netflock adds";
	return NULL;
}
