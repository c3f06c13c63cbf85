/* SPDX-License-Identifier: MIT */
/*
 * Picks columns out of a printed table, so that a test does not depend on the
 * others.  The table must be wide enough for two blanks between its columns.
 */
#ifndef CELLS_H
#define CELLS_H

#include <string.h>

#include "base/text/span.h"
#include "base/text/text.h"

#define CELLS_MAX 20

/* The cells of a line that are not empty. */
struct cells {
	struct cell {
		struct span text;
		size_t left, right; /* on the screen */
	} all[CELLS_MAX];
	size_t count;
};

/* Colours take no room, and any other character takes one column. */
static inline struct cells
cells_of(const char *line)
{
	struct cells cells = {};
	size_t column = 0;

	while (cells.count < CELLS_MAX) {
		struct cell *cell = &cells.all[cells.count];

		for (; *line == ' '; line++)
			column++;
		if (*line == '\0')
			break;
		*cell = (struct cell){ .text.at = line, .left = column };
		for (; *line != '\0' && strncmp(line, "  ", 2) != 0; line++) {
			if (*line == '\033')
				line = strchr(line, 'm');
			else
				column += (*line & 0xc0) != 0x80;
		}
		cell->text.len = (size_t)(line - cell->text.at);
		cell->right = column;
		cells.count++;
	}
	return cells;
}

static inline bool
cells_is_title(struct span text, const char *title, size_t len)
{
	size_t bold = text.at[0] == '\033' ? strlen("\033[1m") : 0;

	return text.len == len + 2 * bold &&
	       memcmp(text.at + bold, title, len) == 0;
}

/* The cells of LINE that are TITLES; none unless it has them all. */
static inline struct cells
cells_of_header(const char *line, const char *titles)
{
	const struct cells header = cells_of(line);
	struct cells chosen = {};

	while (*titles != '\0') {
		size_t len = strcspn(titles, "|"), i = 0;

		while (i < header.count &&
		       !cells_is_title(header.all[i].text, titles, len))
			i++;
		if (i == header.count)
			return (struct cells){};
		chosen.all[chosen.count++] = header.all[i];
		titles += len + (titles[len] == '|');
	}
	return chosen;
}

/* A cell is aligned with its title on the left or on the right. */
static inline void
cells_put_row(struct text *out, const char *line, const struct cells *titles)
{
	const struct cells row = cells_of(line);

	for (size_t i = 0; i < titles->count; i++) {
		const struct cell *title = &titles->all[i];

		text_put(out, i > 0 ? "|" : "");
		for (const struct cell *c = row.all; c < row.all + row.count;
		    c++) {
			if (c->left == title->left || c->right == title->right)
				text_add(out, c->text.at, c->text.len);
		}
	}
}

/*
 * In TEXT, reduce the table that has the columns TITLES ("NAME|STATE") to these
 * cells of its rows ("a|held").  It ends at an empty line; other lines stay.
 */
static inline void
cells_pick(struct text *text, const char *titles)
{
	struct cells chosen = {};
	struct text picked = {};

	for (char *rest = text->data; rest != nullptr;) {
		const char *line = strsep(&rest, "\n");

		if (chosen.count > 0 && *line != '\0') {
			cells_put_row(&picked, line, &chosen);
		} else {
			chosen = cells_of_header(line, titles);
			if (chosen.count > 0)
				continue;
			text_put(&picked, line);
		}
		text_put(&picked, rest != nullptr ? "\n" : "");
	}
	text_free(text);
	*text = picked;
}

#endif
