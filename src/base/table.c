/* SPDX-License-Identifier: MIT */
#include "base/table.h"

#include <stdlib.h>
#include <string.h>

#include "base/abbreviate.h"
#include "base/text.h"
#include "base/utf8.h"

#define COLUMNS_MAX 12

struct row {
	struct table_cell cells[COLUMNS_MAX];
};

struct table {
	const struct table_column *columns;
	size_t count;
	struct row *rows;
	size_t used, size;
};

/* How wide each column is to be; 0: left out. */
struct layout {
	size_t widths[COLUMNS_MAX];
	size_t wanted[COLUMNS_MAX]; /* to show all of its text */
	size_t gap, last; /* the last one that is not left out */
};

struct table *
table_new(const struct table_column *columns, size_t count)
{
	struct table *t = calloc(1, sizeof(*t));

	if (t == NULL || count > COLUMNS_MAX) {
		free(t);
		return NULL;
	}
	t->columns = columns;
	t->count = count;
	return t;
}

struct table_cell *
table_row(struct table *t)
{
	size_t size = t->size == 0 ? 32 : 2 * t->size;
	struct row *rows;

	if (t->used == t->size) {
		rows = realloc(t->rows, size * sizeof(*rows));
		if (rows == NULL)
			return NULL;
		t->rows = rows;
		t->size = size;
	}
	t->rows[t->used] = (struct row){ 0 };
	return t->rows[t->used++].cells;
}

size_t
table_rows(const struct table *t)
{
	return t->used;
}

static int
by_first(const void *a, const void *b)
{
	const struct row *x = a, *y = b;

	return strcmp(text_string(&x->cells[0].text),
	    text_string(&y->cells[0].text));
}

void
table_sort(struct table *t)
{
	if (t->used > 1)
		qsort(t->rows, t->used, sizeof(*t->rows), by_first);
}

/* ------------------------------------------------------------------ */
/* The layout. */

static size_t
columns_of(const struct table_cell *c)
{
	return utf8_columns(text_string(&c->text), c->text.len);
}

static size_t
total(const struct table *t, const struct layout *l)
{
	size_t sum = 0;

	for (size_t i = 0; i < t->count; i++)
		sum += l->widths[i] > 0 ? l->widths[i] + l->gap : 0;
	return sum > l->gap ? sum - l->gap : 0;
}

static void
measure(const struct table *t, struct layout *l, size_t column)
{
	size_t wanted = strlen(t->columns[column].title), n;
	bool shown = !t->columns[column].sparse;

	for (size_t row = 0; row < t->used; row++) {
		const struct table_cell *c = &t->rows[row].cells[column];

		n = columns_of(c);
		wanted = n > wanted ? n : wanted;
		shown = shown || (n > 0 && strcmp(c->text.data, "-") != 0);
	}
	l->widths[column] = l->wanted[column] = shown ? wanted : 0;
}

static void
drop_part(struct table_cell *c, size_t part)
{
	struct table_part p = c->optional[part];

	if (p.len == 0 || p.at + p.len > c->text.len)
		return;
	c->text.len -= p.len;
	memmove(c->text.data + p.at, c->text.data + p.at + p.len,
	    c->text.len - p.at + 1);
	c->optional[part].len = 0;
	for (size_t i = 0; i < TABLE_PARTS; i++)
		if (c->optional[i].at > p.at)
			c->optional[i].at -= p.len;
}

static int
first_turn(const struct table_column *c)
{
	return c->trims > c->yields ? c->trims : c->yields;
}

/* Those whose TURN it is drop optional parts until the line fits. */
static void
trim(struct table *t, struct layout *l, size_t width, int turn)
{
	for (size_t part = 0; part < TABLE_PARTS; part++) {
		for (size_t i = 0; i < t->count && total(t, l) > width; i++) {
			if (first_turn(&t->columns[i]) != turn)
				continue;
			for (size_t row = 0; row < t->used; row++)
				drop_part(&t->rows[row].cells[i], part);
			measure(t, l, i);
		}
	}
}

/* Those whose TURN it is shrink, the widest first, until the line fits. */
static void
shrink(const struct table *t, struct layout *l, size_t width, int turn)
{
	const struct table_column *c;
	size_t widest;

	while (total(t, l) > width) {
		widest = t->count;
		for (size_t i = 0; i < t->count; i++) {
			c = &t->columns[i];
			if (c->yields == turn && c->least > 0 &&
			    l->widths[i] > c->least &&
			    (widest == t->count ||
				l->widths[i] > l->widths[widest]))
				widest = i;
		}
		if (widest == t->count)
			return;
		l->widths[widest]--;
	}
}

