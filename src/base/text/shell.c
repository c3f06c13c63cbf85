/* SPDX-License-Identifier: MIT */
#include "base/text/shell.h"

#include <stdlib.h>
#include <string.h>

#include "base/error/memory.h"
#include "base/text/span.h"

#define NESTING_MAX 64
#define DOCUMENTS_MAX 16 /* here-documents that one line can begin */
#define WORD_ENDS " \t\n;&|()<>"

struct scanner {
	const char *at;
	const char *found;  /* the result so far */
	shell_visit *visit; /* may be NULL */
	void *arg;
	int nesting;
	bool failed;
};

/* The commands of a script, or of one "$(...)". */
struct commands {
	struct document {
		struct span delimiter; /* with its quotes */
		bool strips_tabs;
	} documents[DOCUMENTS_MAX]; /* their text begins on the next line */
	size_t document_count;
	struct span last_word, word_before;
	int subshells;
	bool in_pattern; /* of "case", where ")" closes nothing */
};

static void scan_text(struct scanner *s, const char *ends, bool quoted);
static void scan_commands(struct scanner *s);

static bool
take(struct scanner *s, const char *token)
{
	bool matches = strncmp(s->at, token, strlen(token)) == 0;

	s->at += matches ? strlen(token) : 0;
	return matches;
}

static void
expect(struct scanner *s, const char *token)
{
	s->failed |= !take(s, token);
}

/* The shell removes one level of backslashes before it reads the commands. */
static void
scan_backquotes(struct scanner *s, bool quoted)
{
	char *script = memory_zeroed(strlen(s->at) + 1, 1), *end = script;
	const char *rest;

	while (*s->at != '\0' && *s->at != '`') {
		if (*s->at == '\\' &&
		    strspn(s->at + 1, quoted ? "\\`$\"" : "\\`$") > 0)
			s->at++;
		*end++ = *s->at++;
	}
	expect(s, "`");
	rest = s->at;
	s->at = script;
	scan_commands(s);
	s->at = rest;
	free(script);
}

/* In "${name#pattern}", quotes count even within double quotes. */
static void
scan_parameter(struct scanner *s, bool quoted)
{
	char operation = s->at[strcspn(s->at, "#%:-=?+}")];

	scan_text(s, "}", quoted && operation != '#' && operation != '%');
	expect(s, "}");
}

/* The scanner is behind "$((". */
static void
scan_arithmetic(struct scanner *s)
{
	for (int open = 2; open > 0 && !s->failed;) {
		scan_text(s, "()", true);
		open += *s->at == '(' ? 1 : -1;
		expect(s, *s->at == '(' ? "(" : ")");
	}
}

/* Move to the first byte of ENDS that is outside of quotes and expansions. */
static void
scan_text(struct scanner *s, const char *ends, bool quoted)
{
	s->failed |= ++s->nesting > NESTING_MAX;
	while (!s->failed && strchr(ends, *s->at) == NULL) {
		if (take(s, "\\")) {
			s->at += *s->at != '\0';
		} else if (take(s, "$((")) {
			scan_arithmetic(s);
		} else if (take(s, "$(")) {
			scan_commands(s);
			expect(s, ")");
		} else if (take(s, "${")) {
			scan_parameter(s, quoted);
		} else if (take(s, "`")) {
			scan_backquotes(s, quoted);
		} else if (*ends != '\n' && take(s, "\"")) {
			/* In a line of a here-document, it is a plain byte. */
			scan_text(s, "\"", true);
			expect(s, "\"");
		} else if (!quoted && take(s, "'")) {
			s->at = strchrnul(s->at, '\'');
			expect(s, "'");
		} else if (!take(s, "$$")) {
			s->at++;
		}
	}
	s->nesting--;
}

static struct span
take_word(struct scanner *s)
{
	const char *start = s->at;

	scan_text(s, WORD_ENDS, false);
	return (struct span){ start, (size_t)(s->at - start) };
}

/* Whether LINE consists of WORD without its quotes. */
static bool
is_delimiter(const char *line, struct span word)
{
	char quote = '\0';

	for (const char *p = word.at; p < word.at + word.len; p++) {
		if (quote != '\0' ? *p == quote : *p == '\'' || *p == '"') {
			quote = quote != '\0' ? '\0' : *p;
			continue;
		}
		if (*p == '\\' && quote != '\'')
			p += quote == '\0' || strchr("\\`$\"", p[1]) != NULL;
		if (*line == '\0' || *line++ != *p)
			return false;
	}
	return *line == '\n' || *line == '\0';
}

