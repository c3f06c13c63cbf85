/* SPDX-License-Identifier: MIT */
/*
 * The syntax of a configuration file: lines, keys, quotes and comments.
 * netflock.conf(5) has the rules.
 *
 * A value without quotes may contain '#', ';' and quote characters if its kind
 * allows them, so the kind decides where the value ends.  Any part of a line
 * that was not understood may be a password, and messages do not repeat it.
 */
#include <ctype.h>
#include <string.h>
#include <strings.h>

#include "base/text/utf8.h"
#include "options/inner.h"
#include "redis/url/url.h"

#define COMMENT_MARKS "#;"
#define SECTION "netflock"
#define KEY_MAX 60 /* bytes of an unknown key or section in a message */

/* Remove the spaces at both ends. */
static char *
trim(char *text)
{
	char *end;

	text += utf8_spaces(text);
	end = text;
	for (char *p = text; *p != '\0'; p += utf8_spaces(p))
		end = ++p;
	*end = '\0';
	return text;
}

static void
lowercase(char *text)
{
	for (; *text != '\0'; text++)
		*text = (char)tolower((unsigned char)*text);
}

static bool
is_comment(const char *text)
{
	return strspn(text, COMMENT_MARKS) > 0;
}

/* Whether TEXT looks enough like a key or a section to be shown. */
static bool
is_name(const char *text)
{
	size_t len = strlen(text);

	return len > 0 && len <= KEY_MAX &&
	       strspn(text, OPTIONS_LETTERS "_-") == len;
}

/* ------------------------------------------------------------------ */
/* Where a value ends. */

/*
 * Cut TEXT before the first comment mark that follows a space, and return the
 * comment after the mark.  A URL or a prefix may contain a non-breaking space,
 * so after one of those the mark must also be followed by a space.
 */
static const char *
cut_spaced_comment(char *text)
{
	size_t gap;

	for (char *p = text; *p != '\0'; p += gap > 0 ? gap : 1) {
		gap = utf8_spaces(p);
		if (gap == 0 || !is_comment(p + gap))
			continue;
		if (strcspn(p, " \t") < gap || utf8_spaces(p + gap + 1) > 0) {
			*p = '\0';
			return p + gap + 1;
		}
	}
	return "";
}

/* Remove the comment from a VALUE without quotes, if it can have one. */
static int
cut_comment(enum options_kind kind, char *value, struct failure *f)
{
	const char *comment;

	switch (kind) {
	case OPTIONS_KIND_TEXT:
	case OPTIONS_KIND_PATH:
	case OPTIONS_KIND_USER:
		return 0;
	case OPTIONS_KIND_PREFIX:
	case OPTIONS_KIND_PATTERNS:
		(void)cut_spaced_comment(value);
		return 0;
	case OPTIONS_KIND_URL:
		/* Cut short, "redis://me:12 ;34@db1" would name the host me. */
		comment = cut_spaced_comment(value);
		if (strchr(value, '@') != NULL ||
		    comment[strcspn(comment, "@ \t")] != '@')
			return 0;
		return failure_set(f, STATUS_CONFIG,
		    "the comment may be part of a password: put the URL in "
		    "quotes");
	default:
		value[strcspn(value, COMMENT_MARKS)] = '\0';
		return 0;
	}
}

/* The length of the typographic quote that TEXT begins with, or 0. */
static size_t
typographic_quote(const char *text)
{
	uint32_t c = 0;
	size_t len = utf8_decode(text, strnlen(text, 3) + 1, &c);

	/* Guillemets, and the eight single and double quotation marks. */
	return c == 0xab || c == 0xbb || (c >= 0x2018 && c <= 0x201f) ? len : 0;
}

/*
 * The length of the quote at AT if it pairs with the one at OPENING, or 0.
 * Languages pair typographic quotes differently, so any two of those do.
 */
static size_t
matching_quote(const char *opening, const char *at)
{
	if (*opening == '"' || *opening == '\'')
		return *at == *opening;
	return typographic_quote(opening) > 0 ? typographic_quote(at) : 0;
}

/* Whether a value of this kind may itself begin with a quote. */
static bool
may_begin_with_quote(enum options_kind kind)
{
	return kind == OPTIONS_KIND_TEXT || kind == OPTIONS_KIND_USER ||
	       kind == OPTIONS_KIND_PREFIX;
}

/*
 * The closing quote, if VALUE is one quoted string with at most a comment after
 * it; otherwise NULL.
 */