/* ... and if that does not do, they are left out. */
static void
leave_out(const struct table *t, struct layout *l, size_t width, int turn)
{
	for (size_t i = t->count; i-- > 0 && total(t, l) > width;) {
		const struct table_column *c = &t->columns[i];

		if (c->yields == turn && !c->stays &&
		    (c->stays_from == 0 || width < c->stays_from))
			l->widths[i] = 0;
	}
}

/* Give the room that is left, evenly, to those that want more. */
static void
grow(const struct table *t, struct layout *l, size_t width)
{
	size_t room = total(t, l);
	bool grown = true;

	room = room < width ? width - room : 0;
	while (room > 0 && grown) {
		grown = false;
		for (size_t i = 0; i < t->count && room > 0; i++) {
			if (l->widths[i] == 0 || l->widths[i] >= l->wanted[i])
				continue;
			l->widths[i]++;
			room--;
			grown = true;
		}
	}
}

static void
lay_out(struct table *t, size_t width, struct layout *l)
{
	int turns = 0;

	l->gap = 2;
	for (size_t i = 0; i < t->count; i++) {
		measure(t, l, i);
		if (first_turn(&t->columns[i]) > turns)
			turns = first_turn(&t->columns[i]);
	}
	if (total(t, l) > width)
		l->gap = 1;
	for (int turn = turns; turn > 0 && total(t, l) > width; turn--) {
		trim(t, l, width, turn);
		shrink(t, l, width, turn);
		leave_out(t, l, width, turn);
	}
	grow(t, l, width);
	l->last = 0;
	for (size_t i = 0; i < t->count; i++)
		if (l->widths[i] > 0)
			l->last = i;
}

/* ------------------------------------------------------------------ */
/* Writing. */

/* Cut the cells of COLUMN to WIDTH.  Returns 0, or -1 without memory. */
static int
cut_column(struct table *t, size_t column, size_t width)
{
	struct text **texts;
	int result;

	if (!t->columns[column].middle) {
		for (size_t row = 0; row < t->used; row++)
			abbreviate_end(&t->rows[row].cells[column].text, width);
		return 0;
	}
	texts = calloc(t->used + 1, sizeof(struct text *));
	if (texts == NULL)
		return -1;
	for (size_t row = 0; row < t->used; row++)
		texts[row] = &t->rows[row].cells[column].text;
	result = abbreviate_middles(texts, t->used, width);
	free(texts);
	return result;
}

static void
put_cell(struct text *out, const struct table_column *column,
    const struct table_cell *c, size_t width, bool colour)
{
	size_t used = columns_of(c), pad = used < width ? width - used : 0;

	if (column->right)
		text_pad(out, pad);
	if (colour && c->colour != NULL)
		text_format(out, "\x1b[%sm", c->colour);
	text_add(out, text_string(&c->text), c->text.len);
	if (colour && c->colour != NULL)
		text_put(out, "\x1b[0m");
	if (!column->right)
		text_pad(out, pad);
}

static void
put_row(const struct table *t, const struct layout *l, const struct row *row,
    bool colour, struct text *out)
{
	for (size_t i = 0; i <= l->last; i++) {
		if (l->widths[i] == 0)
			continue;
		put_cell(
		    out, &t->columns[i], &row->cells[i], l->widths[i], colour);
		if (i < l->last)
			text_pad(out, l->gap);
	}
	while (out->len > 0 && out->data[out->len - 1] == ' ')
		out->len--;
	text_put(out, "\n");
}

void
table_write(struct table *t, const struct table_style *style, struct text *out)
{
	struct row header = { 0 };
	struct layout l = { .gap = 0 };

	lay_out(t, style->width, &l);
	for (size_t i = 0; i < t->count; i++) {
		header.cells[i].colour = "1";
		text_put(&header.cells[i].text, t->columns[i].title);
		if (l.widths[i] == 0 || l.widths[i] == l.wanted[i])
			continue;
		abbreviate_end(&header.cells[i].text, l.widths[i]);
		if (cut_column(t, i, l.widths[i]) == -1)
			out->failed = true;
	}
	if (style->header)
		put_row(t, &l, &header, style->colour, out);
	for (size_t i = 0; i < t->count; i++)
		text_free(&header.cells[i].text);
	for (size_t i = 0; i < t->used && i < style->most; i++)
		put_row(t, &l, &t->rows[i], style->colour, out);
}

void
table_empty(struct table *t)
{
	for (size_t i = 0; i < t->used; i++)
		for (size_t j = 0; j < COLUMNS_MAX; j++)
			text_free(&t->rows[i].cells[j].text);
	t->used = 0;
}

void
table_free(struct table *t)
{
	if (t == NULL)
		return;
	table_empty(t);
	free(t->rows);
	free(t);
}