/* Unless its delimiter has quotes, a here-document can contain commands. */
static void
scan_document(struct scanner *s, const struct document *d)
{
	struct span quotes;
	bool is_last = false;

	(void)span_until(d->delimiter, "\\'\"", &quotes);
	while (!is_last && !s->failed && *s->at != '\0') {
		s->at += d->strips_tabs ? strspn(s->at, "\t") : 0;
		is_last = is_delimiter(s->at, d->delimiter);
		if (is_last || quotes.len > 0)
			s->at = strchrnul(s->at, '\n');
		else
			scan_text(s, "\n", true);
		(void)take(s, "\n");
	}
}

/* The scanner is behind "<<". */
static void
add_document(struct scanner *s, struct commands *c)
{
	struct document d = { .strips_tabs = take(s, "-") };

	while (take(s, " ") || take(s, "\t") || take(s, "\\\n"))
		continue;
	d.delimiter = take_word(s);
	s->failed |= c->document_count == DOCUMENTS_MAX;
	if (!s->failed)
		c->documents[c->document_count++] = d;
}

static void
scan_word(struct scanner *s, struct commands *c)
{
	struct span word = take_word(s);

	if (span_is(word, "in") && span_is(c->word_before, "case"))
		c->in_pattern = true;
	else if (span_is(word, "esac"))
		c->in_pattern = false;
	c->word_before = c->last_word;
	c->last_word = word;
}

static void
scan_token(struct scanner *s, struct commands *c)
{
	if (take(s, "\n")) {
		for (size_t i = 0; i < c->document_count; i++)
			scan_document(s, &c->documents[i]);
		c->document_count = 0;
	} else if (take(s, "#")) {
		s->at = strchrnul(s->at, '\n');
	} else if (take(s, "<<")) {
		add_document(s, c);
	} else if (take(s, "&>")) {
		if (s->found == NULL)
			s->found = *s->at == '>' ? ">>" : ">";
	} else if (take(s, ";;")) {
		c->in_pattern = true;
	} else if (take(s, "(")) {
		c->subshells += !c->in_pattern;
	} else if (take(s, ")")) {
		c->subshells -= !c->in_pattern;
		c->in_pattern = false;
	} else if (!take(s, "&&") && !take(s, "||") && !take(s, ">&") &&
		   !take(s, "<&") && !take(s, "\\\n")) {
		if (strchr(WORD_ENDS, *s->at) != NULL)
			s->at++;
		else
			scan_word(s, c);
	}
}

/* Move to the end of the script, or to the ")" that closes a "$(". */
static void
scan_commands(struct scanner *s)
{
	struct commands c = { .last_word.at = "", .word_before.at = "" };

	while (!s->failed && *s->at != '\0' &&
	       (*s->at != ')' || c.subshells > 0 || c.in_pattern)) {
		const char *start = s->at;

		scan_token(s, &c);
		if (s->visit != NULL && s->nesting == 0)
			s->visit(s->arg,
			    (struct span){ start, (size_t)(s->at - start) },
			    c.subshells);
	}
}

/* Returns whether the script can be read to its end. */
static bool
scan_script(struct scanner *s)
{
	scan_commands(s);
	return !s->failed && *s->at == '\0';
}

const char *
shell_find_ampersand(const char *script)
{
	struct scanner s = { .at = script };

	return scan_script(&s) ? s.found : NULL;
}

bool
shell_each_token(const char *script, shell_visit *visit, void *arg)
{
	struct scanner s = { .at = script, .visit = visit, .arg = arg };

	return scan_script(&s);
}

const char *
shell_word_end(const char *word)
{
	struct scanner s = { .at = word };

	(void)take_word(&s);
	return s.failed ? NULL : s.at;
}

const char *
shell_script(char *const *argv)
{
	bool has_script = false;

	for (argv++; *argv != NULL && strspn(*argv, "-+") > 0;) {
		const char *option = *argv++;

		if (span_is_listed("- --", span_of(option)))
			break;
		for (; *option != '\0'; option++) {
			has_script |= *option == 'c';
			argv += *option == 'o' && *argv != NULL;
		}
	}
	return has_script ? *argv : NULL;
}