static char *
find_closing_quote(enum options_kind kind, char *value)
{
	char *end = value + matching_quote(value, value);
	const char *rest;
	size_t gap;

	while (*end != '\0' && matching_quote(value, end) == 0)
		end++;
	if (*end == '\0')
		return NULL;
	rest = end + matching_quote(value, end);
	if (*rest == '\0')
		return end;
	gap = utf8_spaces(rest);
	if (!is_comment(rest + gap) || (gap == 0 && may_begin_with_quote(kind)))
		return NULL;
	/* The tag in '"Hotfix" #12' is part of the text. */
	if (kind == OPTIONS_KIND_TEXT && isalnum((unsigned char)rest[gap + 1]))
		return NULL;
	return end;
}

/* Return VALUE without its quotes and its comment, or NULL with F set. */
static char *
unwrap(enum options_kind kind, char *value, struct failure *f)
{
	size_t opening = matching_quote(value, value), len = strlen(value);
	bool literal = may_begin_with_quote(kind);
	bool typographic = typographic_quote(value) > 0;
	char *closing = find_closing_quote(kind, value);
	const char *wrong = NULL;

	if (closing != NULL && !(typographic && literal)) {
		*closing = '\0';
		return value + opening;
	}
	if (closing != NULL && kind != OPTIONS_KIND_TEXT)
		wrong = "typographic quotes would be part of the name: use "
			"straight quotes";
	else if (opening > 0 &&
		 (!literal || (len > 1 && value[len - 1] == *value)))
		wrong = "one pair of quotes must enclose the whole value";
	if (wrong != NULL) {
		failure_set(f, STATUS_CONFIG, "%s", wrong);
		return NULL;
	}
	return cut_comment(kind, value, f) == 0 ? trim(value) : NULL;
}

/* ------------------------------------------------------------------ */
/* Keys and values. */

/* The option that KEY names, in any letter case and with '_' for '-'. */
static enum options_id
find_option(const char *key)
{
	char word[KEY_MAX];
	size_t len = strlen(key);

	if (len > sizeof(word))
		return OPTIONS_ROWS;
	for (size_t i = 0; i < len; i++)
		word[i] =
		    (char)(key[i] == '_' ? '-'
					 : tolower((unsigned char)key[i]));
	return options_table_word((struct span){ word, len });
}

static bool
is_key(const char *word)
{
	enum options_id id = find_option(word);

	return id != OPTIONS_ROWS && options_table_in_file(id);
}

static int
refuse_unknown(const char *key, const char *value, struct failure *f)
{
	const char *word = key + strspn(key, "-");
	char near[32];

	/* A password in Base64 looks like a key followed by "=" or "==". */
	if (!is_name(key) || value[strspn(value, "=")] == '\0')
		return failure_set(f, STATUS_CONFIG,
		    "unknown key (not shown: it may be a password)");
	if (!is_key(word))
		word = options_hint_option(
		    word, nullptr, true, near, sizeof(near));
	if (word == NULL || !is_key(word))
		return failure_set(f, STATUS_CONFIG, "unknown key '%s'", key);
	return failure_set(f, STATUS_CONFIG,
	    "unknown key '%s' (did you mean '%s'?)", key, word);
}

/* Check that FILE may set the option ID, which it calls KEY. */
static int
check_key(const struct options_file *file, enum options_id id, const char *key,
    struct failure *f)
{
	if (options_table[id].refusal != NULL)
		return failure_set(
		    f, STATUS_CONFIG, "%s %s", key, options_table[id].refusal);
	if (!options_table_in_file(id))
		return failure_set(
		    f, STATUS_CONFIG, "%s is for the command line only", key);
	if (file->values[id].line != 0)
		return failure_set(f, STATUS_CONFIG,
		    "%s is already set in line %u", key, file->values[id].line);
	return 0;
}

/* The reader of URLs takes more than a number, and it may be a secret. */
static int
check_url(
    enum options_id id, const char *key, const char *text, struct failure *f)
{
	static struct url urls[LIMIT_SERVERS]; /* the stack may be small */
	int count = options_urls_parse(
	    text, urls, id == OPTION_URL ? LIMIT_SERVERS : 1, f);

	options_urls_free(urls, count);
	return count > 0
		   ? 0
		   : failure_set(f, STATUS_CONFIG, "%s: %s", key, f->text);
}

