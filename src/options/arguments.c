/* SPDX-License-Identifier: MIT */
/*
 * The options of a command line, parsed by argtable2.  These defects of the
 * library shape this file, and the test unit/options/test_argtable shows each
 * of them:
 *
 *   - It does not stop at an operand, so it would take the options of the
 *     user's command.  It therefore gets one word of options at a time.
 *   - It accepts abbreviations, whose meaning a later option would change.
 *   - Its own types keep no order, though the last of -s and -x must win, and
 *     count anew in each call.  So scan() keeps the order and the counts.
 *   - It reports an empty value only for a long option.
 *   - The code of an error may also be an unknown letter or an index of the
 *     table, so the rest of the record must tell what it means.
 */
#include <argtable2.h>
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "base/error/memory.h"
#include "options/inner.h"

/* Two records, because an odd number misaligns the arrays of arg_end(). */
#define RECORDS 2

/* What scan() can report. */
enum { REFUSED = 1, EMPTY };

/* One letter of an option, or all its long names. */
struct spelling {
	struct arg_hdr hdr; /* first: argtable2 casts */
	struct options *o;
	enum options_id id;
	char letter[2]; /* "" for the long names */
};

/* More than all letters and all rows. */
static constexpr size_t SPELLINGS = OPTIONS_ROWS + sizeof(OPTIONS_LETTERS);

struct parser {
	size_t count;
	struct arg_end *end;
	void *table[SPELLINGS + 1]; /* the spellings, and then END */
	struct spelling spellings[SPELLINGS];
};

/* It follows each word, so that argtable2 shows whether that needs a value. */
static char placeholder[] = "";

/* argtable2 calls this for each option that it has matched. */
static int
scan(void *parent, const char *text)
{
	const struct spelling *s = parent;

	s->o->values[s->id].letter = s->letter[0];
	if (options_table[s->id].refusal != NULL)
		return REFUSED;
	if (text != NULL && text[0] == '\0')
		return EMPTY;
	options_value_add(s->o, s->id, text);
	return 0;
}

static void
add(struct parser *p, struct options *o, enum options_id id, char letter)
{
	const struct options_row *row = &options_table[id];
	struct spelling *s = &p->spellings[p->count];
	/* An option that is refused needs no value for that. */
	bool has_value = row->value != NULL && row->refusal == NULL;

	*s = (struct spelling){ .o = o, .id = id, .letter = { letter } };
	s->hdr = (struct arg_hdr){ .flag = has_value ? ARG_HASVALUE : 0,
		.shortopts = letter != '\0' ? s->letter : NULL,
		.longopts = letter != '\0' ? NULL : options_table_words(id),
		.parent = s,
		.scanfn = scan };
	p->table[p->count++] = s;
}

/* Letters come first: at index 0, "--flag=value" would count as unknown. */
static struct parser *
open_parser(struct options *o)
{
	struct parser *p = memory_zeroed(1, sizeof(*p));

	for (enum options_id id = 0; id < OPTIONS_ROWS; id++)
		for (const char *l = options_table[id].letters; l && *l; l++)
			add(p, o, id, *l);
	for (enum options_id id = 0; id < OPTIONS_ROWS; id++)
		add(p, o, id, '\0');
	p->table[p->count] = p->end = memory_need(arg_end(RECORDS));
	return p;
}

/* The first error record of a word. */
struct record {
	enum {
		FINE,
		UNKNOWN,
		UNKNOWN_LETTER,
		NEEDS_VALUE,
		TAKES_NO_VALUE,
		IS_REFUSED
	} error;
	const struct spelling *option; /* if scan() has made the record */
	const char *argval;
	char letter; /* the unknown one */
};

static struct record
read_record(const struct arg_end *end, const char *word)
{
	struct record r = { .argval = end->argval[0] };
	int code = end->error[0];

	if (end->parent[0] != end) {
		r.option = end->parent[0];
		r.error = code == REFUSED ? IS_REFUSED : NEEDS_VALUE;
	} else if (r.argval != NULL) {
		/* ARG_ENOMATCH: the placeholder was not needed. */
		r.error = code == ARG_ENOMATCH	 ? FINE
			  : code == ARG_EMISSARG ? NEEDS_VALUE
						 : UNKNOWN;
	} else if (code == ARG_EMALLOC && strchr(word, ARG_EMALLOC) == NULL) {
		(void)memory_need(nullptr); /* it exits */
	} else {
		r.letter = (char)code;
		r.error = word[1] == '-' ? TAKES_NO_VALUE : UNKNOWN_LETTER;
	}
	return r;
}

static struct record
parse(struct parser *p, char *word, char *next)
{
	char *argv[] = { placeholder, word, next };

	if (arg_parse(3, argv, p->table) == 0)
		return (struct record){ .error = FINE };
	return read_record(p->end, word);
}

/* Word the error R of WORD.  A value may be a secret, and is never shown. */
static int
refuse(struct options *o, const char *word, const struct record *r)
{
	int len = (int)strcspn(word, "=");
	char letter[] = { '-', r->letter, '\0' };

	switch (r->error) {
	case IS_REFUSED:
		return options_usage_refused(o, r->option->id);
	case TAKES_NO_VALUE:
		return options_refuse(
		    o, "option '%.*s' takes no value", len, word);
	case NEEDS_VALUE:
		if (word[1] != '-')
			return options_refuse(o,
			    "option '-%s' requires a value", r->option->letter);
		return options_refuse(
		    o, "option '%.*s' requires a value", len, word);
	case UNKNOWN_LETTER:
		if (isgraph((unsigned char)r->letter))
			return options_usage_unknown(o, letter, 2);
		return options_usage_unknown(o, word, (int)strlen(word));
	default:
		return options_usage_unknown(o, word, len);
	}
}

/* Parse the next word, and the one after it if that is its value. */
static int
read_word(struct parser *p, struct options *o)
{
	char *word = o->call.argv[o->at++];
	struct record r = { .error = UNKNOWN };

	if (word[1] != '-' || !options_table_abbreviates(word + 2))
		r = parse(p, word, placeholder);
	/* The flags of "-nw 5" are matched twice, which changes nothing. */
	if (r.error == NEEDS_VALUE && r.argval == placeholder &&
	    o->at < o->call.argc)
		r = parse(p, word, o->call.argv[o->at++]);
	return r.error == FINE ? 0 : refuse(o, word, &r);
}

static bool
is_at_option(const struct options *o)
{
	const char *word = o->at < o->call.argc ? o->call.argv[o->at] : NULL;

	return word != NULL && word[0] == '-' && word[1] != '\0' &&
	       strcmp(word, "--") != 0;
}

static int
read_words(struct options *o)
{
	struct parser *p = open_parser(o);
	int result = 0;

	while (result == 0 && is_at_option(o))
		result = read_word(p, o);
	arg_freetable(&p->table[p->count], 1);
	free(p);
	return result;
}

int
options_arguments_read(struct options *o)
{
	if (is_at_option(o) && read_words(o) == -1)
		return -1;
	o->dashes =
	    o->at < o->call.argc && strcmp(o->call.argv[o->at], "--") == 0;
	o->at += o->dashes;
	return 0;
}
