/* SPDX-License-Identifier: MIT */
#include "base/programs.h"

#include <stdio.h>
#include <string.h>

#define DIGITS "0123456789"
#define SCRIPT_SIZE 1024
#define DEPTH_MAX 3 /* of shells within shells */

/* Programs that run the one in their arguments. */
static const struct wrapper {
	const char *names;
	const char *valued; /* the letters of options that take a value */
	const char *code;   /* of those that take code instead of a program */
	int operands;	    /* before the program */
	bool shell;	    /* that code is a shell script */
} wrappers[] = {
	{ "sh bash dash ash ksh zsh", "o", "c", 0, true },
	{ "flock", "wE", "c", 1, true },
	{ "timeout", "ks", "", 1, false },
	{ "nice ionice", "cn", "", 0, false },
	{ "env sudo runuser", "Cgu", "", 0, false },
	{ "chronic cronic exec command nohup setsid time", "", "", 0, false },
	{ "python", "WX", "c", 0, false },
	{ "php", "cd", "r", 0, false },
	{ "perl ruby node", "Ir", "eE", 0, false },
	{ "java", "p", "", 0, false },
};

/* In a script, a command follows these. */
static const char keywords[] = "if then elif else while until do ! {";
/* These say nothing about what a script is for. */
static const char builtins[] = "cd . source export set unset umask ulimit trap "
			       "test [ [[ echo printf read sleep wait true "
			       "false : exit for case fi done esac }";

/* One simple command, while its words are read. */
struct command {
	char *list;
	int depth; /* 0: it is not part of a script */
	enum { WANT_PROGRAM, WANT_VALUE, WANT_SCRIPT, WANT_NOTHING } state;
	const struct wrapper *wrapper; /* the last one so far, or NULL */
	int operands;		       /* that it still takes */
};

static void read_script(const struct command *shell, const char *text);

static bool
is_listed(const char *words, struct span word)
{
	struct span list = span_of(words), one;

	while ((one = span_take_word(&list)).len > 0)
		if (span_equal(one, word))
			return true;
	return false;
}

static const struct wrapper *
find_wrapper(const char *path)
{
	struct span name;

	(void)span_before_last(span_of(path), '/', &name);
	name = span_trim(name, DIGITS "."); /* python3.11 */
	for (size_t i = 0; i < sizeof(wrappers) / sizeof(*wrappers); i++)
		if (is_listed(wrappers[i].names, name))
			return &wrappers[i];
	return NULL;
}

/* The last letter decides, as in "bash -lc". */
static void
read_option(struct command *c, const char *word)
{
	char letter = word[strlen(word) - 1];

	if (word[1] == '\0')
		c->state = WANT_NOTHING; /* the code is on standard input */
	else if (word[1] != '-' && strchr(c->wrapper->code, letter) != NULL)
		c->state = c->wrapper->shell ? WANT_SCRIPT : WANT_NOTHING;
	else if (word[1] != '-' && strchr(c->wrapper->valued, letter) != NULL)
		c->state = WANT_VALUE;
}

static void
read_program(struct command *c, const char *word)
{
	size_t used = strlen(c->list);

	c->wrapper = find_wrapper(word);
	if (c->wrapper != NULL) {
		c->operands = c->wrapper->operands;
		return;
	}
	c->state = WANT_NOTHING;
	if (c->depth > 0 && is_listed(builtins, span_of(word)))
		return;
	if (*word != '\0' && strpbrk(word, "\t\n") == NULL &&
	    used + strlen(word) + 1 < PROGRAMS_SIZE)
		snprintf(c->list + used, PROGRAMS_SIZE - used, "%s\t", word);
}

static void
read_word(struct command *c, const char *word)
{
	switch (c->state) {
	case WANT_PROGRAM:
		if (strchr(word, '=') != NULL ||
		    is_listed(keywords, span_of(word)))
			break;
		if (c->wrapper != NULL && word[0] == '-')
			read_option(c, word);
		else if (c->operands > 0)
			c->operands--;
		else
			read_program(c, word);
		break;
	case WANT_VALUE:
		c->state = WANT_PROGRAM;
		break;
	case WANT_SCRIPT:
		c->state = WANT_NOTHING;
		if (c->depth < DEPTH_MAX)
			read_script(c, word);
		break;
	case WANT_NOTHING:
		break;
	}
}

/* Copy the word at P without its quotes, and return its end. */
static const char *
take_word(char word[static SCRIPT_SIZE], const char *p)
{
	size_t len = 0;
	int open = 0; /* parentheses of "$(" */
	char quote = '\0';

	for (; *p != '\0'; p++) {
		if (*p == '\\' && quote != '\'' && p[1] != '\0') {
			p++;
		} else if (quote != '\0' ? *p == quote
					 : strchr("'\"`", *p) != NULL) {
			quote = quote != '\0' ? '\0' : *p;
			continue;
		} else if (quote == '\0' &&
			   (open > 0 ||
			       (*p == '(' && len > 0 && p[-1] == '$'))) {
			open += (*p == '(') - (*p == ')');
		} else if (quote == '\0' &&
			   strchr(" \t\n;&|()<>", *p) != NULL) {
			break;
		}
		if (len + 1 < SCRIPT_SIZE)
			word[len++] = *p;
	}
	word[len] = '\0';
	return p;
}

/* A here-document ends the search, since its lines are no commands. */
static void
read_script(const struct command *shell, const char *text)
{
	const struct command fresh = { .list = shell->list,
		.depth = shell->depth + 1 };
	struct command c = fresh;
	char word[SCRIPT_SIZE];

	for (const char *p = text; *p != '\0';) {
		const char *arrow = p + strspn(p, DIGITS);

		if (strncmp(arrow, "<<", 2) == 0)
			return;
		if (*arrow == '<' || *arrow == '>') {
			p = take_word(word, arrow + strspn(arrow, "<>&| \t"));
		} else if (*p == '#') {
			p += strcspn(p, "\n");
		} else if (strchr("\n;&|()", *p) != NULL) {
			c = fresh;
			p++;
		} else if (*p == ' ' || *p == '\t' ||
			   strncmp(p, "\\\n", 2) == 0) {
			p += 1 + (*p == '\\');
		} else {
			p = take_word(word, p);
			read_word(&c, word);
		}
	}
}

char *
programs_list(char dst[static PROGRAMS_SIZE], char *const *argv)
{
	struct command c = { .list = dst };

	dst[0] = '\0';
	for (; *argv != NULL && c.state != WANT_NOTHING; argv++)
		read_word(&c, *argv);
	return dst;
}

static bool
has_digit(struct span s)
{
	struct span rest;

	return span_until(s, DIGITS, &rest).len < s.len;
}

static bool
is_same_program(struct span a, struct span b)
{
	(void)span_strip_prefix(&a, "./");
	(void)span_strip_prefix(&b, "./");
	for (bool directory = false; a.len > 0 && b.len > 0; directory = true) {
		struct span one, other;

		a = span_before_last(a, '/', &one);
		b = span_before_last(b, '/', &other);
		if (!span_equal(one, other) &&
		    !(directory && has_digit(one) && has_digit(other)))
			return false;
	}
	return true;
}

static bool
has_program(struct span list, struct span program)
{
	for (; list.len > 0; list = span_from(list, 1))
		if (is_same_program(span_until(list, "\t", &list), program))
			return true;
	return false;
}

struct span
programs_missing(struct span list, struct span other)
{
	for (; list.len > 0; list = span_from(list, 1)) {
		struct span program = span_until(list, "\t", &list);

		if (!has_program(other, program))
			return program;
	}
	return span_of("");
}
