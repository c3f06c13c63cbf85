/* SPDX-License-Identifier: MIT */
/* The values of the options in a list of words. */
#include <argtable2.h>
#include <stdlib.h>

#include "options/inner.h"

/* Our one type of argument. */
struct argument {
	struct arg_hdr hdr; /* first: argtable2 casts */
	enum options_id id;
	struct options_memory *memory;
};

/* For arg_hdr.scanfn: 0, or 1 if TEXT is wrong.  The first one is told. */
static int
read_argument(void *parent, const char *text)
{
	const struct argument *a = parent;
	struct options_value *v = &a->memory->values[a->id];
	struct failure *f = &a->memory->failure;
	int64_t before = v->number;

	if (v->all != NULL)
		v->all[v->count] = text;
	v->count++;
	v->text = text != NULL ? text : "yes";
	v->number = 1;
	if (options_table[a->id].value == NULL)
		return 0;
	if (options_value_read(a->id, options_table_name(a->id), text,
		&v->number, f->status == 0 ? f : NULL) == -1)
		return 1;
	v->changed |= v->count > 1 && v->number != before;
	return 0;
}

/*
 * Values by argtable2.  It cannot stop at the first operand, takes
 * abbreviations, and its own messages are wrong or unsafe: so words.c goes
 * first and hands over nothing but well-formed options.
 */
int
options_arguments_read(struct options_memory *m)
{
	struct argument arguments[OPTIONS_ROWS] = { 0 };
	void *table[OPTIONS_ROWS + 1];
	/* Even: an odd number misaligns arrays inside of struct arg_end. */
	struct arg_end *end = arg_end(20);
	int wrong;

	if (end == NULL)
		return failure_set(&m->failure, STATUS_OS, "out of memory");
	for (enum options_id id = 0; id < OPTIONS_ROWS; id++) {
		const struct options_row *row = &options_table[id];
		struct argument *a = table[id] = &arguments[id];

		a->id = id;
		a->memory = m;
		a->hdr.parent = a;
		a->hdr.flag = row->value != NULL ? ARG_HASVALUE : 0;
		a->hdr.shortopts = row->letters;
		a->hdr.longopts = row->taken != NULL ? row->taken : row->words;
		a->hdr.maxcount = 1; /* nobody counts: the last one is taken */
		a->hdr.scanfn = read_argument;
	}
	table[OPTIONS_ROWS] = end;
	wrong = arg_parse(m->option_count, m->options, table);
	/* The arguments are ours; arg_freetable() would free them. */
	arg_freetable(&table[OPTIONS_ROWS], 1);
	if (wrong > 0 && m->failure.status == 0)
		failure_set(&m->failure, STATUS_INTERNAL,
		    "internal error: inconsistent option parsing");
	return wrong > 0 ? -1 : 0;
}

struct options_memory *
options_arguments_new(int argc, char **argv, size_t more)
{
	size_t room = (argc > 0 ? (size_t)argc : 1) + more + 1;
	struct options_memory *m =
	    calloc(1, sizeof(*m) + 4 * room * sizeof(m->words[0]));

	if (m == NULL)
		return NULL;
	m->argc = argc;
	m->argv = argv;
	m->at = 1;
	m->options = m->words;
	m->options[m->option_count++] = argv[0];
	m->names = m->words + room;
	options_values_begin(m->values);
	m->values[OPTION_WITH].all = (const char **)(m->names + room);
	m->values[OPTION_URL].all = m->values[OPTION_WITH].all + room;
	return m;
}