static int
read_boolean(const char *key, struct options_value *v, struct failure *f)
{
	static const char *const words[][2] = { { "no", "yes" },
		{ "false", "true" }, { "off", "on" }, { "0", "1" } };

	for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++) {
		for (int on = 0; on <= 1; on++) {
			if (strcasecmp(v->text, words[i][on]) != 0)
				continue;
			v->text = words[0][on];
			v->number = v->count = on;
			return 0;
		}
	}
	return failure_set(f, STATUS_CONFIG, "%s: write yes or no", key);
}

/* Read TEXT, which has no quotes and no comment, into V. */
static int
read_value(enum options_id id, const char *key, char *text,
    struct options_value *v, struct failure *f)
{
	v->text = text;
	v->number = v->count = 1;
	if (*text == '\0')
		return failure_set(f, STATUS_CONFIG, "%s has no value", key);
	switch (options_table[id].kind) {
	case OPTIONS_NO_VALUE:
		return read_boolean(key, v, f);
	case OPTIONS_KIND_URL:
		return check_url(id, key, text, f);
	case OPTIONS_KIND_PATH:
		/* Jobs that read the file start in any directory. */
		if (*text != '/')
			return failure_set(f, STATUS_CONFIG,
			    "%s: the value is not an absolute path", key);
		break;
	case OPTIONS_KIND_ACTION:
	case OPTIONS_KIND_FORM:
	case OPTIONS_KIND_PROTOCOL:
		lowercase(text);
		break;
	default:
		break;
	}
	return options_value_read(id, key, text, &v->number, f);
}

/* ------------------------------------------------------------------ */
/* Lines.  The caller puts "FILE:LINE: " before a failure. */

static int
read_setting(
    struct options_file *file, char *text, unsigned line, struct failure *f)
{
	char *value = strchr(text, '=');
	const char *key;
	enum options_id id;

	if (value == NULL)
		return failure_set(
		    f, STATUS_CONFIG, "expected KEY = VALUE, or # comment");
	*value = '\0';
	key = trim(text);
	value = trim(value + 1);
	id = find_option(key);
	if (id == OPTIONS_ROWS)
		return refuse_unknown(key, value, f);
	if (check_key(file, id, key, f) == -1)
		return -1;
	value = unwrap(options_table[id].kind, value, f);
	if (value == NULL)
		return failure_set(f, STATUS_CONFIG, "%s: %s", key, f->text);
	file->values[id].file = file->path;
	file->values[id].line = line;
	return read_value(id, key, value, &file->values[id], f);
}

/* TEXT begins with '['. */
static int
read_section(char *text, struct failure *f)
{
	char *end = strchr(text, ']');
	const char *name = "", *rest = end != NULL ? trim(end + 1) : "";

	if (end != NULL && (*rest == '\0' || is_comment(rest))) {
		*end = '\0';
		name = trim(text + 1);
	}
	if (strcasecmp(name, SECTION) == 0)
		return 0;
	return failure_set(f, STATUS_CONFIG,
	    "unknown section [%s]: the only one is [" SECTION "]",
	    is_name(name) ? name : "...");
}

static int
read_line(
    struct options_file *file, char *text, unsigned line, struct failure *f)
{
	text = trim(text);
	if (*text == '\0' || is_comment(text))
		return 0;
	if (*text == '[')
		return read_section(text, f);
	return read_setting(file, text, line, f);
}

/*
 * The length of the line end at TEXT: LF, CRLF or CR.  Converting CRLF to CRLF
 * once more gives CRCRLF, which is still one line end.
 */
static size_t
measure_line_end(const char *text)
{
	if (text[0] == '\r' && text[1] == '\n')
		return 2;
	return strncmp(text, "\r\r\n", 3) == 0 ? 3 : 1;
}

int
options_file_parse(
    struct options_file *file, char *text, size_t len, struct failure *f)
{
	const char *end = text + len;
	char *next;
	int result;

	if (utf8_is_utf16(text, len))
		return failure_set(f, STATUS_CONFIG,
		    "%.200s:1: the file is in UTF-16: save it as UTF-8",
		    file->path);
	text[len] = '\0';
	for (unsigned line = 1; text < end; text = next, line++) {
		char *stop = text + strcspn(text, "\r\n");

		next = stop + measure_line_end(stop);
		if (stop < end && *stop == '\0') {
			result = failure_set(
			    f, STATUS_CONFIG, "the file contains a NUL byte");
		} else {
			*stop = '\0';
			result = read_line(file, text, line, f);
		}
		if (result == -1)
			return failure_set(f, STATUS_CONFIG, "%.200s:%u: %s",
			    file->path, line, f->text);
	}
	return 0;
}
